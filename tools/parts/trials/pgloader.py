"""pgloader moves a database of SQLite with its keys and indexes, and then replaces it."""

import sqlite3
from contextlib import closing

from parts.hosting.hosts import ROOT, run
from parts.hosting.site import Site

from .common import database, finish, require_equal

SOURCE = """
CREATE TABLE nests (id integer PRIMARY KEY AUTOINCREMENT, place text NOT NULL UNIQUE);
CREATE TABLE birds (id integer PRIMARY KEY, nest integer REFERENCES nests (id), weight real, picture blob);
CREATE INDEX birds_nest ON birds (nest);
INSERT INTO nests (place) VALUES ('roof'), ('tower');
WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 3000)
INSERT INTO birds SELECT n, 1 + n % 2, n / 3.0, x'0102' FROM numbers;
"""
CHECKS = {
    "SELECT count(*) FROM birds": "3000",
    "SELECT count(*) FROM pg_constraint WHERE contype = 'f'": "1",
    "INSERT INTO nests (place) VALUES ('cliff') RETURNING id": "3",
}


def exercise(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "pgloader")
    address, source = database(site, "pgloader"), site.home / "birds.db"
    with closing(sqlite3.connect(source)) as connection:
        connection.executescript(SOURCE)
    for turn in ("first", "again"):
        finish(site, turn, "pgloader", "--root-dir", site.home / "rejected", "--on-error-stop", f"sqlite://{source}", address)
        for query, expected in CHECKS.items():
            require_equal(site.sql(query, "pgloader"), expected, query)
