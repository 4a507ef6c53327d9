"""Measurements of a running cluster under too much load, and with much data."""
