"""`apus import` from a PostgreSQL that is set up like a managed service, under load and while nodes are killed."""

import difflib
import os
import re
import shutil
import subprocess
from pathlib import Path

from parts.hosting.hosts import ROOT, require, run, wait_until
from parts.hosting.site import NODES, Site
from parts.regression.servers import install, postgresql
from parts.trials.common import require_equal, start

RELEASES = (13, 18)
SHOP = ROOT / "Tests/Product/ClusterTests/Fixtures/changes"
HOST_RULES = "host all apus 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n"
ROLES = """
SET password_encryption = 'scram-sha-256';
CREATE ROLE keeper LOGIN PASSWORD 'pencil';
CREATE ROLE mover LOGIN REPLICATION PASSWORD 'pencil' IN ROLE keeper;
CREATE ROLE readers;
CREATE DATABASE shop OWNER keeper TEMPLATE template0 {locale};
REVOKE CONNECT ON DATABASE shop FROM PUBLIC;
GRANT CONNECT ON DATABASE shop TO readers;
ALTER DATABASE shop SET work_mem = '8MB';
ALTER ROLE readers IN DATABASE shop SET timezone = 'Asia/Tokyo';
"""
# Apus keeps neither a column's storage nor that a table is unlogged.
MORE = """
ALTER TABLE customers ALTER photo SET STORAGE EXTENDED;
ALTER TABLE carts SET LOGGED;
GRANT ALL ON orders TO readers;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers;
CREATE TABLE birds (id int PRIMARY KEY, name text, slug text GENERATED ALWAYS AS (lower(name)) STORED) PARTITION BY RANGE (id);
CREATE TABLE birds_old PARTITION OF birds FOR VALUES FROM (0) TO (100);
CREATE TABLE birds_new PARTITION OF birds DEFAULT;
INSERT INTO birds SELECT n, 'Échasse ' || n FROM generate_series(1, 4000) n;
"""
MIGRATION = "DROP TABLE birds_old; ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON orders USING (customer = 4)"
# By the first release that has it.
TIMEOUTS = {
    "statement_timeout": 13,
    "lock_timeout": 13,
    "idle_in_transaction_session_timeout": 13,
    "wal_sender_timeout": 13,
    "idle_session_timeout": 14,
    "transaction_timeout": 17,
}
LEFT_BEHIND = """SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication
  UNION ALL SELECT application_name FROM pg_stat_activity WHERE usename = 'mover'"""


