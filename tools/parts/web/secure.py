"""A secure node that takes the tokens of an identity provider, on the API's port and on the SQL port."""

import http.client
import http.server
import json
import ssl
import subprocess
import threading
import time
from contextlib import ExitStack, closing
from importlib import import_module
from pathlib import Path
from typing import Any

from parts.hosting.hosts import require, run, wait_until
from parts.web import neon
from parts.web.scene import ANN, Scene, same

ISSUER = "https://login.example"
RULES = """
hostssl all apus all cert
hostssl all anon,alice all jwt
hostssl all carol all scram-sha-256
"""


class Provider:
    """Publishes a key for each algorithm."""

    def __init__(self, stack: ExitStack, home: Path, port: int) -> None:
        self.keys: dict[str, tuple[str, Any]] = {}
        for algorithm in ("RS256", "PS384", "ES256", "ES512", "EdDSA"):
            self.add(algorithm, algorithm)
        self.certificate = home / "provider.crt"
        subject = ["-subj", "/CN=provider", "-addext", "subjectAltName=IP:127.0.0.1", "-days", "1"]
        run(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-keyout",
            home / "key",
            "-out",
            self.certificate,
            *subject,
        )
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = provider.key_set().encode()
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        server = stack.enter_context(http.server.HTTPServer(("127.0.0.1", port), Handler))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificate, home / "key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)

    def add(self, name: str, algorithm: str) -> None:
        def kind(module: str) -> Any:
            return import_module(f"cryptography.hazmat.primitives.asymmetric.{module}")

        if algorithm == "EdDSA":
            key = kind("ed25519").Ed25519PrivateKey.generate()
        elif algorithm.startswith("ES"):
            key = kind("ec").generate_private_key(kind("ec").SECP256R1() if algorithm == "ES256" else kind("ec").SECP521R1())
        else:
            key = kind("rsa").generate_private_key(65537, 2048)
        self.keys = self.keys | {name: (algorithm, key)}

    def key_set(self) -> str:
        by_name = import_module("jwt").get_algorithm_by_name
        keys = [
            by_name(algorithm).to_jwk(key.public_key(), as_dict=True) | {"kid": name, "alg": algorithm}
            for name, (algorithm, key) in self.keys.items()
        ]
        return json.dumps({"keys": keys})

    def token(self, name: str, role: str = "anon", **claims: object) -> str:
        algorithm, key = self.keys[name]
        given = {"role": role, "sub": ANN, "iss": ISSUER, "aud": ["mail", "shop"], "exp": int(time.time()) + 3600} | claims
        return str(import_module("jwt").encode(given, key, algorithm, {"kid": name}))


def check(stack: ExitStack, home: Path, port: int) -> None:
    provider = Provider(stack, home, port + 10)
    (home / "rules").write_text(RULES)
    settings = {"jwt_keys": f"https://127.0.0.1:{port + 10}/keys", "jwt_ca_file": str(provider.certificate)}
    settings |= {
        "jwt_issuer": ISSUER,
        "jwt_audience": "shop",
        "host_rules": str(home / "rules"),
        "api_requests_per_second": "50",
        "api_database": "shop",
    }
    scene = Scene(stack, home / "secure", port, settings, 1, "--secure")
    certs = scene.directory / "certs"

    def psql(login: str, sql: str, mode: str = "require", database: str = "shop") -> str:
        address = f"host=127.0.0.1 port={port} dbname={database} sslmode={mode} {login}"
        done = subprocess.run(["psql", "-XAtqw", address, "-c", sql], capture_output=True, text=True, check=False)
        return (done.stdout + done.stderr).strip()

    admin = f"user=apus sslcert={certs}/client.apus.crt sslkey={certs}/client.apus.key"
    roles = "CREATE ROLE alice LOGIN ROLE authenticator; CREATE ROLE carol LOGIN PASSWORD 'pencil' ROLE authenticator"
    same(psql(admin, "CREATE DATABASE shop", database="apus"), "")
    same(psql(admin, f"{roles}; CREATE FUNCTION hello() RETURNS text LANGUAGE sql RETURN current_user"), "")

    def hello(token: str) -> object:
        reply = scene.http("GET", "rpc/hello", token)
        return reply.json if reply.status == 200 else reply.status

    wait_until("the node has the provider's keys", lambda: hello(provider.token("RS256")) == "anon")
    for name in provider.keys:
        same(hello(provider.token(name)), "anon", name)
        same(hello(provider.token(name)[:-8] + "AAAAAAAA"), 401, f"a wrong signature of {name}")
    for claims in ({"iss": "https://other.example"}, {"aud": "mail"}, {"aud": None}):
        same(hello(provider.token("RS256", "anon", **claims)), 401, str(claims))
    same([hello(provider.token("RS256", role)) for role in ("carol", "authenticated")], [403, 403], "the host rules")
    with closing(http.client.HTTPConnection("127.0.0.1", scene.api_port())) as plain:
        same(scene.http("GET", "rpc/hello", provider.token("RS256"), connection=plain).status, 426, "without TLS")

    alice = provider.token("ES256", "alice")
    same(
        psql(f"user=alice password={alice}", "SELECT current_user, current_setting('request.jwt.claims')::json ->> 'sub'"),
        f"alice|{ANN}",
    )
    for login, mode, words in (
        (f"user=alice password={alice}", "disable", "no host rule"),
        (f"user=alice password={provider.token('ES256', 'alice', exp=1)}", "require", "JWT expired"),
        (f"user=alice password={provider.token('ES256')}", "require", 'the token is for role "anon"'),
        (f"user=anon password={provider.token('ES256')}", "require", "not permitted to log in"),
    ):
        require(words in (text := psql(login, "SELECT 1", mode)), f"a login has got {text}, and not {words}")
    same(neon.through_socket(scene, "carol", "pencil", "SELECT current_user"), [("carol",)])
    same(
        neon.through_socket(scene, "apus", (certs / "password").read_text().strip(), "SELECT 1"),
        "28000",
        "a rule for certificates",
    )

    old = provider.token("RS256")
    provider.keys = {}
    provider.add("next", "ES256")
    wait_until("the node has the new key", lambda: hello(provider.token("next")) == "anon")
    same(hello(old), 401, "a token of a key that is gone")
    with closing(scene.connection()) as connection:
        statuses = (scene.http("OPTIONS", "x", None, connection=connection).status for _ in range(100_000))
        require(429 in statuses, "no request has met the limit of the rate")
