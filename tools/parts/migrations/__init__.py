"""The cases of `tools/judge-migrations`."""
