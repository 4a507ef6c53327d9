"""Sqitch makes its registry, deploys and verifies two changes, and reverts them."""

from parts.hosting.hosts import ROOT, run
from parts.hosting.site import Site

from .common import database, finish, require_equal

SCRIPTS = {"deploy": "CREATE TABLE {} (id int);", "revert": "DROP TABLE {};", "verify": "SELECT id FROM {};"}


def exercise(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "sqitch", "libdbd-pg-perl", "postgresql-client")
    address = database(site, "sqitch").replace("postgresql:", "db:pg:")

    def sqitch(*arguments: str) -> None:
        finish(site, "sqitch", "sqitch", *arguments, SQITCH_FULLNAME="Swift", SQITCH_EMAIL="swift@localhost")

    def tables() -> list[str]:
        return site.sql("SELECT tablename FROM pg_tables WHERE tablename IN ('birds', 'nests') ORDER BY 1", "sqitch").split()

    sqitch("init", "birds", "--engine", "pg", "--target", address)
    for table in ("nests", "birds"):
        sqitch("add", table, "--note", table)
        for kind, script in SCRIPTS.items():
            (site.home / kind / f"{table}.sql").write_text(script.format(table))
        sqitch("deploy", "--verify")
    for command in ("status", "log", "check"):
        sqitch(command)
    sqitch("rebase", "-y")
    require_equal(tables(), ["birds", "nests"], "the deployed tables")
    sqitch("revert", "-y")
    require_equal(tables(), [], "the tables after the revert")
