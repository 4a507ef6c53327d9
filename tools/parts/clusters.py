"""Runs the scripts of `cluster/` for the tools."""

import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from parts.hosting.hosts import ROOT, Failure, run


@dataclass(frozen=True)
class LocalCluster:
    directory: Path
    # The scripts of this checkout run, and with them its release.
    checkout: Path = ROOT
    # None for that of this process.
    environment: Mapping[str, str] | None = None

    def script(self, name: str, *arguments: str | Path) -> str:
        """Returns the standard output of a script that has to succeed."""
        return run(*self._command(name, *arguments), environment=self.environment)

    def start(self, port: int, *options: str | Path, builds: bool = False) -> None:
        """Starts the nodes that are down."""
        if not builds:
            self.script("start", "--sql-port", str(port), "--no-build", *options)
            return
        # A build has no time limit, and stays in this session so that Ctrl-C ends it.
        command = self._command("start", "--sql-port", str(port), *options)
        done = subprocess.run(command, env=self.environment, text=True, capture_output=True, check=False)
        if done.returncode != 0:
            raise Failure(f"cluster/start ended with {done.returncode}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")

    def operate(self, node: int, verb: str, *options: str) -> str:
        return self.script("node", str(node), verb, *options)

    def destroy(self) -> None:
        """Also for a cluster that has never started."""
        with suppress(Failure):
            self.script("destroy")

    def _command(self, name: str, *arguments: str | Path) -> list[str | Path]:
        return [self.checkout / "cluster" / name, "--dir", self.directory, *arguments]


@contextmanager
def exit_on_failure() -> Iterator[None]:
    """For the tools that do not report a Failure themselves."""
    try:
        yield
    except Failure as failure:
        sys.exit(f"error: {failure}")
