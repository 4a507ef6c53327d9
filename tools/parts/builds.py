"""Finds the program that a tool runs, and keeps benchmarks from measuring an unoptimized one."""

import argparse
import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from parts.hosting.hosts import ROOT


def find_binary() -> Path:
    """The program that APUS_BINARY names, or else the release build."""
    return Path(os.environ.get("APUS_BINARY") or ROOT / ".build/release/apus")


def add_binary_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--binary", type=Path, default=find_binary(), help="the program (default: APUS_BINARY, or the release build)"
    )


def use_binary(program: Path) -> Path:
    """Has the scripts of `cluster/` run this program. Returns its absolute path."""
    if not program.is_file():
        print(f"error: there is no {program}; run tools/build, or name a program with --binary", file=sys.stderr)
        sys.exit(2)
    os.environ["APUS_BINARY"] = str(program.resolve())
    return program.resolve()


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
