"""The catalog: ready-made add-on definitions with typed fields."""
