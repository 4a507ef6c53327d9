"""pgAdmin connects, shows the pages of a schema's objects and its dashboard, and runs a query. The trial acts as its browser."""

import re
from typing import Any

from parts.hosting.hosts import Failure, require, wait_until
from parts.hosting.site import Site, install

from .common import Browser, database, require_equal, serving

PACKAGES = ("pgadmin4==9.18",)
SETTINGS = """
SERVER_MODE = False
DATA_DIR = {home!r}
DEFAULT_SERVER_PORT = {port}
MASTER_PASSWORD_REQUIRED = USE_OS_SECRET_STORAGE = False
UPGRADE_CHECK_ENABLED = SHOW_GRAVATAR_IMAGE = LLM_ENABLED = AUTO_DISCOVER_SERVERS = False
"""
SCHEMA = """
CREATE TYPE mood AS ENUM ('calm', 'loud');
CREATE DOMAIN grams AS int CHECK (VALUE > 0);
CREATE TABLE nests (id serial PRIMARY KEY, place text UNIQUE);
CREATE TABLE birds (id int PRIMARY KEY, nest int REFERENCES nests, weight grams CHECK (weight < 99), mood mood);
CREATE INDEX birds_nest ON birds (nest);
CREATE POLICY light ON birds USING (weight < 50);
CREATE VIEW heavy AS SELECT id FROM birds WHERE weight > 40;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM birds;
CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT 2 * n';
CREATE PROCEDURE rest() LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER kept BEFORE INSERT ON birds FOR EACH ROW EXECUTE FUNCTION keep();
INSERT INTO birds VALUES (1, NULL, 38), (2, NULL, 44);
"""
# The kind of a node in pgAdmin's tree, and the name of one.
IN_SCHEMA = {
    "view": "heavy",
    "mview": "counted",
    "function": "twice",
    "procedure": "rest",
    "trigger_function": "keep",
    "sequence": "nests_id_seq",
    "type": "mood",
    "domain": "grams",
}
IN_TABLE = {
    "column": "weight",
    "index": "birds_nest",
    "primary_key": "birds_pkey",
    "foreign_key": "birds_nest_fkey",
    "check_constraint": "birds_weight_check",
    "trigger": "kept",
    "row_security_policy": "light",
}
WITH_STATISTICS = ("database", "table", "index", "column", "function", "sequence")


class Tree:
    """Opens pages, and collects those that fail."""

    def __init__(self, browser: Browser) -> None:
        self.browser = browser
        self.failures: list[str] = []

    def page(self, path: str) -> Any:
        try:
            return self.browser.ask(path)
        except Failure as failure:
            self.failures.append(str(failure))
            return None

    def visit(self, kind: str, parent: str, name: str) -> str:
        """Opens the tabs of one node, and returns its path."""
        nodes = self.browser.ask(f"/browser/{kind}/nodes/{parent}/")["data"]
        found = [node["_id"] for node in nodes if node["label"].split("(")[0] == name]
        require(found, f"pgAdmin does not list the {kind} {name}")
        path = f"{parent}/{found[0]}"
        for tab in ("obj", "dependency", "dependent", *(["stats"] if kind in WITH_STATISTICS else [])):
            self.page(f"/browser/{kind}/{tab}/{path}")
        definition = self.page(f"/browser/{kind}/sql/{path}")
        if definition is not None and name not in str(definition):
            self.failures.append(f"the SQL of {name} is {definition}")
        return path


def work(browser: Browser, server: int) -> None:
    browser.ask(f"/browser/server/connect/1/{server}", {"password": "unused"})
    tree = Tree(browser)
    tree.visit("role", f"1/{server}", "pgadmin")
    tree.visit("tablespace", f"1/{server}", "pg_default")
    home = tree.visit("database", f"1/{server}", "pgadmin")
    schema = tree.visit("schema", home, "public")
    table = tree.visit("table", schema, "birds")
    for parent, nodes in ((schema, IN_SCHEMA), (table, IN_TABLE)):
        for kind, name in nodes.items():
            tree.visit(kind, parent, name)
    for panel in ("activity", "locks", "prepared", "config"):
        tree.page(f"/dashboard/{panel}/{server}")
    tree.page(f"/dashboard/dashboard_stats/{server}?chart_names=session_stats,tps_stats,ti_stats,to_stats,bio_stats")
    require(not tree.failures, "\n".join(tree.failures))
    browser.ask(f"/sqleditor/initialize/sqleditor/1/{home}", {"dbname": "pgadmin"})
    browser.ask("/sqleditor/query_tool/start/1", {"sql": "SELECT id, weight FROM birds ORDER BY id", "explain_plan": None})
    answer: dict[str, Any] = {}

    def has_answered() -> bool:
        answer.update(browser.ask("/sqleditor/poll/1")["data"])
        return bool(answer["status"] != "Busy")

    wait_until("the query tool answers", has_answered)
    require_equal(answer["result"], [[1, 38], [2, 44]], "the query tool's rows")


def exercise(site: Site) -> None:
    program = install("pgadmin", PACKAGES) / "pgadmin4"
    database(site, "pgadmin")
    site.sql(SCHEMA, "pgadmin")
    settings, server = site.home / "settings.py", 0
    for turn in ("first", "again"):
        browser = Browser(site)
        settings.write_text(SETTINGS.format(home=str(site.home / "data"), port=browser.port))
        with serving(site, turn, lambda: Browser(site).text("/misc/ping"), program, CONFIG_DISTRO_FILE_PATH=str(settings)):
            browser.text("/browser/")
            browser.headers["X-pgA-CSRFToken"] = re.findall(r"'csrf_token'\] = '(.*)'", browser.text("/browser/js/utils.js"))[0]
            if not server:
                login = {"name": "Apus", "host": "127.0.0.1", "port": site.port, "db": "pgadmin", "username": "apus", "gid": 1}
                server = browser.ask("/browser/server/obj/1/", {**login, "connection_params": []})["node"]["_id"]
            work(browser, server)
