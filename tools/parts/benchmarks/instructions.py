"""Counts the instructions of a transaction with callgrind, on one node of Apus and in a backend of PostgreSQL.

A count is that of a long run less that of a short one, so it has no login and no first plans. It leaves the kernel out.
"""

import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from parts.benchmarks.callgrind import LAYERS, OTHER, Profile
from parts.hosting.hosts import Failure, run, wait_until

# Runs so many transactions in one new connection.
Client = Callable[[int], object]
# Returns the rows of a query as text.
Query = Callable[[str], str]

SHORT_RUN = 20
ATTEMPTS_MAX = 5
IDLE_SECONDS = 3
COLUMNS = (*LAYERS, OTHER)


def _callgrind(directory: Path) -> list[str]:
    formats = ["--demangle=no", "--compress-strings=no", "--dump-line=no", "--separate-recs=1"]
    return ["valgrind", "-q", "--tool=callgrind", *formats, f"--callgrind-out-file={directory}/%p"]


def _take_profiles(directory: Path) -> Profile:
    profile = Profile()
    for file in directory.iterdir():
        profile.add(file)
        file.unlink()
    return profile


def _start(stack: ExitStack, command: list[str], port: int, user: str | None, variables: dict[str, str], end: int) -> int:
    """Returns the id of a server that answers. It gets the signal `end` when the stack closes."""
    process = stack.enter_context(
        subprocess.Popen(command, env=os.environ | variables, cwd="/", user=user, stderr=subprocess.DEVNULL)
    )
    stack.callback(process.send_signal, end)
    wait_until(f"a server under callgrind answers on port {port}", lambda: run("pg_isready", "-h", "127.0.0.1", "-p", str(port)))
    return process.pid


@dataclass
class Counts:
    """For each transaction."""

    layers: dict[str, float]
    allocations: float
    # What the node does in the same time without clients. The layers do not include it.
    idle: float

    @property
    def total(self) -> float:
        return sum(self.layers.values())


class CountedNode:
    """Takes the place of a running node, with its data and settings."""

    def __init__(self, stack: ExitStack, pid: int, port: int, directory: Path, query: Query) -> None:
        self.directory = directory
        self.query = query
        process = Path(f"/proc/{pid}")
        command = (process / "cmdline").read_text().split("\0")[:-1]
        variables = [text.split("=", 1) for text in (process / "environ").read_text().split("\0") if text.startswith("APUS_")]
        os.kill(pid, signal.SIGTERM)
        wait_until("the node has stopped", lambda: not (process / "exe").exists())
        # Without fair scheduling, one busy thread keeps all others from running.
        options = ["--instr-atstart=no", "--fair-sched=yes"]
        self.pid = _start(stack, [*_callgrind(directory), *options, *command], port, None, dict(variables), signal.SIGKILL)
        self._tell("instrumentation", "on")

    def count(self, client: Client, transactions: int) -> Counts:
        """The lower of two measurements in which the node has analyzed no table."""
        client(SHORT_RUN)
        found: list[Counts] = []
        for _ in range(ATTEMPTS_MAX):
            analyses = self._analyses()
            counts = self._count_once(client, transactions)
            if self._analyses() == analyses:
                found.append(counts)
            if len(found) == 2:
                return min(found, key=lambda each: each.total)
        raise Failure("the node keeps analyzing tables; lower --transactions or raise --scale")

    def _count_once(self, client: Client, transactions: int) -> Counts:
        short, short_seconds = self._profile(lambda: client(SHORT_RUN))
        long, long_seconds = self._profile(lambda: client(SHORT_RUN + transactions))
        idle, idle_seconds = self._profile(lambda: time.sleep(IDLE_SECONDS))
        idle_share = (long_seconds - short_seconds) / idle_seconds

        def each(in_long: float, in_short: float, in_idle: float) -> float:
            return (in_long - in_short - in_idle * idle_share) / transactions

        layers = [profile.by_layer() for profile in (long, short, idle)]
        return Counts(
            {name: each(*(counts[name] for counts in layers)) for name in COLUMNS},
            each(long.allocations, short.allocations, idle.allocations),
            idle.instructions.total() * idle_share / transactions,
        )

    def _profile(self, work: Callable[[], object]) -> tuple[Profile, float]:
        self._tell("zero")
        began = time.monotonic()
        work()
        seconds = time.monotonic() - began
        self._tell("dump")
        return _take_profiles(self.directory), seconds

    def _analyses(self) -> str:
        return self.query("SELECT sum(autoanalyze_count) FROM pg_stat_user_tables")

    def _tell(self, *command: str) -> None:
        run("vgdb", f"--pid={self.pid}", *command)


class CountedPostgres:
    """Serves the data of a stopped primary, without standbys. Each backend writes its profile when it ends."""

    def __init__(self, stack: ExitStack, program: Path, home: Path, port: int, user: str | None, directory: Path) -> None:
        self.directory = directory
        if user:
            shutil.chown(directory, user)
        settings = [f"--port={port}", "--synchronous_standby_names=", "--autovacuum=off"]
        command = [*_callgrind(directory), "--vgdb=no", "--toggle-collect=PostgresMain", str(program), "-D", str(home), *settings]
        self.pid = _start(stack, command, port, user, {}, signal.SIGQUIT)

    def count(self, client: Client, transactions: int) -> float:
        client(SHORT_RUN)
        self._ended_backends()
        client(SHORT_RUN)
        short = self._ended_backends()
        client(SHORT_RUN + transactions)
        return (self._ended_backends() - short) / transactions

    def _ended_backends(self) -> int:
        # The others are the checkpointer, the background writer, the writer of the log, and the launcher of subscriptions.
        children = Path(f"/proc/{self.pid}/task/{self.pid}/children")
        wait_until("the backends have ended", lambda: len(children.read_text().split()) <= 4)
        return _take_profiles(self.directory).instructions.total()
