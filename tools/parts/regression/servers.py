"""The two servers: started for one run, or running already."""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from parts.clusters import LocalCluster, exit_on_failure
from parts.hosting.hosts import Failure

from .client import Session

ROOT = Path(__file__).resolve().parents[3]
PG_BIN = Path("/usr/lib/postgresql/15/bin")
DIALECTS = (15, 18)


def run(*command: str | Path, cwd: Path | None = None) -> str:
    done = subprocess.run(command, text=True, capture_output=True, cwd=cwd, check=False)
    if done.returncode != 0:
        sys.exit(f"error: {' '.join(map(str, command))}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def install(release: int, home: Path) -> Path:
    """The programs of a PostgreSQL from conda-forge. Not in the repository, which the server's user may be unable to read."""
    place = home / f"apus-postgresql-{release}"
    if not place.exists():
        if not shutil.which("micromamba"):
            sys.exit(f"error: release {release} comes from conda-forge, which needs micromamba on the PATH")
        run("micromamba", "create", "-q", "-y", "-p", place, "-c", "conda-forge", f"postgresql={release}")
    return place / "bin"


def programs_of(dialect: int) -> Path:
    """The programs of the PostgreSQL that specifies a dialect."""
    return PG_BIN if dialect == DIALECTS[0] else install(dialect, Path(tempfile.gettempdir()))


def creation(database: str, dialect: int) -> list[str]:
    """The statements that make a database of a dialect. PostgreSQL ignores the setting."""
    choice = [] if dialect == DIALECTS[0] else [f"ALTER DATABASE {database} SET apus.postgres_version = {dialect}"]
    return [f"CREATE DATABASE {database}", *choice]


@dataclass(frozen=True)
class Server:
    port: int
    # Starts the server afresh and returns the end of its log. None for a server that this program did not start.
    restart: Callable[[], str] | None = None


def administer(server: Server, database: str, sql: str) -> None:
    """Creates or drops a database. A failure ends nothing here: the session that needs the database reports it."""
    with closing(Session(server.port, database, timeout=120)) as session:
        if (answer := session.run(sql)).state:
            print(f"warning: {sql} on port {server.port}: {answer.message}", file=sys.stderr)


@contextmanager
def apus(directory: Path, port: int, nodes: int, is_built: bool) -> Iterator[Server]:
    home = directory / "apus"
    cluster = LocalCluster(home)

    @exit_on_failure()
    def start(builds: bool) -> None:
        cluster.start(port, "--nodes", str(nodes), builds=builds)

    def restart() -> str:
        log = (home / "node1/apus.log").read_text(errors="replace").splitlines()
        reasons = [line for line in log[-400:] if "Fatal error" in line or "Crash" in line]
        with suppress(Failure):
            cluster.operate(1, "kill")
        start(builds=False)
        return "\n".join(reasons[-2:] or log[-3:])

    try:
        start(builds=not is_built)
        yield Server(port, restart)
    finally:
        cluster.destroy()


@contextmanager
def postgresql(
    directory: Path, port: int, more_settings: str = "", programs: Path = PG_BIN, is_standby: bool = False
) -> Iterator[Server]:
    run(ROOT / "tools/install-dependencies", "postgresql-15")
    home = directory / "postgresql"
    home.mkdir()
    as_user = []
    if os.geteuid() == 0:
        shutil.chown(home, "postgres")
        as_user = ["runuser", "-u", "postgres", "--"]

    def call(program: str, *arguments: str | Path) -> None:
        run(*as_user, programs / program, "-D", home / "data", *arguments, cwd=home)

    call("initdb", "-U", "apus", "-A", "trust", "-E", "UTF8", "--locale=C.UTF-8", "--no-sync")
    if is_standby:
        (home / "data/standby.signal").touch()
    settings = f"-p {port} -c listen_addresses=127.0.0.1 -k {home} -c fsync=off -c jit=off -c autovacuum=off {more_settings}"
    call("pg_ctl", "-w", "-l", home / "log", "-o", settings, "start")
    try:
        yield Server(port)
    finally:
        call("pg_ctl", "-m", "immediate", "stop")
