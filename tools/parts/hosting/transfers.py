"""A checked workload: a client on each ready pod moves money between accounts, and never retries."""

import itertools
import random
import subprocess
import threading
import time
from collections.abc import Callable

from .hosts import Host, require
from .pod import Pod

SCHEMA = """
CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL) SPLIT INTO 4 TABLETS;
CREATE TABLE transfers (id int PRIMARY KEY, payer int, payee int) SPLIT INTO 4 TABLETS;
INSERT INTO accounts SELECT generate_series(0, 99), 0;
"""
WRONG_BALANCES = """
SELECT count(*) FROM accounts
LEFT JOIN (SELECT payer AS id, count(*) AS paid FROM transfers GROUP BY 1) p USING (id)
LEFT JOIN (SELECT payee AS id, count(*) AS got FROM transfers GROUP BY 1) g USING (id)
WHERE balance <> coalesce(got, 0) - coalesce(paid, 0)
"""


class Transfers:
    def __init__(self, office: Host, psql: str, chance: random.Random) -> None:
        self.office, self.psql, self.chance = office, psql, chance
        self.numbers = itertools.count()
        self.acknowledged: set[int] = set()
        # Only those of clients whose own pod was not ending.
        self.failures: list[str] = []
        self.clients: dict[Pod, threading.Thread] = {}

    def connect(self, pods: list[Pod]) -> None:
        for pod in pods:
            if pod not in self.clients or not self.clients[pod].is_alive():
                self.clients[pod] = threading.Thread(target=self._transfer, args=[pod], daemon=True)
                self.clients[pod].start()

    def _transfer(self, pod: Pod) -> None:
        command = self.office.command(self.psql, {"PGHOSTADDR": pod.host.address})
        with subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0
        ) as psql:
            assert psql.stdin and psql.stdout
            while psql.poll() is None:
                number = next(self.numbers)
                payer, payee = sorted(self.chance.sample(range(100), 2))
                # The pause keeps a transaction open most of the time.
                psql.stdin.write(f"BEGIN; UPDATE accounts SET balance = balance - 1 WHERE id = {payer};\n\\echo ok\n".encode())
                if (answer := psql.stdout.readline()) == b"ok\n":
                    time.sleep(0.1)
                    psql.stdin.write(
                        f"UPDATE accounts SET balance = balance + 1 WHERE id = {payee};"
                        f"INSERT INTO transfers VALUES ({number}, {payer}, {payee}); COMMIT;\n\\echo ok\n".encode()
                    )
                    answer = psql.stdout.readline()
                if answer != b"ok\n":
                    if not pod.is_ending:
                        self.failures.append(f"{time.strftime('%X')} {pod.name}: {answer.decode()}")
                    return
                self.acknowledged.add(number)

    def check(self, sql: Callable[[str], str], expected: set[int]) -> None:
        lost = expected - set(map(int, sql("SELECT id FROM transfers").split()))
        require(not lost, f"{len(lost)} acknowledged transfers are lost")
        require(sql(WRONG_BALANCES) == "0", "the balances do not agree with the transfers")
