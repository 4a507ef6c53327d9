"""The environment names the server."""

import os

SECRET_KEY = "for tests"
INSTALLED_APPS = ["django.contrib.sessions", "store"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
