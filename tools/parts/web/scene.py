"""A local cluster with the API's port, and plain clients for it."""

import http.client
import json
import os
import ssl
import time
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from typing import Any

from parts.hosting.hosts import require
from parts.hosting.site import Site

ANN = "11111111-1111-1111-1111-111111111111"
BOB = "22222222-2222-2222-2222-222222222222"
PATIENCE = 120


def same(found: object, wanted: object, what: str = "") -> None:
    require(found == wanted, f"{what}: {str(found)[:1500]} is not {str(wanted)[:1500]}")


@dataclass
class Reply:
    status: int
    headers: dict[str, str]  # by names in lower case
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body) if self.body else None

    @property
    def refusal(self) -> tuple[int, object]:
        return self.status, self.json["code"] if isinstance(self.json, dict) else self.json


class Scene(Site):
    def __init__(self, stack: ExitStack, home: Path, port: int, settings: Mapping[str, str], nodes: int, *options: str) -> None:
        names = {f"APUS_{name.upper()}": value for name, value in settings.items()}
        os.environ.update(names)
        for name in names:
            stack.callback(os.environ.pop, name)
        super().__init__(stack, home, port, nodes, ("--api", *options))
        self.secret = (self.directory / "jwt.secret").read_text()
        self.tls = ssl.create_default_context(cafile=self.directory / "certs/ca.crt") if "--secure" in options else None

    def api_port(self, node: int = 1) -> int:
        return self.port + 4000 + node - 1

    def token(self, role: str = "authenticated", user: str | None = None, **claims: object) -> str:
        given = {"role": role, "exp": int(time.time()) + 7200} | ({"sub": user} if user else {}) | claims
        return str(import_module("jwt").encode(given, self.secret, "HS256"))

    def connection(self, node: int = 1) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.api_port(node), timeout=PATIENCE, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.api_port(node), timeout=PATIENCE)

    def http(
        self,
        method: str,
        path: str,
        token: str | None,
        body: object = None,
        headers: Mapping[str, str] | None = None,
        connection: http.client.HTTPConnection | None = None,
    ) -> Reply:
        """A path without a slash in front lies below /rest/v1/."""
        own = connection or self.connection()
        fields = ({"Authorization": f"Bearer {token}"} if token else {}) | dict(headers or {})
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        try:
            own.request(method, path if path.startswith("/") else f"/rest/v1/{path}", data, fields)
            answer = own.getresponse()
            return Reply(answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read())
        finally:
            if not connection:
                own.close()

    def socket(self, path: str, node: int = 1, **options: object) -> Any:
        address = f"ws{'s' if self.tls else ''}://127.0.0.1:{self.api_port(node)}{path}"
        connect = import_module("websockets.sync.client").connect
        given = {"ssl": self.tls, "proxy": None, "max_size": None, "open_timeout": PATIENCE, "close_timeout": 1} | options
        return self.stack.enter_context(connect(address, **given))

    def metric(self, name: str, node: int = 1) -> float:
        pages = http.client.HTTPConnection("127.0.0.1", self.port + 3000 + node - 1, timeout=PATIENCE)
        lines = self.http("GET", "/metrics", None, connection=pages).body.decode().splitlines()
        pages.close()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))


class Subscriber:
    """One channel over its own WebSocket."""

    def __init__(self, scene: Scene, token: str, node: int = 1, topic: str = "room", **options: object) -> None:
        self.token = token
        self.topic = f"realtime:{topic}"
        self.socket = scene.socket(f"/realtime/v1/websocket?apikey={token}", node, **options)

    def send(self, event: str, payload: object) -> None:
        self.socket.send(json.dumps({"topic": self.topic, "event": event, "payload": payload, "ref": "1"}))

    def next(self, *events: str) -> Any:
        """The payload of the next message, which has to be of one of these events."""
        message = json.loads(self.socket.recv(PATIENCE))
        require(message["event"] in events, f"{message} has come in the place of {events}")
        return message["payload"]

    def refusal(self, *bindings: Mapping[str, object], **config: object) -> str | None:
        """Joins, and returns the SQLSTATE of a refusal."""
        wanted = [{"event": "*", "schema": "public", **binding} for binding in bindings]
        self.send("phx_join", {"config": {"postgres_changes": wanted, **config}})
        reply = self.next("phx_reply")
        if reply["status"] != "ok":
            return str(reply["response"]["code"])
        if bindings:
            self.position = self.next("system")["position"]
        return None

    def join(self, *bindings: Mapping[str, object], **config: object) -> "Subscriber":
        same(self.refusal(*bindings, **config), None, f"the refusal of {bindings}")
        return self

    def change(self) -> tuple[str, object, object]:
        data = self.next("postgres_changes")["data"]
        self.position = data["position"]
        return data["type"], data.get("record"), data.get("old_record")
