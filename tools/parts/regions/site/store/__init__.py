"""A Django application that knows nothing of regions."""
