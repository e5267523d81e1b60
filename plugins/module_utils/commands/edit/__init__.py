"""Install, edit and remove add-ons by committing changes to their definition files."""
