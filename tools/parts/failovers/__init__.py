"""Programs that never retry, for `tools/faults failovers`."""
