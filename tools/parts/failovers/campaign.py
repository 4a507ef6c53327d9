"""Kills and pauses the leaders of programs that never retry: pgbench, and a Django application with ATOMIC_REQUESTS.

The clients are connected to the other nodes, and none may get an error. In the end each balance has to be the sum of its
bookings.
"""

import argparse
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections import Counter
from contextlib import ExitStack, closing
from pathlib import Path

from parts.clusters import LocalCluster
from parts.hosting.clients import install_django
from parts.hosting.hosts import Failure, require, run, wait_until
from parts.regression import servers
from parts.regression.client import Row, Session

SITE = Path(__file__).parent / "site"
NODES = (1, 2, 3)
# The tablespace prefers this node as the leader, so that the others can keep their clients.
VICTIM = 3
# pgbench's own transaction. Each client has its own accounts: a balance that another client changes during a failover is
# no longer what the first one has read.
SCRIPT = r"""\set aid random(0, 9999) * 10 + :first + :client_id
\set tid random(1, 10)
\set delta random(-5000, 5000)
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = 1;
INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (:tid, 1, :aid, :delta, CURRENT_TIMESTAMP);
END;
"""
SUMS = """SELECT sum(abalance) FROM pgbench_accounts UNION SELECT sum(tbalance) FROM pgbench_tellers
  UNION SELECT sum(bbalance) FROM pgbench_branches UNION SELECT sum(delta) FROM pgbench_history"""


