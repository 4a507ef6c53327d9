"""A Django application without retries."""
