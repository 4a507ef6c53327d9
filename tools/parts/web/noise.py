"""Sends damaged requests and messages. Each gets an answer or a closed connection, and no node ends."""

import json
import random
import socket
from contextlib import closing, suppress
from importlib import import_module

from parts.hosting.hosts import require
from parts.web.generated import Generator
from parts.web.scene import ANN, PATIENCE, Scene, Subscriber, same


def damaged(data: bytes, draw: random.Random) -> bytes:
    result = bytearray(data)
    for _ in range(draw.randint(1, 3)):
        start = draw.randrange(len(result) + 1)
        end = start + draw.choice([0, 1, 1, 8])
        words = [b"", b"(", b")", b",", b".", b'"', b"\\", b"%", b"%00", b"->", b"::", b"!", b"*", b"{", b"null", b"9" * 30]
        result[start:end] = draw.choice([*words, draw.randbytes(1), bytes(result[start : start + 20]) * 2])
    return bytes(result)


def send(scene: Scene, seed: int, count: int) -> None:
    """Needs the tables of `generated.judge` and `live.policies`."""
    draw = random.Random(seed)
    generator = Generator(draw)
    token = scene.token(user=ANN)
    for _ in range(count):
        method, path, body, preferences, _ = draw.choice([generator.read, generator.write])()
        parts = [
            f"{method} /rest/v1/{path}".encode(),
            f"Prefer: {','.join(preferences)}\r\nRange: 0-9".encode(),
            json.dumps(body).encode(),
        ]
        place = draw.choice([0, 0, 0, 1, 2])
        parts[place] = damaged(parts[place], draw)
        head = f"apikey: {token}\r\nConnection: close\r\nContent-Length: {len(parts[2])}\r\n\r\n".encode()
        request = parts[0] + b" HTTP/1.1\r\n" + parts[1] + b"\r\n" + head + parts[2]
        with closing(socket.create_connection(("127.0.0.1", scene.api_port()), PATIENCE)) as client:
            client.sendall(request)
            answer = client.recv(65536)
        require(answer.startswith(b"HTTP/1.1 ") and b'"XX000"' not in answer, f"seed {seed}: {request!r} has got {answer!r}")
    binding = {"event": "*", "schema": "public", "table": "marks", "filter": "id=in.(1,2),note=like.a%", "select": ["id"]}
    join = {"config": {"postgres_changes": [binding], "since": "0/1000", "broadcast": {"self": True}}, "access_token": token}
    samples = [
        json.dumps(["1", "1", "realtime:a", "phx_join", join]).encode(),
        bytes([3, 1, 1, 10, 1, 2, 1]) + b"11realtime:ae{}{}",
    ]
    for _ in range(count // 4):
        subscriber = Subscriber(scene, token)
        text, binary = (damaged(sample, draw) for sample in samples)
        with suppress(import_module("websockets").ConnectionClosed):
            subscriber.socket.send(text.decode(errors="replace") if draw.random() < 0.7 else binary)
            subscriber.socket.recv(PATIENCE)
        subscriber.socket.close()
    same(scene.http("GET", "skills?id=eq.0", token).json, [], "after the damaged input")
