"""An application on three regions, for `tools/bench regions` and `tools/faults regions`."""
