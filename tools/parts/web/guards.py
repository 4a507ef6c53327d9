"""What a request must not get or leave behind, and the limits of REST."""

import base64
import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from importlib import import_module

from parts.hosting.hosts import require, wait_until
from parts.web.clients import page_origin
from parts.web.scene import ANN, BOB, Scene, same

ROWS = {"Prefer": "return=representation"}


def tokens(scene: Scene) -> None:
    scene.sql(
        "CREATE TABLE open_data (id int PRIMARY KEY); GRANT SELECT ON open_data TO PUBLIC;"
        "CREATE ROLE outsider; CREATE ROLE chief SUPERUSER ROLE authenticator;"
        "CREATE ROLE deputy IN ROLE chief ROLE authenticator; CREATE ROLE guest ROLE authenticator"
    )
    jwt = import_module("jwt")
    claims = {"role": "anon", "exp": time.time() + 3600}
    head, _, signature = scene.token("anon").split(".")
    raised = base64.urlsafe_b64encode(json.dumps(claims | {"role": "service_role"}).encode()).decode().rstrip("=")
    bad = {
        "expired": scene.token(exp=int(time.time()) - 1),
        "early": scene.token(nbf=int(time.time()) + 3600),
        "endless": jwt.encode({"role": "anon"}, scene.secret),
        "unsigned": jwt.encode(claims, None, "none"),
        "foreign": jwt.encode(claims, "x" * 64),
        "of another algorithm": jwt.encode(claims, scene.secret, "HS512"),
        "changed": f"{head}.{raised}.{signature}",
        "without a role": jwt.encode({"exp": claims["exp"]}, scene.secret),
    } | {role: scene.token(role) for role in ("apus", "chief", "deputy", "outsider", "authenticator", "nobody")}
    same(scene.http("GET", "open_data", None).refusal, (401, "PGRST302"), "no token")
    for name, token in bad.items():
        for path in ("open_data", "/realtime/v1/websocket", "/realtime/v1/api/broadcast"):
            same(scene.http("GET", path, token).refusal, (401, "PGRST301"), f"the token {name}")
    guest = scene.token("guest")
    with closing(scene.connection(3)) as connection:
        for change, status in (
            ("SELECT", 200),
            ("ALTER ROLE guest SUPERUSER", 401),
            ("ALTER ROLE guest NOSUPERUSER", 200),
            ("REVOKE CONNECT ON DATABASE apus FROM PUBLIC", 403),
            ("GRANT CONNECT ON DATABASE apus TO PUBLIC", 200),
            ("REVOKE guest FROM authenticator", 401),
        ):
            scene.sql(change)
            same(scene.http("GET", "open_data", guest, connection=connection).status, status, f"after {change}")
    scene.sql("DROP ROLE deputy, chief")

    preflight = {"Origin": page_origin(scene.port), "Access-Control-Request-Headers": "apikey, prefer"}
    headers = scene.http("OPTIONS", "open_data", None, headers=preflight).headers
    same([headers["access-control-allow-origin"], headers["access-control-allow-headers"]], list(preflight.values()))
    for path in ("open_data", "/sql", "/v2", "/realtime/v1/websocket"):
        reply = scene.http("GET", path, scene.token(), headers={"Origin": "https://other.example"})
        same((reply.status, "access-control-allow-origin" in reply.headers), (403, False), f"another origin at {path}")
    same(scene.http("GET", "pg_authid", scene.token(), headers={"Accept-Profile": "pg_catalog"}).refusal, (406, "PGRST106"))


LEFTOVERS = {
    "SET app.mark = 'x'": "current_setting('app.mark', true) IS NOT NULL",
    "SET LOCAL app.local = 'x'": "current_setting('app.local', true) IS NOT NULL",
    "SET timezone = 'Asia/Tokyo'": "current_setting('timezone') = 'Asia/Tokyo'",
    "SELECT set_config('request.headers', 'x', false)": "current_setting('request.headers') = 'x'",
    "CREATE TEMP TABLE left_behind ()": "to_regclass('left_behind') IS NOT NULL",
    "SELECT pg_advisory_lock(7)": "pg_advisory_unlock(7)",
    "LISTEN news": "EXISTS (SELECT pg_listening_channels())",
    "PREPARE mine AS SELECT": "EXISTS (SELECT FROM pg_prepared_statements WHERE name = 'mine')",
    "DEALLOCATE ALL": "false",
    "DECLARE kept CURSOR WITH HOLD FOR SELECT 1": "EXISTS (SELECT FROM pg_cursors WHERE name = 'kept')",
    "SELECT setseed(0.5)": "abs(random() - 0.9851677175347999) < 1e-9",
}


