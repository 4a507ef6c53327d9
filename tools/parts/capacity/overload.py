"""The rate beyond saturation, and the latency of small statements beside large ones."""

import secrets
import subprocess
import tempfile
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from parts.capacity.clients import Database

READ = "SELECT balance FROM accounts WHERE id = :id"
UPDATE = "UPDATE accounts SET balance = balance + 1 WHERE id = :id"
JOIN = "SELECT sum(b.balance) FROM accounts a JOIN accounts b ON b.id = a.parent WHERE a.id BETWEEN :id AND :id + 100"
REPORT = "SELECT count(DISTINCT a.note || b.note) FROM accounts a JOIN accounts b ON b.id = a.parent"
# Three times the last one stays below pgbench's limit, and below the default of admission_queue_max.
CLIENT_COUNTS = (4, 16, 64, 256)
FLOOD_CLIENTS = 300


@dataclass
class Overload:
    program: Path
    port: int
    rows: int
    seconds: int

    def load(self) -> None:
        Database(self.port).run("CREATE DATABASE other")
        for name in ("apus", "other"):
            Database(self.port, name).run(
                "CREATE TABLE accounts (id int PRIMARY KEY, parent int, balance int, note text)",
                f"INSERT INTO accounts SELECT g, 1 + g::int8 * 7 % {self.rows}, 0, md5(g::text) "
                f"FROM generate_series(1, {self.rows}) g",
                "ANALYZE accounts",
            )

    def beyond_saturation(self) -> None:
        own = Database(self.port)
        for name, sql in (("read", READ), ("update", UPDATE), ("join", JOIN)):
            scripts = {self._script(sql): 1}
            rates = {clients: own.rate(scripts, clients, self.seconds) for clients in CLIENT_COUNTS}
            peak = max(rates, key=rates.__getitem__)
            share = own.rate(scripts, 3 * peak, self.seconds) / rates[peak]
            print(f"{name}: {rates[peak]:,.0f}/s with {peak} clients, and {share:.2f} of that with {3 * peak}", flush=True)

    def beside_large_work(self) -> None:
        own = Database(self.port)
        neighbours: dict[str, Callable[[], object]] = {
            "a report": lambda: own.run(REPORT),
            "an index build": lambda: own.run("CREATE INDEX notes ON accounts (note)", "DROP INDEX notes"),
            "a backup": self._back_up,
            "a flood": lambda: Database(self.port, "other").rate({self._script(JOIN): 1}, FLOOD_CLIENTS, 2 * self.seconds + 2),
        }
        alone = self._latencies()
        print(f"99th percentile alone: read {alone[0]:.2f} ms, update {alone[1]:.2f} ms")
        for name, work in neighbours.items():
            beside = self._latencies_beside(work)
            print(f"beside {name}: read {beside[0] / alone[0]:.1f} times that, update {beside[1] / alone[1]:.1f}", flush=True)

    def _script(self, sql: str) -> str:
        return f"\\set id random(1, {self.rows})\n{sql};\n"

    def _latencies(self) -> list[float]:
        return [Database(self.port).percentile_99(self._script(sql), self.seconds) for sql in (READ, UPDATE)]

    def _latencies_beside(self, work: Callable[[], object]) -> list[float]:
        is_over = threading.Event()

        def repeat() -> None:
            while not is_over.is_set():
                work()

        with ThreadPoolExecutor(1) as pool:
            neighbour = pool.submit(repeat)
            try:
                return self._latencies()
            finally:
                is_over.set()
                neighbour.result()

    def _back_up(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "key").write_text(secrets.token_hex(32))
            options = ["--to", f"{directory}/backups", "--key-file", f"{directory}/key", "--port", str(self.port)]
            subprocess.run([self.program, "backup", "create", *options], check=True, capture_output=True)
