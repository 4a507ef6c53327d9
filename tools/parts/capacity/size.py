"""What many tablets cost, data beyond the caches, and a branch of a growing database."""

import os
import re
import signal
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from parts.capacity.clients import Database
from parts.workloads import shop, ycsb

TABLETS_OF_TABLE = 100
REST_SECONDS = 40
IDLE_SHARE = 0.1


@dataclass
class Cluster:
    directory: Path
    port: int

    def process(self, node: int) -> int:
        return int((self.directory / f"node{node}/apus.pid").read_text())

    def figure(self, node: int, file: str, name: str) -> int:
        return int(re.findall(rf"{name}:\s*(\d+)", Path(f"/proc/{self.process(node)}/{file}").read_text())[0])

    def cpu_seconds(self, node: int) -> float:
        fields = Path(f"/proc/{self.process(node)}/stat").read_text().rsplit(") ", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def settle(self) -> None:
        """Waits until the nodes have done what a load left to the background, for two minutes at most."""
        for _ in range(120):
            before = sum(map(self.cpu_seconds, (1, 2, 3)))
            time.sleep(1)
            if sum(map(self.cpu_seconds, (1, 2, 3))) - before < IDLE_SHARE:
                return

    def table_files(self) -> dict[int, int]:
        """Sizes by inode, so that linked files count once."""
        sizes = {}
        for path in self.directory.rglob("*.sst"):
            # A compaction may remove it meanwhile.
            with suppress(FileNotFoundError):
                status = path.stat()
                sizes[status.st_ino] = status.st_size
        return sizes


def many_tablets(cluster: Cluster, count: int, seconds: int) -> None:
    """Kills node 3."""
    database = Database(cluster.port)
    tables = [f"t{number}" for number in range(-(-count // TABLETS_OF_TABLE))]
    for table in tables:
        database.run(
            f"CREATE TABLE {table} (id int, PRIMARY KEY (id HASH)) SPLIT INTO {TABLETS_OF_TABLE} TABLETS",
            f"INSERT INTO {table} SELECT generate_series(1, {10 * TABLETS_OF_TABLE})",
        )
    # Leaders settle, and their groups come to rest.
    time.sleep(REST_SECONDS)
    before = cluster.cpu_seconds(1)
    time.sleep(seconds)
    share = (cluster.cpu_seconds(1) - before) / seconds
    mebibytes = cluster.figure(1, "status", "VmRSS") >> 10
    descriptors = len(list(Path(f"/proc/{cluster.process(1)}/fd").iterdir()))
    print(f"{len(tables) * TABLETS_OF_TABLE} tablets at rest: {share:.1%} of a core, {mebibytes} MiB, {descriptors} descriptors")
    os.kill(cluster.process(3), signal.SIGKILL)
    began = time.monotonic()
    database.run(*(f"SELECT count(*) FROM {table}" for table in tables))
    print(f"all have answered {time.monotonic() - began:.1f} s after a kill")


def beyond_caches(cluster: Cluster, reference: Database, rows: int, seconds: int) -> None:
    apus = Database(cluster.port)
    for database in (apus, reference):
        database.run(*ycsb.load(rows))
    cluster.settle()
    for name, scripts in ycsb.workloads(rows).items():
        before = sum(cluster.figure(node, "io", "rchar") for node in (1, 2, 3))
        rate = apus.rate(scripts, 16, seconds)
        read = sum(cluster.figure(node, "io", "rchar") for node in (1, 2, 3)) - before
        ratio = rate / reference.rate(scripts, 16, seconds)
        kibibytes = read / (rate * seconds) / 1024
        print(
            f"{name}: {rate:,.0f}/s, {ratio:.2f} of PostgreSQL's rate; each reads {kibibytes:.1f} KiB from files and sockets",
            flush=True,
        )


def branch(cluster: Cluster, scale: int) -> None:
    owner = Database(cluster.port)
    name = f"shop{scale}"
    owner.run(f"CREATE DATABASE {name}")
    Database(cluster.port, name).run(shop.SCHEMA, shop.rows(scale))
    # The first branch also flushes the origin's rows.
    owner.run(f"CREATE DATABASE {name}_first TEMPLATE {name}")
    cluster.settle()
    before = cluster.table_files()
    began = time.monotonic()
    owner.run(f"CREATE DATABASE {name}_second TEMPLATE {name}")
    took = time.monotonic() - began
    added = sum(size for _, size in cluster.table_files().items() - before.items())
    print(f"scale {scale}: a branch takes {took:.2f} s, and {added / 2**20:.1f} MiB of new table files", flush=True)
