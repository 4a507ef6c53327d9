"""The cases of `tools/judge-shapes`."""