class Campaign:
    def __init__(self, directory: Path, port: int) -> None:
        self.directory, self.port = directory, port
        self.home = directory / "apus"
        self.site = shutil.copytree(SITE, directory / "site")
        self.python = install_django()

    def query(self, sql: str) -> list[Row]:
        with closing(Session(self.port, "apus", timeout=60)) as session:
            answer = session.run(sql)
        require(not answer.state, f"{sql}: {answer.message}")
        return answer.rows

    def start(self, node: int, *command: str | Path) -> subprocess.Popen[str]:
        login = {"PGHOST": "127.0.0.1", "PGPORT": str(self.port + node - 1), "PGUSER": "apus", "PGDATABASE": "apus"}
        environment = os.environ | login | {"DJANGO_SETTINGS_MODULE": "bank.settings"}
        pipe = subprocess.PIPE
        return subprocess.Popen(
            command, cwd=self.site, env=environment, text=True, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT
        )

    def django(self, node: int, *arguments: str) -> subprocess.Popen[str]:
        return self.start(node, self.python, "-m", "django", *arguments)

    def pgbench(self, node: int, *arguments: str) -> subprocess.Popen[str]:
        return self.start(node, servers.PG_BIN / "pgbench", *arguments)

    def prepare(self) -> None:
        places = self.query("SELECT cloud, region, zone FROM sys.nodes ORDER BY node")
        blocks = ", ".join(
            f'{{"cloud": "{cloud}", "region": "{region}", "zone": "{zone}", "min_num_replicas": 1'
            + (', "leader_preference": 1}' if node == VICTIM else "}")
            for node, (cloud, region, zone) in zip(NODES, places, strict=True)
        )
        self.query(
            f"""ALTER TABLESPACE pg_default SET (replica_placement = '{{"num_replicas": 3, "placement_blocks": [{blocks}]}}')"""
        )
        output(self.pgbench(1, "--initialize", "--quiet"))
        self.query("ALTER TABLE pgbench_accounts SPLIT INTO 3 TABLETS")
        output(self.django(1, "makemigrations", "bank"))
        output(self.django(1, "migrate"))
        (self.site / "script.sql").write_text(SCRIPT)

    def progress(self) -> tuple[int, ...]:
        rows = self.query("SELECT count(*) FROM pgbench_history; SELECT count(*) FROM bank_deposit")
        return tuple(int(row[0] or 0) for row in rows)

    def await_progress(self, clients: list[subprocess.Popen[str]]) -> None:
        before = self.progress()

        def has_gone_on() -> bool:
            return any(client.poll() is not None for client in clients) or all(
                now > then + 10 for now, then in zip(self.progress(), before, strict=True)
            )

        wait_until("both programs commit", has_gone_on)
        for client in clients:
            if client.poll() is not None:
                raise Failure(f"a client has ended:\n{client.communicate()[0][-2000:]}")

    def fail_over(self, is_kill: bool, clients: list[subprocess.Popen[str]]) -> None:
        leaders = "SELECT DISTINCT leader FROM sys.tablets WHERE table_name ~ '^(pgbench|bank)_'"
        wait_until(f"node {VICTIM} leads", lambda: self.query(leaders) == [(str(VICTIM),)])
        self.await_progress(clients)
        process = int((self.home / f"node{VICTIM}/apus.pid").read_text())
        os.kill(process, signal.SIGKILL if is_kill else signal.SIGSTOP)
        try:
            self.await_progress(clients)
        finally:
            if not is_kill:
                os.kill(process, signal.SIGCONT)
        if is_kill:
            LocalCluster(self.home).operate(VICTIM, "start")

    def replays(self) -> Counter[str]:
        counts: Counter[str] = Counter()
        for node in set(NODES) - {VICTIM}:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port + 3000 + node - 1}/metrics", timeout=60) as page:
                found = re.findall(r'apus_sql_replays_total\{outcome="(\w+)"\} (\d+)', page.read().decode())
            counts.update({outcome: int(count) for outcome, count in found})
        return +counts

    def run(self, rounds: int, dice: random.Random) -> None:
        self.prepare()
        with ExitStack() as stack:
            benches = [
                self.pgbench(node, "-n", "-f", "script.sql", "-c", "3", "-T", "86400", "-M", mode, "-D", f"first={first}")
                for node, mode, first in ((1, "simple", 1), (2, "prepared", 4))
            ]
            call = "from bank.views import customer; customer('{}')"
            customers = [self.django(node, "shell", "-v0", "-c", call.format(node)) for node in (1, 2)]
            for client in benches + customers:
                stack.callback(client.kill)
            for _ in range(rounds):
                self.fail_over(dice.random() < 0.5, benches + customers)
            deposits = sum(int(output(customer)) for customer in customers)
            # pgbench takes this signal for the end of its time, and reports.
            for bench in benches:
                bench.send_signal(signal.SIGALRM)
            reports = [output(bench) for bench in benches]
        for report in reports:
            require("number of failed transactions: 0 " in report and "aborted" not in report, f"pgbench reports\n{report}")
        count = sum(int(found) for report in reports for found in re.findall(r"actually processed: (\d+)", report))
        require(self.progress() == (count, deposits), f"{count} and {deposits} were acknowledged, {self.progress()} are stored")
        require(len(self.query(SUMS)) == 1, "the balances of pgbench are not the sum of its history")
        replays = self.replays()
        require(replays["replayed"] > 0, "no fault has met an open transaction")
        print(f"{rounds} failovers, {count} transactions of pgbench and {deposits} requests, no error; replays: {dict(replays)}")


def output(process: subprocess.Popen[str]) -> str:
    text = process.communicate()[0]
    require(process.returncode == 0, f"{process.args!s} has failed:\n{text[-2000:]}")
    return text


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("interrupted"))
    parser = argparse.ArgumentParser(prog="faults failovers", description=__doc__)
    parser.add_argument("--rounds", type=int, default=20, help="kills and pauses (default 20)")
    parser.add_argument("--seed", type=int, default=int(time.time()), help="chooses between them (default: the time)")
    parser.add_argument("--sql-port", type=int, default=6_200, help="of node 1 (default 6200)")
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    run(servers.ROOT / "tools/install-dependencies", "postgresql-15")
    with tempfile.TemporaryDirectory(prefix="apus-failovers-") as name:
        try:
            with servers.apus(Path(name), options.sql_port, len(NODES), is_built=True):
                Campaign(Path(name), options.sql_port).run(options.rounds, random.Random(options.seed))
        except Failure as failure:
            sys.exit(f"error: {failure}")


if __name__ == "__main__":
    main()
