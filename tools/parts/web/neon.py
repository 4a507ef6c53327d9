"""SQL over HTTP and over a WebSocket, as Neon's driver sends it."""

import struct

from parts.regression.client import data_row, fields, message
from parts.web.scene import ANN, BOB, PATIENCE, Reply, Scene, same

HEADERS = {"Neon-Raw-Text-Output": "true", "Neon-Array-Mode": "true"}


def post(scene: Scene, login: str, body: object, token: str | None = None, **more: str) -> Reply:
    headers = HEADERS | {"Neon-Connection-String": f"postgresql://{login}@db.example/apus?sslmode=require"}
    return scene.http("POST", "/sql", token, body, headers | {name.replace("_", "-"): value for name, value in more.items()})


def through_socket(scene: Scene, user: str, secret: str, sql: str) -> object:
    """Sends the login and a query at once. Returns the rows, or the SQLSTATE of an error."""
    socket = scene.socket("/v2")
    startup = message(b"", struct.pack("!i", 3 << 16) + f"user\0{user}\0database\0apus\0\0".encode())
    socket.send(startup + message(b"p", secret.encode() + b"\0") + message(b"Q", sql.encode() + b"\0"))
    data = b""
    rows = []
    while True:
        while len(data) < 5 or len(data) <= int.from_bytes(data[1:5]):
            data += socket.recv(PATIENCE)
        end = 1 + int.from_bytes(data[1:5])
        kind, body, data = data[:1], data[5:end], data[end:]
        if kind == b"D":
            rows.append(data_row(body))
        if kind in (b"C", b"E"):
            socket.close()
            return rows if kind == b"C" else fields(body)[b"C"]


def check(scene: Scene) -> None:
    scene.sql(
        f"CREATE ROLE edge LOGIN PASSWORD 'p@ss' ROLE authenticator; ALTER ROLE edge SET request.jwt.claim.sub = '{BOB}';"
        "GRANT USAGE ON SCHEMA auth TO edge; CREATE TABLE jobs (id int PRIMARY KEY); GRANT ALL ON jobs TO edge"
    )
    edge = "edge:p%40ss"
    result = post(scene, edge, {"query": "SELECT $1::int + 1 AS n, $2::text, ARRAY[true]", "params": ["41", None]}).json
    same((result["command"], result["rowCount"], result["rows"]), ("SELECT", 1, [["42", None, "{t}"]]))
    same([(each["name"], each["dataTypeID"]) for each in result["fields"]], [("n", 23), ("text", 25), ("array", 1000)])

    def batch(*texts: str, **headers: str) -> Reply:
        return post(scene, edge, {"queries": [{"query": text, "params": []} for text in texts]}, None, **headers)

    results = batch("INSERT INTO jobs VALUES (1), (2)", "SHOW transaction_isolation", Neon_Batch_Isolation_Level="Serializable")
    same([(each["rowCount"], each["rows"]) for each in results.json["results"]], [(2, []), (None, [["serializable"]])])
    same(batch("INSERT INTO jobs VALUES (3)", "INSERT INTO jobs VALUES (1)").json["constraint"], "jobs_pkey")
    same(batch("DELETE FROM jobs", Neon_Batch_Read_Only="true").refusal, (400, "25006"))
    for sql, state in (
        ("BEGIN", "25001"),
        ("DELETE FROM jobs; SELECT 1", "42601"),
        ("COPY jobs FROM STDIN", "0A000"),
        ("DELETE FROM jobs RETURNING repeat('x', 20000000)", "54000"),
    ):
        same(post(scene, edge, {"query": sql}).refusal, (400, state), sql)
    same(post(scene, edge, {"query": "SELECT count(*) FROM jobs"}).json["rows"], [["2"]])

    # The SQL port of this cluster trusts its own machine, and so every page in a browser there.
    token = scene.token("edge", ANN)
    for user, secret, state in (
        ("apus", "", "28P01"),
        ("nobody", "x", "28P01"),
        ("edge", "wrong", "28P01"),
        ("apus", token, "28P01"),
        ("anon", scene.token("anon"), "28000"),
    ):
        same(post(scene, f"{user}:{secret}", {"query": "SELECT 1"}).refusal, (400, state), user)
        same(through_socket(scene, user, secret, "SELECT 1"), state, user)
    who = "SELECT auth.uid(), current_setting('request.jwt.claim.sub', true)"
    same(post(scene, "edge", {"query": who}, token).json["rows"], [[ANN, ANN]])
    same(post(scene, edge, {"query": who}).json["rows"], [[BOB, BOB]])
    same(through_socket(scene, "edge", token, who), [(ANN, None)])
    for sql in ("SET request.jwt.claims = '{}'", "ALTER ROLE edge PASSWORD 'mine'", "ALTER ROLE edge SET search_path = mine"):
        same(through_socket(scene, "edge", token, sql), "42501", sql)
    same(through_socket(scene, "edge", "p@ss", "SELECT length(repeat('x', 9)), repeat('y', 3000000)"), [("9", "y" * 3000000)])
