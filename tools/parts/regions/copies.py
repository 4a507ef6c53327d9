"""Checks that dumps, backups, branches, standbys and streams keep regional tables."""

import secrets
import subprocess
from pathlib import Path

from parts.capacity.clients import Database
from parts.hosting.hosts import require, run, wait_until
from parts.judging.definitions import placement
from parts.regions.cluster import Cluster

TABLES = """
CREATE TABLE accounts (id serial PRIMARY KEY, country text, email text UNIQUE);
CREATE TABLE orders (id serial PRIMARY KEY, account int REFERENCES accounts);
INSERT INTO accounts (country, email) VALUES ('DE', 'ann'), ('US', 'ben'); INSERT INTO orders (account) VALUES (1), (2)
"""
# The hidden column has the number of the row's region.
ROWS = """
SELECT email, a.apus_partition, o.id, o.apus_partition, apus_check('orders') FROM accounts a JOIN orders o ON account = a.id
ORDER BY o.id
"""


def require_copies(directory: Path, port: int) -> None:
    """On two local clusters of one node, with two tablespaces that any node may hold."""
    source, standby = (Cluster(directory / name, port + place, 1, 0) for place, name in enumerate(("source", "standby")))
    try:
        for cluster in (source, standby):
            cluster.script("start", "--nodes", "1", "--sql-port", str(cluster.port), "--no-build")
        compare(source, standby)
    finally:
        source.stop()
        standby.stop()


def compare(source: Cluster, standby: Cluster) -> None:
    first = Database(source.port)
    key = source.directory / "key"
    key.write_text(secrets.token_hex(32))
    backups = [str(source.directory / "backups"), "--key-file", str(key)]
    address = f"postgresql://apus@127.0.0.1:{source.port}"
    for name in ("eu", "us"):
        first.run(f"""CREATE TABLESPACE {name} WITH (replica_placement = '{{"num_replicas": 1}}')""")
    first.run(TABLES, "SELECT pg_create_logical_replication_slot('slot', 'test_decoding')")
    source.script("apus", "backup", "create", "--to", *backups)
    standby.script("apus", "standby", "follow", "--from", f"{address}/apus", "--wait")

    before = first.run("SELECT now()")[0][0] or ""
    first.run(placement("accounts", {"by": "country", "eu": ["DE"], "otherwise": "us"}), placement("orders", {"with": "account"}))
    first.run("ALTER TABLE orders SET TABLESPACE eu", placement("orders", {"with": "account"}))
    first.run("UPDATE accounts SET country = 'DE' WHERE email = 'ben'", "UPDATE accounts SET country = 'US' WHERE email = 'ann'")
    rows = first.run(ROWS)
    require(rows == [("ann", "2", "1", "2", "{}"), ("ben", "1", "2", "1", "{}")], f"the source has {rows}")
    changes = first.run("SELECT left(data, 29) FROM pg_logical_slot_get_changes('slot', NULL, NULL) WHERE data ~ '^table'")
    require(changes == [("table public.accounts: UPDATE",)] * 2, f"the stream has {changes}")

    source.script("apus", "backup", "create", "--to", *backups)
    source.script("apus", "restore", "--from", *backups, "--only", "apus", "--as", "restored")
    source.script("apus", "restore", "--from", *backups, "--only", "apus", "--as", "earlier", "--time", before)
    earlier = Database(source.port, "earlier").run("SELECT country, apus_check('accounts') FROM accounts ORDER BY id")
    require(earlier == [("DE", "{}"), ("US", "{}")], f"the tables from before the placement have {earlier}")
    source.script("apus", "restore", "--from", *backups, "--table", "accounts", "--as", "copied")
    copied = first.run("SELECT email, apus_partition FROM copied ORDER BY id")
    require(copied == [row[:2] for row in rows], f"the restored table has {copied}")
    source.script("apus", "branch", "create", "branched", "--from", "apus")
    first.run("CREATE DATABASE dumped")
    run("psql", "-X", "-v", "ON_ERROR_STOP=1", f"{address}/dumped", stdin=run("pg_dump", f"{address}/apus"))
    first.run("CREATE TABLE last ()")
    has_all = ["psql", "-X", f"postgresql://apus@127.0.0.1:{standby.port}/apus", "-c", "TABLE last"]
    wait_until("the standby has all", lambda: subprocess.run(has_all, capture_output=True).returncode == 0)
    standby.script("apus", "standby", "promote")

    for copy in (*(Database(source.port, name) for name in ("restored", "branched", "dumped")), Database(standby.port)):
        require(copy.run(ROWS) == rows, f"{copy} has {copy.run(ROWS)}")
        moved = copy.run("UPDATE accounts SET country = 'US'", "INSERT INTO orders (account) VALUES (2)", ROWS)
        require([row[3:] for row in moved] == [("2", "{}")] * 3, f"in {copy}, the orders do not follow: {moved}")
