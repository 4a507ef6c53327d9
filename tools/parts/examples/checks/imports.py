"""The findings of `apus import --check` that Import.md lists, as far as PostgreSQL 15 can have them."""

from parts.regression.servers import postgresql

from .scene import Scene, Session

OBSTACLES = """
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TABLE fired (n int PRIMARY KEY);
CREATE TRIGGER ever BEFORE INSERT ON fired FOR EACH ROW EXECUTE FUNCTION pass();
CREATE TRIGGER replicated BEFORE INSERT ON fired FOR EACH ROW EXECUTE FUNCTION pass();
ALTER TABLE fired ENABLE ALWAYS TRIGGER ever, ENABLE REPLICA TRIGGER replicated;
INSERT INTO fired VALUES (0);
ALTER TABLE fired ADD CONSTRAINT positive CHECK (n > 0) NOT VALID;
CREATE TABLE wide AS SELECT repeat('x', 33 << 20) AS body;
CREATE TABLE words (word text, loud text GENERATED ALWAYS AS (upper(word)) STORED);
INSERT INTO words VALUES ('é')"""
SYNTAX = "CREATE FUNCTION lacking() RETURNS void LANGUAGE sql AS 'SELECT FROM xmltable(''/a'' PASSING ''<a/>'' COLUMNS n int)'"
CALL = "CREATE FUNCTION calling() RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM lo_unlink(1); END'"
UNBOUND = "CREATE FUNCTION unbound(note text) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN xmlcomment(note); END'"
UNQUALIFIED = """
CREATE FUNCTION least_size() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION fits(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 > least_size(); END';
CREATE TABLE sizes (n int PRIMARY KEY CHECK (fits(n)));
INSERT INTO sizes VALUES (2)"""


def source(scene: Scene, database: str, definitions: str, options: str = "") -> Session:
    scene.shell(f"createdb -p 5432 -U postgres {options} {database}")
    session = scene.session()
    session.run(f"\\connect postgresql://postgres@127.0.0.1:5432/{database}")
    session.expect(definitions)
    return session


def check(database: str, role: str = "postgres", port: int = 5432) -> str:
    return f"apus import postgresql://{role}@127.0.0.1:{port}/{database} -d {database} --check"


def server(scene: Scene) -> None:
    directory = scene.home.parent / "unprepared"
    directory.mkdir()
    settings = "-c wal_level=replica -c max_replication_slots=1 -c synchronous_standby_names='*' -c synchronous_commit=local"
    with postgresql(directory, 5431, settings, is_standby=True):
        findings = ("has wal_level = replica", "1 free replication slots", "synchronous_standby_names has a *", "is a standby")
        scene.shell(check("postgres", "apus", 5431), "To mend first", *findings, status=1)


def role(scene: Scene) -> None:
    tables = "CREATE TABLE closed (n int); CREATE TABLE guarded (n int); ALTER TABLE guarded ENABLE ROW LEVEL SECURITY"
    source(scene, "rights", f"{tables}; CREATE ROLE weak LOGIN; GRANT SELECT ON guarded TO weak")
    findings = ("cannot read these", "BYPASSRLS", "Only their owner can publish", "Grant it CREATE on the database")
    scene.shell(check("rights", "weak"), "To mend first", *findings, status=1)
    source(scene, "owned", "CREATE ROLE keeper LOGIN; ALTER DATABASE owned OWNER TO keeper")
    scene.shell(check("owned", "keeper"), "To mend first", "as a role with REPLICATION", status=1)


def rows(scene: Scene) -> None:
    source(scene, "obstacles", OBSTACLES)
    scene.session().expect("CREATE DATABASE obstacles TEMPLATE template0 LOCALE 'C'")
    findings = ("ever on public.fired", "replicated on public.fired", "checks are NOT VALID", "limit of 32 MiB", "words.loud")
    scene.shell(check("obstacles"), "To mend first", *findings, status=1)
    source(scene, "bytes", r"CREATE TABLE texts AS SELECT E'\xff'::text AS body", "-T template0 -E SQL_ASCII -l C")
    scene.shell(check("bytes"), "To mend first", "does not convert to UTF-8", status=1)


def bodies(scene: Scene) -> None:
    session = source(scene, "bodies", CALL)
    scene.shell(check("bodies"), "Nothing stands in the way")
    session.expect(UNBOUND)
    scene.shell(check("bodies"), "Nothing stands in the way", "public.unbound", "xmlcomment")
    session.expect(SYNTAX)
    scene.shell(check("bodies"), "Apus refuses", "the body of function public.lacking", status=1)
    scene.shell(check("bodies") + " --skip-refused", "Nothing stands in the way")


def search_path(scene: Scene) -> None:
    source(scene, "paths", UNQUALIFIED)
    scene.shell(check("paths"), "Nothing stands in the way")
    # The command itself would wait long before it gives up.
    errors = "psql -d paths -c 'SELECT error FROM sys.subscriptions'"
    scene.shell(f"""{check("paths").removesuffix(" --check")} &
        until {errors} | grep 'function least_size() does not exist'; do sleep 0.5; done
        kill $!; wait
        apus import -d paths --abandon""")