def sessions(scene: Scene) -> None:
    scene.sql(
        "CREATE SEQUENCE counter; GRANT ALL ON counter TO authenticated;"
        "CREATE FUNCTION run(sql text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE sql; END';"
        "CREATE FUNCTION ask(sql text) RETURNS text LANGUAGE plpgsql"
        " AS $$DECLARE answer text; BEGIN EXECUTE 'SELECT ' || sql INTO answer; RETURN answer; END$$"
    )
    ann = scene.token(user=ANN)
    bob = scene.token(user=BOB)
    with closing(scene.connection()) as connection:

        def call(function: str, sql: str, token: str, method: str = "POST") -> object:
            reply = scene.http(method, f"rpc/{function}", token, {"sql": sql}, {"X-Caller": token[-6:]}, connection)
            return reply.json if reply.status < 300 else reply.json["code"]

        same(call("ask", "pg_backend_pid()", ann), call("ask", "pg_backend_pid()", bob), "the sessions of two requests")
        for token, user in ((ann, ANN), (bob, BOB)):
            same(call("ask", "auth.uid() || session_user", token), user + "authenticated")
            same(call("ask", "current_setting('request.headers')::json ->> 'x-caller'", token), token[-6:])
        for statement, trace in LEFTOVERS.items():
            same(call("run", statement, ann), None, statement)
            same(call("ask", trace, bob), "false", f"after {statement}")
        call("ask", "nextval('counter')", ann)
        same(call("ask", "lastval()", bob), "55000")
        for statement in (
            "SET ROLE service_role",
            "SET SESSION AUTHORIZATION apus",
            "SET LOCAL request.jwt.claims = '{}'",
            "SELECT set_config('Request.JWT.claim.sub', 'x', true)",
            "RESET request.jwt.verified",
            "CREATE FUNCTION pg_temp.f() RETURNS int LANGUAGE sql SET request.jwt.claims = '{}' RETURN 1; SELECT pg_temp.f()",
        ):
            same(call("run", statement, ann), "42501", statement)
    same(scene.http("GET", "rpc/ask?sql=nextval('counter')", ann).refusal, (405, "25006"), "a write by GET")


def answers(scene: Scene) -> None:
    """A write whose answer is refused does not commit."""
    scene.sql(
        "CREATE TABLE items (id int PRIMARY KEY, name varchar(3), size int DEFAULT 1, parent int REFERENCES items);"
        "INSERT INTO items (id) SELECT generate_series(1, 40);"
        "CREATE FUNCTION padding(items) RETURNS text LANGUAGE sql AS 'SELECT repeat(''x'', 1000000)';"
        "CREATE FUNCTION teapot() RETURNS int LANGUAGE sql AS $$SELECT set_config('response.status', '418', true),"
        " set_config('response.headers', '[{\"X-Brew\": \"tea\"}]', true); SELECT 1$$;"
        "CREATE FUNCTION total(VARIADIC terms int[]) RETURNS bigint LANGUAGE sql RETURN (SELECT sum(t) FROM unnest(terms) t);"
        "CREATE FUNCTION nap() RETURNS void LANGUAGE sql AS 'SELECT pg_sleep(600)'"
    )
    key = scene.token("service_role")
    for query, headers, refusal in (
        ("", ROWS | {"Accept": "application/vnd.pgrst.object+json"}, (406, "PGRST116")),
        ("", {"Prefer": "max-affected=39"}, (400, "PGRST124")),
        ("&select=padding", ROWS, (500, "54000")),
        ("&limit=1", {}, (400, "PGRST127")),
        ("&items.id=eq.1", {}, (400, "PGRST108")),
        ("&select=id,items(id)&items=is.null", ROWS, (400, "42703")),
        ("&select=id,items!inner(id)", ROWS, (400, "PGRST127")),
        ("&id=7", {}, (400, "PGRST100")),
    ):
        same(scene.http("PATCH", f"items?id=gt.0{query}", key, {"size": 2}, headers).refusal, refusal, f"{query} {headers}")
        same(scene.sql("SELECT sum(size) FROM items"), "40", f"the rows after {query} {headers}")
    same(scene.http("POST", "items", key, {"id": 50, "name": "long"}).refusal, (400, "22001"))
    same(scene.http("POST", "items", key, b'\xef\xbb\xbf{"id": 50}\r\n').status, 201, "a body with a byte order mark")
    same(scene.http("POST", "items", key, '{"id": 51}'.encode("utf-16")).refusal, (400, "PGRST102"))
    same(scene.http("GET", "items?select=size,n:id.count(),id.max()", key).json, [{"size": 1, "n": 41, "max": 50}])
    same(
        scene.http("GET", "items?select=id,name&order=id", key, headers={"Range": "1-2", "Accept": "text/csv"}).body,
        b"id,name\n2,\n3,",
    )
    wide = ",".join(f"c{number}:id" for number in range(120))
    scene.http("PATCH", "items?id=eq.2", key, {"parent": 1})
    same(scene.http("GET", f"items?select=parent({wide})&id=eq.2", key).json, [{"parent": {f"c{n}": 1 for n in range(120)}}])
    same(scene.http("GET", "items?select=id,...parent(up:id)&id=eq.2", key).json, [{"id": 2, "up": 1}])
    scene.sql("ALTER TABLE items ALTER size TYPE text")
    same(scene.http("GET", "items?select=size,n:id.count(),id.max()", key).json, [{"size": "1", "n": 41, "max": 50}])
    same(
        [scene.http("GET", "rpc/total?terms=1&terms=2", key).json, scene.http("POST", "rpc/total", key, {"terms": [4]}).json],
        [3, 4],
    )
    same(scene.http("GET", f"rpc/total?terms=1&offset={2**63 - 1}", key).refusal, (416, "PGRST103"))
    teapot = scene.http("POST", "rpc/teapot", key)
    same((teapot.status, teapot.headers["x-brew"]), (418, "tea"))

    same(scene.http("POST", "items", key, b" " * (17 << 20)).refusal, (413, "54000"), "a large body")
    same(scene.http("GET", "items?id=eq." + "1" * 100_000, key).refusal, (431, "54000"), "a long address")
    for query in (
        "select=" + "items(" * 9 + "id" + ")" * 9,
        "or=" + "(or" * 17 + "(id.eq.1" + ")" * 18,
        "select=" + "items(id)," * 300 + "id",
    ):
        same(scene.http("GET", f"items?{query}", key).refusal, (400, "54000"), query[:30])
    with closing(scene.connection()) as connection:
        connection.request("POST", "/rest/v1/rpc/nap", headers={"apikey": key})
        naps = (
            "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE '%\"nap\"%' AND pid <> pg_backend_pid()"
        )
        wait_until("the function runs", lambda: scene.sql(naps) == "1")
    wait_until("the statement of a client that has gone ends", lambda: scene.sql(naps) == "0")
    with ThreadPoolExecutor(150) as crowd:
        statuses = set(
            crowd.map(lambda _: scene.http("POST", "rpc/run", key, {"sql": "SELECT pg_sleep(0.5)"}).status, range(300))
        )
    require(statuses == {204}, f"more requests than sessions have got {statuses}")


