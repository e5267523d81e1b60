"""The entry points of the modules that playbooks call on their own."""
