"""The parts of `tools/regress`."""
