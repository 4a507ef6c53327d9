"""A local cluster, and the programs that run on it."""

import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path

from parts.clusters import LocalCluster

from .hosts import ROOT, require, run

NODES = (1, 2, 3)


def install(name: str, packages: tuple[str, ...]) -> Path:
    """The programs of a Python environment with these packages."""
    home = ROOT / ".build" / name
    mark, wanted = home / "installed", " ".join(packages)
    if not mark.exists() or mark.read_text() != wanted:
        run(ROOT / "tools/install-dependencies", "python3-venv")
        run("python3", "-m", "venv", "--clear", home)
        run(home / "bin/pip", "install", "-q", *packages)
        mark.write_text(wanted)
    return home / "bin"


def enter(name: str, packages: tuple[str, ...]) -> None:
    """Runs this program again in such an environment, unless it runs there already."""
    python = install(name, packages) / "python"
    if Path(sys.prefix) != python.parents[1]:
        os.execv(python, [str(python), *sys.argv])


class Site:
    """The cluster, a directory, and the processes and threads that end with them."""

    def __init__(self, stack: ExitStack, home: Path, port: int, nodes: int = len(NODES), options: tuple[str, ...] = ()) -> None:
        self.stack, self.home, self.port = stack, home, port
        self.directory = home / "cluster"
        home.mkdir()
        self.cluster = LocalCluster(self.directory)
        stack.callback(self.cluster.destroy)
        self.cluster.start(port, "--nodes", str(nodes), *options)

    def operate(self, node: int, verb: str) -> None:
        print(self.cluster.operate(node, verb), flush=True)

    def sql(self, text: str, database: str = "apus") -> str:
        return run("psql", "-XAtq", "-h", "127.0.0.1", "-p", str(self.port), "-U", "apus", "-c", text, database)

    def start(self, log: str, database: str, node: int, *command: str | Path) -> subprocess.Popen[bytes]:
        """Starts a program that connects to this node, or else to the next one that answers."""
        environment = {
            "PATH": os.environ["PATH"],
            "PGHOST": ",".join("127.0.0.1" for _ in NODES),
            "PGPORT": ",".join(str(self.port + (node - 1 + step) % len(NODES)) for step in range(len(NODES))),
            "PGUSER": database,
            "PGDATABASE": database,
            "PYTHONPATH": str(self.home),
            "PROCRASTINATE_APP": "tasks.app",
            "MW_CONFIG_FILE": str(self.home / "LocalSettings.php"),
        }
        return self.spawn(log, environment, *command)

    def spawn(self, log: str, environment: Mapping[str, str], *command: str | Path) -> subprocess.Popen[bytes]:
        with (self.home / f"{log}.log").open("a") as output:
            process = subprocess.Popen(command, cwd=self.home, env=environment, stdout=output, stderr=output, process_group=0)

        def end() -> None:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

        self.stack.callback(end)
        return process

    def finish(self, log: str, database: str, *command: str | Path) -> None:
        self.await_success(log, self.start(log, database, 1, *command))

    def await_success(self, log: str, process: subprocess.Popen[bytes]) -> None:
        status = process.wait(1800)
        require(status == 0, f"{log} ended with {status}\n{(self.home / f'{log}.log').read_text()[-2000:]}")

    def repeat(self, action: Callable[[], None]) -> Callable[[], None]:
        """Calls the action again and again on a thread, until the returned function is called."""
        ended = threading.Event()

        def loop() -> None:
            while not ended.wait(0.2):
                action()

        def end() -> None:
            ended.set()
            thread.join()

        thread = threading.Thread(target=loop, daemon=True)
        thread.start()
        self.stack.callback(end)
        return end
