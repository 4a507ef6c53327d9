"""The parts of tools/judge. `definitions` and `cases` generate, `bench` runs, `verdict` compares, and `shrink` reduces."""
