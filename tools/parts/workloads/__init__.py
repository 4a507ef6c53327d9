"""The schemas, rows and pgbench scripts of `tools/bench app`."""
