"""Argument specs and results of the modules. This is the only package that imports Ansible."""
