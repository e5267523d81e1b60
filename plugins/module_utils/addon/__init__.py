"""The add-on data model: definition, Addon resource, bundle, plan and result."""
