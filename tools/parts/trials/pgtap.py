"""pgTAP is installed from its script, and pg_prove runs tests of a schema with it."""

from parts.hosting.hosts import ROOT, require, run
from parts.hosting.site import Site

from .common import database, finish

SCRIPT = "/usr/share/postgresql/15/extension/pgtap--1.2.0.sql"
SCHEMA = """
CREATE TABLE nests (id int PRIMARY KEY, place text NOT NULL DEFAULT 'roof' UNIQUE);
CREATE TABLE birds (id int PRIMARY KEY, nest int REFERENCES nests, weight numeric(4, 1) CHECK (weight > 0));
CREATE INDEX birds_nest ON birds (nest);
CREATE VIEW heavy AS SELECT id FROM birds WHERE weight > 40;
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * $1';
INSERT INTO nests VALUES (1);
INSERT INTO birds VALUES (1, 1, 38), (2, 1, 44);
CREATE SCHEMA checks;
CREATE FUNCTION checks.test_twice() RETURNS SETOF text LANGUAGE plpgsql AS 'BEGIN RETURN NEXT is(twice(2), 4); END';
"""
ASSERTIONS = """
has_table('birds')
has_view('heavy')
columns_are('nests', ARRAY['id', 'place'])
col_type_is('birds', 'weight', 'numeric(4,1)')
col_not_null('nests', 'place')
col_default_is('nests', 'place', 'roof')
col_is_pk('birds', 'id')
col_is_unique('nests', 'place')
col_has_check('birds', 'weight')
fk_ok('birds', 'nest', 'nests', 'id')
has_index('birds', 'birds_nest', ARRAY['nest'])
index_is_type('birds', 'birds_nest', 'btree')
function_returns('twice', ARRAY['integer'], 'integer')
volatility_is('twice', 'immutable')
table_owner_is('birds', 'pgtap')
table_privs_are('birds', 'pgtap', ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES', 'TRIGGER'])
throws_ok('INSERT INTO birds VALUES (3, 9, 1)', '23503')
lives_ok('INSERT INTO birds VALUES (3, 1, 1)')
results_eq('heavy_ones', 'VALUES (2)')
results_eq('SELECT id FROM birds ORDER BY id', ARRAY[1, 2, 3])
set_eq('heavy_ones', ARRAY[2])
bag_eq('SELECT nest FROM birds', ARRAY[1, 1, 1])
row_eq('SELECT * FROM nests', ROW(1, 'roof')::nests)
is_empty('SELECT FROM birds WHERE weight > 50')
""".strip().splitlines()


def script(assertions: list[str]) -> str:
    lines = ["BEGIN", "PREPARE heavy_ones AS SELECT id FROM heavy", f"SELECT plan({len(assertions)})"]
    return ";\n".join([*lines, *(f"SELECT {call}" for call in assertions), "SELECT * FROM finish()", "ROLLBACK;"])


def exercise(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "postgresql-15-pgtap", "libtap-parser-sourcehandler-pgtap-perl")
    address = database(site, "pgtap")
    psql = ("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", address)
    finish(site, "install", *psql, "-f", SCRIPT, "-c", SCHEMA)
    (site.home / "good.sql").write_text(script(ASSERTIONS))
    for turn in ("first", "again"):
        finish(site, turn, "pg_prove", "--verbose", "-d", address, "good.sql")
    finish(site, "functions", "pg_prove", "--verbose", "-d", address, "--runtests", "--schema", "checks")
    wrong = ["has_table('eggs')", "set_eq('heavy_ones', ARRAY[1])", "lives_ok('SELECT 1 / 0')"]
    report = run(*psql, stdin=script(wrong))
    require(report.count("not ok") == len(wrong), f"a wrong assertion holds:\n{report}")
