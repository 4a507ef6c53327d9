"""Sends each kind of request and message with large and deep values. The node has to stay within its memory."""

import json
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from importlib import import_module
from pathlib import Path

from parts.hosting.hosts import require, wait_until
from parts.regression.client import message
from parts.web.scene import PATIENCE, Scene, Subscriber, same

MEMORY_MIB = 256
BODY_BYTES = 15 << 20
MESSAGE_BYTES = 250 << 10
SQL = {"Neon-Connection-String": "postgresql://edge:pass@db.example/apus"}
# `@` stands for the value.
REQUESTS = (
    ("POST", "bulk", '{"data": @}'),
    ("POST", "bulk?columns=id", "@"),
    ("PATCH", "bulk?id=eq.0", '{"data": @}'),
    ("DELETE", "bulk?id=eq.0", "@"),
    ("POST", "rpc/size", '{"data": @}'),
    ("POST", "/sql", '{"query": "SELECT 1", "remark": @}'),
    ("POST", "/sql", '{"queries": [{"query": "SELECT", "params": @}]}'),
    ("POST", "/realtime/v1/api/broadcast", '{"messages": [{"topic": "a", "event": "b", "payload": @}]}'),
)
JOIN = '{"config": {"postgres_changes": [{"event": "*", "schema": "public", "table": "bulk", %s}]}}'
MESSAGES = (
    ("phx_join", JOIN % '"remark": @'),
    ("phx_join", JOIN % '"select": @'),
    ("phx_join", JOIN % '"filter": @'),
    ("phx_join", '{"access_token": @}'),
    ("heartbeat", "@"),
    ("broadcast", '{"event": "a", "payload": @}'),
    ("access_token", '{"access_token": @}'),
    ("phx_leave", "@"),
)


def values(size: int) -> list[str]:
    """JSON of about this size: a text, many small parts, nested parts, and one that is too deep."""
    lists = ["[" + ",".join([part] * (size // (len(part) + 1))) + "]" for part in ('"id"', "[" * 20 + "]" * 20)]
    return [f'"id=in.({"1," * (size // 2)}1)"', *lists, "[" * (size // 2) + "]" * (size // 2)]


def check(stack: ExitStack, home: Path, port: int) -> None:
    scene = Scene(stack, home / "memory", port, {"memory_mib": str(MEMORY_MIB), "api_requests_per_second": "1000000"}, 1)
    scene.sql(
        "CREATE TABLE bulk (id int, data json); ALTER TABLE bulk REPLICA IDENTITY FULL;"
        "CREATE ROLE edge LOGIN PASSWORD 'pass'; ALTER PUBLICATION supabase_realtime ADD TABLE bulk;"
        "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
        "CREATE TRIGGER skip BEFORE INSERT ON bulk FOR EACH ROW EXECUTE FUNCTION skip();"
        "CREATE FUNCTION size(data json) RETURNS int LANGUAGE sql RETURN length(data::text);"
        "CREATE FUNCTION filler() RETURNS SETOF text LANGUAGE sql STABLE"
        " AS $$SELECT repeat('x', 100000) FROM generate_series(1, 300)$$"
    )
    key = scene.token("service_role")
    status = Path("/proc", (scene.directory / "node1/apus.pid").read_text().strip(), "status")

    def peak_mib() -> int:
        return int(re.findall(r"VmHWM:\s*(\d+)", status.read_text())[0]) >> 10

    idle = peak_mib()

    def crowd(what: str, count: int, work: Callable[[int], object]) -> None:
        with ExitStack() as scene.stack, ThreadPoolExecutor(min(count, 16)) as threads:
            list(threads.map(work, range(count)))
        # The allocator keeps freed memory for a while, and the stores have their own.
        require(peak_mib() - idle < 2 * MEMORY_MIB, f"after {what}, the node has grown from {idle} to {peak_mib()} MiB")

    def request(method: str, path: str, body: bytes | None, headers: dict[str, str] | None = None) -> None:
        # The node may close the connection of a refused request while the client still sends.
        with suppress(ConnectionError):
            reply = scene.http(method, path, None if path == "/sql" else key, body, SQL | (headers or {}))
            require(b'"XX000"' not in reply.body[:1000], f"{method} {path[:100]} has got {reply.body[:300]!r}")

    def channels(event: str, payload: str, count: int) -> None:
        subscriber = Subscriber(scene, key, max_queue=None, ping_interval=None)
        with suppress(import_module("websockets").ConnectionClosed):
            for number in range(count):
                head = f'{{"topic": "realtime:{id(subscriber)}-{number}", "ref": "1", "event":'
                subscriber.socket.send(f'{head} "phx_join", "payload": {{}}}}')
                subscriber.socket.send(f'{head} "{event}", "payload": {payload}}}')
            subscriber.socket.send(json.dumps({"topic": "end", "event": "heartbeat", "payload": {}}))
            while '"topic":"end"' not in subscriber.socket.recv(PATIENCE)[:100]:
                pass

    def relay(_: int) -> None:
        with suppress(import_module("websockets").ConnectionClosed):
            socket = scene.socket("/v2", ping_interval=None)
            socket.send(message(b"", b"\0\3\0\0user\0edge\0database\0apus\0\0") + message(b"p", b"pass\0"))
            socket.send(message(b"Q", b" " * BODY_BYTES + b"\0") + message(b"X", b""))
            while True:
                socket.recv(PATIENCE)

    bodies = values(BODY_BYTES)
    for method, path, form in REQUESTS:
        crowd(f"{method} {path}", 4, lambda n: request(method, path, form.replace("@", bodies[n]).encode()))  # noqa: B023
    crowd("long addresses", 16, lambda n: request("GET", "bulk?select=" + ",".join([f"a{n}:id"] * 1_600), None))
    crowd("many headers", 16, lambda _: request("GET", "bulk?limit=0", None, {f"a{n}": "" for n in range(8_000)}))
    crowd("large answers", 16, lambda _: request("GET", "rpc/filler", None))
    crowd("large answers of SQL", 16, lambda _: request("POST", "/sql", b'{"query": "SELECT filler()"}'))
    crowd("large messages to /v2", 16, relay)
    payloads = values(MESSAGE_BYTES)
    for event, form in MESSAGES:
        count = 90 if "remark" in form else 2
        crowd(f"{event} {form}", 8, lambda n: channels(event, form.replace("@", payloads[n % 4]), count))  # noqa: B023

    body = json.dumps({"data": "x" * BODY_BYTES}).encode()
    wait_until("the memory is free again", lambda: scene.http("POST", "rpc/size", key, body).status == 200)
    same(Subscriber(scene, key).refusal({"table": "bulk"}), None, "a join after all that")
