"""Keeps benchmarks from measuring an unoptimized program."""

import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path


def require_optimized(program: Path) -> None:
    if not program.is_file() or not os.access(program, os.X_OK):
        sys.exit(f"error: there is no program {program}; tools/build makes the optimized one, which a benchmark needs")
    if b"unoptimized" in subprocess.run([program.absolute(), "--version"], capture_output=True).stdout:
        sys.exit(f"error: {program} is not optimized, so its figures would mislead; tools/build makes the optimized program")


def require_optimized_start(checkout: Path, environment: Mapping[str, str], no_build: bool) -> None:
    """Checks the program that `cluster/start` would run. The one that it builds itself is optimized."""
    if named := environment.get("APUS_BINARY"):
        require_optimized(Path(named))
    elif no_build:
        require_optimized(checkout / ".build/release/apus")