def writes(scene: Scene) -> None:
    scene.sql(
        "CREATE DOMAIN code AS varchar(3);"
        "CREATE TABLE parts (id serial PRIMARY KEY, kind text DEFAULT 'plain', code code, data jsonb);"
        "CREATE VIEW kinds AS SELECT id, kind FROM parts; GRANT ALL ON kinds TO service_role;"
        "CREATE FUNCTION echo(code code) RETURNS text LANGUAGE sql STABLE RETURN code;"
        "CREATE FUNCTION wipe() RETURNS SETOF parts LANGUAGE sql AS 'DELETE FROM parts RETURNING *';"
        "CREATE FUNCTION pay() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN"
        " IF new.kind = 'dear' THEN RAISE SQLSTATE 'PGRST' USING MESSAGE = json_build_object('code', 'C1', 'message', 'pay'),"
        " DETAIL = json_build_object('status', 402, 'headers', json_build_object('X-Price', '3')); END IF;"
        " PERFORM set_config('response.status', '202', true); RETURN new; END$$"
    )
    key = scene.token("service_role")
    for method, path, body in (
        ("POST", "parts", {"code": "long"}),
        ("POST", "rpc/echo", {"code": "long"}),
        ("GET", "rpc/echo?code=long", None),
    ):
        same(scene.http(method, path, key, body).refusal, (400, "22001"), f"a long value for a domain in {method} {path}")
    same(scene.http("POST", "kinds?select=kind", key, {}, ROWS).json, [{"kind": "plain"}], "no columns for a view")
    defaults = {"Prefer": "missing=default, resolution=merge-duplicates"}
    for method in ("POST", "PATCH"):
        scene.sql("UPDATE parts SET kind = 'old'")
        scene.http(method, "parts?columns=id,kind&id=eq.1", key, {"id": 1}, defaults)
        same(scene.sql("SELECT kind FROM parts"), "plain", f"a missing column in {method}")

    scene.sql("""INSERT INTO parts (id, data) VALUES (2, '{"\\u00e9": 1}'), (3, '{"e\\u0301": 1}')""")
    with closing(scene.connection()) as connection:
        for spelling, row in (("%C3%A9", 2), ("e%CC%81", 3)):
            same(scene.http("GET", f"parts?select=id&data->{spelling}=eq.1", key, connection=connection).json, [{"id": row}])
    same(scene.http("POST", "rpc/wipe?id=eq.1", key, headers={"Prefer": "max-affected=1"}).refusal, (400, "PGRST127"))
    same(scene.http("POST", "rpc/wipe", key, headers={"Prefer": "max-affected=2"}).refusal, (400, "PGRST124"))
    scene.sql("CREATE TRIGGER pay BEFORE UPDATE ON parts FOR EACH ROW EXECUTE FUNCTION pay()")
    same(scene.http("PATCH", "parts?id=eq.1", key, {"kind": "cheap"}).status, 202, "the status of a trigger")
    dear = scene.http("PATCH", "parts?id=eq.1", key, {"kind": "dear"})
    same((dear.refusal, dear.headers["x-price"]), ((402, "C1"), "3"))
