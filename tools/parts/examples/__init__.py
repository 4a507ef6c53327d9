"""The parts of tools/manual."""
