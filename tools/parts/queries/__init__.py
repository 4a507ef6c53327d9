"""The parts of tools/judge-queries and tools/bench statements."""
