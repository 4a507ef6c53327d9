"""The data of `tools/bench vectors`."""
