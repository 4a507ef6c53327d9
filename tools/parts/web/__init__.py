"""The parts of `tools/api`."""
