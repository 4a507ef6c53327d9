"""A Redis or Valkey and a cluster of Apus, started for one run."""

import argparse
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from parts.builds import add_binary_option, use_binary
from parts.hosting.hosts import require, wait_until
from parts.regression import servers
from parts.regression.client import Session
from parts.regression.servers import ROOT, run

from .client import Client

# The scripts in cluster/ add this to a node's SQL port.
KV_OFFSET = 1000


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def daemon(home: Path, port: int, *command: str | Path) -> Iterator[int]:
    """Runs a server in a new directory, waits until it listens, and gives its process id."""
    require(not is_listening(port), f"port {port} is taken by another program")
    home.mkdir()
    with (home / "log").open("w") as log, subprocess.Popen(command, cwd=home, stdout=log, stderr=log) as process:
        try:
            wait_until(f"{command[0]} listens", lambda: process.poll() is not None or is_listening(port))
            require(process.poll() is None, f"{command[0]} has ended\n{(home / 'log').read_text()[-2000:]}")
            yield process.pid
        finally:
            process.kill()


def install(package: str | None) -> str:
    """The program of a package of conda-forge, or that of Debian."""
    if not package:
        run(ROOT / "tools/install-dependencies", "redis-server")
        return "redis-server"
    home = ROOT / ".build" / package.replace("=", "-")
    if not (home / "bin/redis-server").exists():
        require(shutil.which("micromamba"), f"{package} comes from conda-forge, which needs micromamba on the PATH")
        run("micromamba", "create", "-q", "-y", "-p", home, "-c", "conda-forge", package)
    return str(home / "bin/redis-server")


@contextmanager
def redis(home: Path, port: int, *settings: str, package: str | None = None) -> Iterator[int]:
    # SORT orders text by the locale.
    program = ("env", "LC_ALL=C", install(package))
    with daemon(home, port, *program, "--bind", "127.0.0.1", "--port", str(port), "--save", "", *settings) as pid:
        yield pid


def split(port: int, database: int, tablets: int) -> None:
    # The first command on a key creates the table.
    with closing(Client(port)) as client:
        client.ask("SELECT", database)
        client.ask("GET", "")
    with closing(Session(port - KV_OFFSET, "apus", timeout=120)) as session:
        answer = session.run(f"ALTER TABLE kv{database}.data SPLIT INTO {tablets} TABLETS")
        require(not answer.state, f"database {database} cannot be split: {answer.message}")


def add_options(parser: argparse.ArgumentParser, port: int, nodes: int) -> None:
    add = parser.add_argument
    add_binary_option(parser)
    add("--nodes", type=int, choices=range(1, 10), default=nodes, metavar="N", help=f"of the cluster (default {nodes})")
    add("--tablets", type=int, choices=range(1, 65), default=1, metavar="N", help="split the keys into N tablets (default 1)")
    add("--port", type=int, default=port, help=f"the first node's SQL port; Redis gets the ninth behind it (default {port})")
    add("--apus", type=int, nargs="+", metavar="PORT", help="use the nodes with these Redis ports, and DELETE ALL THEIR KEYS")
    add("--self-check", action="store_true", help="put a second Redis in the place of Apus, which shows false alarms")
    add("--timeout", type=float, default=30, help="seconds that a reply may take (default 30)")


@contextmanager
def both(
    options: argparse.Namespace, database: int, *settings: str, package: str | None = None
) -> Iterator[tuple[int, list[int]]]:
    """The port of Redis, and those of the nodes, for the options of `add_options`. `--tablets` splits this database."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("interrupted"))
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="apus-redis-")))
        ports = options.apus or [options.port + KV_OFFSET + node for node in range(options.nodes)]
        if options.self_check:
            ports = [options.port]
            stack.enter_context(redis(directory / "second", options.port, *settings, package=package))
        elif not options.apus:
            use_binary(options.binary)
            stack.enter_context(servers.apus(directory, options.port, options.nodes, is_built=True))
        if options.tablets > 1 and not options.self_check:
            split(ports[0], database, options.tablets)
        stack.enter_context(redis(directory / "redis", options.port + 9, *settings, package=package))
        yield options.port + 9, ports
