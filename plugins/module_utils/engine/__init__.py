"""Render, plan and reconcile add-ons."""
