"""Programs that `tools/programs` installs and runs unchanged."""
