"""pgbench and a Django project, each with clients on every node. They record what was acknowledged and what failed."""

import dataclasses
import json
import pathlib
import re
import subprocess
import threading
import time

from .hosts import Host, require, wait_until
from .site import install

PACKAGES = ("Django==5.2.20", "psycopg[binary]==3.3.10")
PGBENCH = "/usr/lib/postgresql/15/bin/pgbench"
PGBENCH_CLIENTS = 2
# A transaction of the kind tpcb-like. Its row of history names the run of pgbench.
TRANSFER = r"""
\set aid random(1, 1000)
\set tid random(1, 10)
\set delta random(-5000, 5000)
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = 1;
INSERT INTO pgbench_history (tid, bid, aid, delta, mtime, filler) VALUES (:tid, 1, :aid, :delta, CURRENT_TIMESTAMP, :run::text);
END;
"""
DJANGO_SETTINGS = """
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "apus"}}
"""
# Keeps one connection for as long as it lasts. Each transaction makes a user and a group, and joins them.
DJANGO_WRITER = """
import itertools, json, os, time
from django.contrib.auth.models import Group, User
from django.db import Error, connection, transaction

for number in itertools.count():
    if os.path.exists("stop"):
        break
    name, start, error = f"{os.environ['PGHOST']}-{number}", time.monotonic(), ""
    try:
        with transaction.atomic():
            user = User.objects.create(username=name, last_name=os.environ["PLANTED_ROW"])
            user.groups.add(Group.objects.create(name=name))
    except Error as failure:
        error = repr(failure)
        connection.close()
    print(json.dumps([name, start, time.monotonic(), error]), flush=True)
    time.sleep(0.2 if error else 0.02)
"""


@dataclasses.dataclass
class Attempt:
    """A run of pgbench, or a transaction of Django."""

    program: str
    node: str
    name: str
    start: float
    end: float
    acknowledged: int
    error: str


def install_django() -> pathlib.Path:
    """Returns a Python that has Django. It is kept under .build/service."""
    return install("service", PACKAGES) / "python"


class Clients:
    def __init__(self, host: Host, login: dict[str, str], python: pathlib.Path, planted_row: str, logs: pathlib.Path) -> None:
        self.host, self.python, self.logs = host, python, logs
        self.login = dict(login, PLANTED_ROW=planted_row)
        self.nodes: list[str] = []
        self.attempts: list[Attempt] = []
        self._threads: list[threading.Thread] = []
        self._stop = host.home / "stop"

    def prepare(self) -> None:
        """Makes the tables of both programs, as their role."""
        (self.host.home / "transfer.sql").write_text(TRANSFER)
        (self.host.home / "writer.py").write_text(DJANGO_WRITER)
        self.host.run(f"{PGBENCH} -i -q && {self.python} -m django startproject shop .", self.login)
        with (self.host.home / "shop/settings.py").open("a") as settings:
            settings.write(DJANGO_SETTINGS)
        self.host.run(f"{self.python} manage.py migrate", self.login)

    def add(self, node: str) -> None:
        self.nodes.append(node)
        for program in (self._pgbench, self._django):
            self._threads.append(threading.Thread(target=program, args=(node,), daemon=True))
            self._threads[-1].start()

    def _pgbench(self, node: str) -> None:
        """Runs of one second each: pgbench does not connect again, and counts its transactions only at its end."""
        number = int(re.sub(r"\D", "", node)) * 1_000_000
        while not self._stop.exists():
            number += 1
            script = f"{PGBENCH} -n -T 1 -c {PGBENCH_CLIENTS} -M prepared -f transfer.sql -D run={number} -h {node}"
            start = time.monotonic()
            done = subprocess.run(self.host.command(script, self.login), text=True, capture_output=True)
            count = re.search(r"actually processed: (\d+)", done.stdout)
            is_good = done.returncode == 0 and "number of failed transactions: 0 " in done.stdout
            error = "" if is_good else done.stderr or done.stdout or f"status {done.returncode}"
            self.attempts.append(
                Attempt("pgbench", node, str(number), start, time.monotonic(), int(count[1]) if count else 0, error)
            )
            if error:
                time.sleep(0.2)

    def _django(self, node: str) -> None:
        command = self.host.command(f"{self.python} manage.py shell -v 0 <writer.py", dict(self.login, PGHOST=node))
        with (self.logs / f"django-{node}.log").open("w") as log:
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log) as writer:
                for line in writer.stdout or ():
                    name, start, end, error = json.loads(line)
                    self.attempts.append(Attempt("Django", node, name, start, end, 0 if error else 1, error))

    def await_progress(self, but: str = "") -> None:
        """Waits until both programs have committed on every node, in an attempt that begins after this call."""
        now = time.monotonic()
        wanted = {(program, node) for program in ("pgbench", "Django") for node in self.nodes if node != but}

        def have_committed() -> bool:
            late = wanted - {(a.program, a.node) for a in self.attempts if a.start > now and a.acknowledged and not a.error}
            errors = [a.error for a in self.attempts if (a.program, a.node) in late and a.error]
            require(not late, f"{sorted(late)} do not; the last error: {errors[-1:]}")
            return True

        wait_until("the clients of all nodes commit", have_committed)

    def stop(self) -> None:
        self._stop.touch()
        wait_until("the clients end", lambda: not any(thread.is_alive() for thread in self._threads))

    def verify(self, node: str) -> None:
        """Every acknowledged transaction is there, whole. One that failed is there whole or not at all."""

        def rows(query: str) -> list[str]:
            return self.host.run(f"psql -XAt -v ON_ERROR_STOP=1 -h {node}", self.login, stdin=query).splitlines()

        history = dict(row.split("|") for row in rows("SELECT trim(filler), count(*) FROM pgbench_history GROUP BY 1"))
        users = set(rows("SELECT username FROM auth_user"))
        for attempt in self.attempts:
            is_pgbench = attempt.program == "pgbench"
            stored = int(history.get(attempt.name, 0)) if is_pgbench else int(attempt.name in users)
            unknown = (PGBENCH_CLIENTS if is_pgbench else 1) if attempt.error else 0
            require(0 <= stored - attempt.acknowledged <= unknown, f"{node} has {stored} transactions of {attempt}")
        sums = rows(
            "SELECT sum(abalance) FROM pgbench_accounts UNION SELECT sum(tbalance) FROM pgbench_tellers "
            "UNION SELECT sum(bbalance) FROM pgbench_branches UNION SELECT sum(delta) FROM pgbench_history"
        )
        require(len(sums) == 1, f"the balances differ on {node}: {sums}")
        joined = rows("SELECT g.name FROM auth_group g JOIN auth_user_groups m ON m.group_id = g.id")
        require(set(joined) == set(rows("SELECT name FROM auth_group")) == users, f"users and groups differ on {node}")