class Import:
    def __init__(self, site: Site, binary: Path, release: int, rows: int, rate: int) -> None:
        self.rows, self.rate = rows, rate
        self.site, self.binary, self.release = site, binary, release
        self.programs, self.newest = install(release, site.home.parent), install(RELEASES[-1], site.home.parent)
        self.port = site.port + 10
        self.apus = "postgresql://apus@" + ",".join(f"127.0.0.1:{site.port + node - 1}" for node in NODES) + "/shop"
        self.source = self.address("keeper")

    def address(self, user: str, database: str = "shop", port: int = 0) -> str:
        tls = "" if port else f"?sslmode=verify-full&sslrootcert={self.site.home}/server.crt"
        return f"postgresql://{user}:pencil@127.0.0.1:{port or self.port}/{database}{tls}"

    def sql(self, address: str, text: str) -> str:
        return run(self.newest / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", address, stdin=text + "\n")

    def start_source(self) -> None:
        home = self.site.home
        key, certificate = home / "server.key", home / "server.crt"
        run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=127.0.0.1", "-newkey", "rsa", "-keyout", key, "-out", certificate)
        if os.geteuid() == 0:
            shutil.chown(key, "postgres")
        (home / "rules").write_text(HOST_RULES)
        settings = f"-c wal_level=logical -c ssl=on -c ssl_key_file={key} -c ssl_cert_file={certificate} -c hba_file={home}/rules"
        self.site.stack.enter_context(postgresql(home, self.port, settings, self.programs))
        locale = "LOCALE 'C' LOCALE_PROVIDER builtin BUILTIN_LOCALE 'C.UTF-8'" if self.release >= 17 else ""
        timeouts = [f"ALTER ROLE mover SET {name} = '1s';" for name, since in TIMEOUTS.items() if since <= self.release]
        self.sql(self.address("apus", "postgres"), ROLES.format(locale=locale) + "".join(timeouts))
        self.sql(self.source, (SHOP / "shop.sql").read_text() + MORE)
        run("pgbench", "-q", "-i", "-s", str(-(-self.rows // 100_000)), "--foreign-keys", self.source)
        self.sql(self.source, "ALTER TABLE pgbench_history DROP CONSTRAINT pgbench_history_aid_fkey")
        self.sql(self.source, f"DELETE FROM pgbench_accounts WHERE aid > {self.rows}")
        for table in ("accounts", "tellers", "branches"):
            self.sql(self.source, f"ALTER TABLE pgbench_{table} RESET (fillfactor)")

    def start(self, log: str, *options: str) -> subprocess.Popen[bytes]:
        place = ["--port", str(self.site.port), "-d", "shop", "--pg-dump", str(self.programs / "pg_dump")]
        return start(self.site, log, self.binary, "import", *place, *options)

    def require_refusal(self, log: str, options: list[str], *texts: str) -> None:
        status, said = self.start(log, *options).wait(600), (self.site.home / f"{log}.log").read_text()
        require(status == 1 and all(said.count(text) == 1 for text in texts), f"{log} has to name {texts} once:\n{said}")

    def refuse_locales_and_unproven_rows(self) -> None:
        for name, locale, finding in (
            ("ruled", "LOCALE_PROVIDER icu ICU_LOCALE 'en' ICU_RULES '&a < g'", "with the rules &a < g"),
            ("unicode", "LOCALE_PROVIDER builtin BUILTIN_LOCALE 'PG_UNICODE_FAST'", "as PG_UNICODE_FAST does"),
        ):
            self.sql(self.address("apus"), f"CREATE DATABASE {name} OWNER keeper TEMPLATE template0 {locale}")
            self.require_refusal(name, [self.address("mover", name), "--check"], finding)
            self.sql(self.address("apus"), f"DROP DATABASE {name} WITH (FORCE)")
        self.sql(self.source, "CREATE TABLE waits AS SELECT interval 'infinity' AS span, NULL::int AS size")
        self.sql(self.source, "ALTER TABLE waits ADD CONSTRAINT sized NOT NULL size NOT VALID")
        self.require_refusal("unproven", [self.address("mover"), "--check"], "are NOT VALID", "sized on")
        self.sql(self.source, "DROP TABLE waits")

    def await_large_copy(self) -> None:
        copying = "SELECT 1 FROM pg_subscription_rel WHERE srrelid = 'pgbench_accounts'::regclass AND srsubstate <> 'i'"
        wait_until("the copy of the largest table has begun", lambda: self.sql(self.apus, copying), 600)

    def copy_under_faults(self) -> None:
        load = start(self.site, "pgbench", "pgbench", "-n", "-c", "2", "-R", str(self.rate), "-T", "7200", self.source)
        command = self.start("import", self.address("mover"))
        self.await_large_copy()
        worker = int(self.sql(self.apus, "SELECT node FROM sys.subscriptions"))
        # The command talks to node 1.
        for node in dict.fromkeys((worker, *NODES)):
            self.site.operate(node, "kill")
            self.await_large_copy()
            self.site.operate(node, "start")
        self.site.await_success("import", command)
        self.sql(self.source, (SHOP / "shop-writes.sql").read_text())
        require(load.poll() is None, "pgbench has failed at the source")
        load.terminate()
        load.wait()

    def migrate_and_finish(self) -> None:
        self.sql(self.source, MIGRATION)
        wait_until("Apus warns", lambda: "definitions have changed" in self.sql(self.apus, "SELECT error FROM sys.subscriptions"))
        self.require_refusal("early", ["--finish"], "public.birds_old is only in Apus", "Apus lacks policy own")
        self.sql(self.apus, MIGRATION)
        self.sql(self.source, "REFRESH MATERIALIZED VIEW totals")
        self.site.await_success("finish", self.start("finish", "--finish"))
        wait_until("the source has nothing of the import", lambda: not self.sql(self.address("apus"), LEFT_BEHIND))

    def compare_dumps(self) -> None:
        """A third server restores each dump and dumps it again, which gives the same words for the same meaning."""
        home, port = self.site.home / "judge", self.port + 1
        home.mkdir()
        self.site.stack.enter_context(postgresql(home, port, programs=self.newest))
        judge = self.address("apus", "postgres", port)
        self.sql(judge, "CREATE ROLE keeper; CREATE ROLE readers")
        dumps, letters = [], []
        for address in (self.address("apus"), self.apus):
            self.sql(judge, "DROP DATABASE IF EXISTS shop;\n" + run(self.newest / "pg_dump", "--create", address))
            dump = run(self.newest / "pg_dump", "--create", self.address("apus", "shop", port))
            # Only release 18 makes up names for NOT NULL.
            lines = re.sub(r"CONSTRAINT \w+_not_null (?=NOT NULL)", "", dump).splitlines()
            # The two name their locales differently, and no dump has generated values.
            dumps.append(sorted(line for line in lines if not line.startswith(("\\restrict", "\\unrestrict", "CREATE DATABASE"))))
            letters.append(self.sql(address, "SELECT md5(string_agg(slug || upper(slug), '' ORDER BY id)), 'a' < 'B' FROM birds"))
        if dumps[0] != dumps[1]:
            require(False, "the dumps differ:\n" + "\n".join(difflib.unified_diff(dumps[0], dumps[1], n=0, lineterm=""))[:4000])
        require_equal(letters[1], letters[0], "the generated values and the order of text")
        run(self.binary, "check", "--port", str(self.site.port), "-d", "shop")
        print(f"release {self.release}: the dumps mean the same, in {len(dumps[0]):,} lines", flush=True)

    def run(self) -> None:
        print(f"an import from release {self.release}", flush=True)
        self.start_source()
        if self.release >= 18:
            self.sql(self.source, "ALTER TABLE customers ADD twice bigint GENERATED ALWAYS AS (id * 2)")
            self.refuse_locales_and_unproven_rows()
        self.copy_under_faults()
        self.migrate_and_finish()
        self.compare_dumps()
