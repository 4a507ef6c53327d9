"""pg_dumpall and `pg_dump --create` take roles and databases from PostgreSQL to Apus, and from there to a second Apus."""

import difflib
import os
import shutil
import tempfile
from pathlib import Path

from parts.hosting.hosts import ROOT, require, run
from parts.hosting.site import Site

DEBIAN = Path("/usr/lib/postgresql/15/bin")
ROLES = """
CREATE ROLE readers;
CREATE ROLE keeper LOGIN CREATEDB CONNECTION LIMIT 20 PASSWORD 'pencil' VALID UNTIL '2099-01-01 00:00+00' IN ROLE readers;
COMMENT ON ROLE keeper IS 'Owns the shop';
ALTER ROLE keeper SET work_mem = '8MB';
CREATE DATABASE shop OWNER keeper;
COMMENT ON DATABASE shop IS 'Sells nests';
ALTER DATABASE shop SET timezone = 'Europe/Zurich';
REVOKE CONNECT ON DATABASE shop FROM PUBLIC;
GRANT CONNECT ON DATABASE shop TO readers;
CREATE DATABASE plain TEMPLATE template0 LOCALE 'C';
\\connect shop
SET ROLE keeper;
CREATE TABLE nests (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, place text NOT NULL UNIQUE);
CREATE TABLE sales (nest int REFERENCES nests, day date, PRIMARY KEY (nest, day)) PARTITION BY RANGE (day);
CREATE TABLE sales_2024 PARTITION OF sales FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');
CREATE VIEW sold AS SELECT place, day FROM nests JOIN sales ON nest = id;
ALTER TABLE nests ENABLE ROW LEVEL SECURITY;
CREATE POLICY roofs ON nests TO readers USING (place = 'roof');
GRANT SELECT ON sold TO readers;
GRANT ALL ON nests TO readers;
INSERT INTO nests (place) VALUES ('roof'), ('tower é');
INSERT INTO sales VALUES (1, '2024-05-01'), (2, '2024-06-01');
"""
FACTS = """
SET timezone = 'UTC';
SELECT rolname, rolcanlogin, rolcreatedb, rolconnlimit, rolvaliduntil, rolpassword, shobj_description(oid, 'pg_authid'),
  pg_has_role(oid, 'readers', 'USAGE') FROM pg_authid WHERE rolname IN ('keeper', 'readers') ORDER BY 1;
SELECT datname, datdba::regrole, datcollate, datctype, shobj_description(oid, 'pg_database'),
  has_database_privilege('public', oid, 'CONNECT'), has_database_privilege('readers', oid, 'CONNECT')
FROM pg_database WHERE datname IN ('shop', 'plain') ORDER BY 1;
SELECT setconfig::text FROM pg_db_role_setting ORDER BY setrole;
SELECT relname, relkind, relowner::regrole, relrowsecurity, has_table_privilege('readers', oid, 'SELECT'),
  has_table_privilege('readers', oid, 'INSERT')
FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'v') ORDER BY 1;
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint
WHERE connamespace = 'public'::regnamespace AND contype <> 'n' ORDER BY 1, 2;
SELECT policyname, roles, qual FROM pg_policies;
SELECT * FROM sold ORDER BY day;
"""


def release_18() -> Path:
    home = ROOT / ".build/postgresql-18"
    if not (home / "bin/pg_dumpall").exists():
        require(shutil.which("micromamba"), "release 18 comes from conda-forge, which needs micromamba on the PATH")
        run("micromamba", "create", "-q", "-y", "-p", home, "-c", "conda-forge", "postgresql=18.6")
    return home / "bin"


def start_postgresql(site: Site, port: int) -> None:
    """Starts Debian's server, which ends with the site."""
    home = Path(site.stack.enter_context(tempfile.TemporaryDirectory()))
    as_user = ("runuser", "-u", "postgres", "--") if os.geteuid() == 0 else ()
    if as_user:
        shutil.chown(home, "postgres")
    run(*as_user, DEBIAN / "initdb", "-D", home / "data", "-U", "apus", "-A", "trust", "--locale=C.UTF-8", "--no-sync")
    control = (*as_user, DEBIAN / "pg_ctl", "-D", home / "data", "-w")
    run(*control, "-l", home / "log", "-o", f"-p {port} -c listen_addresses=127.0.0.1 -k {home}", "start")
    site.stack.callback(run, *control, "-m", "immediate", "stop")


def move(site: Site, programs: Path) -> None:
    def address(port: int, database: str = "postgres") -> str:
        return f"host=127.0.0.1 port={port} user=apus dbname={database}"

    def psql(port: int, script: str, database: str = "postgres") -> str:
        return run(programs / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", address(port, database), stdin=script + "\n")

    def compare(port: int, step: str) -> None:
        difference = "\n".join(difflib.unified_diff(facts, psql(port, FACTS, "shop").splitlines(), lineterm=""))
        require(not difference, f"after {step}:\n{difference}")

    def copy_all(source: int, target: int) -> None:
        # pg_dumpall also creates the role that restores the dump, which fails on PostgreSQL too.
        psql(target, run(programs / "pg_dumpall", "-d", address(source)).replace("CREATE ROLE apus;", ""))
        compare(target, f"pg_dumpall from port {source}")

    def copy_shop(source: int, target: int) -> None:
        psql(target, "DROP DATABASE shop")
        psql(target, run(programs / "pg_dump", "--create", address(source, "shop")))
        compare(target, f"pg_dump --create from port {source}")
        archive = site.home / "shop.dump"
        run(programs / "pg_dump", "-Fc", "-f", archive, address(source, "shop"))
        run(programs / "pg_restore", "-e", "--create", "--clean", "-d", address(target), archive)
        compare(target, f"pg_restore --create from port {source}")

    postgresql = site.port + 10
    start_postgresql(site, postgresql)
    psql(postgresql, ROLES)
    facts = psql(postgresql, FACTS, "shop").splitlines()
    second = Site(site.stack, site.home / "second", site.port + 5, nodes=1)
    for source, target in ((postgresql, site.port), (site.port, second.port)):
        copy_all(source, target)
        copy_shop(source, target)


def exercise_15(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "postgresql-15")
    move(site, DEBIAN)


def exercise_18(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "postgresql-15")
    move(site, release_18())
