"""Compares a database in one tablet with one in six, and an export of hashes with one of strings."""

import os
import random
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from parts.hosting.hosts import Failure, require, run

from .client import Client, command, encode
from .load import Resp, Work, generate

TABLETS = 6
ENQUEUE = "redis.call('hset', KEYS[1], 'state', 'new') redis.call('incr', KEYS[2]) return redis.call('lpush', KEYS[3], KEYS[1])"
QUEUES = 48

Load = Callable[[list[int], int, float], dict[str, float]]


def split(sql_port: int, kv_port: int) -> None:
    with closing(Client(kv_port)) as client:
        client.ask("EXISTS", "creates the database")
    statement = f"ALTER TABLE kv0.data SPLIT INTO {TABLETS} TABLETS"
    run("psql", "-h", "127.0.0.1", "-p", str(sql_port), "-U", "apus", "-qc", statement)


class Enqueue:
    """A script on three keys with one tag."""

    def request(self, batch: list[bytes]) -> bytes:
        return b"".join(batch)

    def is_answered(self, data: bytes) -> bool:
        if not data.startswith(b":"):
            raise Failure(f"an unexpected reply: {data[:200]!r}")
        return True


def scripts(keys: Sequence[int]) -> Load:
    queues = [(f"{{queue{key % QUEUES}}}:", key) for key in keys]
    requests = [encode(command("EVAL", ENQUEUE, 3, f"{tag}{key}", f"{tag}count", f"{tag}waiting")) for tag, key in queues]
    return lambda ports, clients, seconds: generate(ports, clients, Enqueue, requests, 1, seconds)


def commands(work: Work) -> Load:
    requests = Resp.encoded(work)
    return lambda ports, clients, seconds: generate(ports, clients, partial(Resp, work, False), requests, work.batch, seconds)


def export_seconds(binary: Path, port: int, count: int, write: Callable[[int], tuple[bytes, ...]]) -> float:
    with closing(Client(port, timeout=120)) as client, TemporaryDirectory() as directory:
        client.ask("FLUSHDB")
        for first in range(0, count, 500):
            numbers = range(first, min(count, first + 500))
            client.send(*map(write, numbers))
            require(all(client.read().text in (b"OK", b"5") for _ in numbers), "a write has failed")
        began = time.monotonic()
        run(binary, "kv", "export", "--port", str(port), Path(directory) / "dump.rdb")
        return time.monotonic() - began


def measure_export(root: Path, port: int, count: int) -> None:
    binary = Path(os.environ.get("APUS_BINARY", root / ".build/release/apus"))

    def fields() -> list[str]:
        return [word for place in range(5) for word in (f"field{place}", f"{random.getrandbits(64):016x}")]

    strings = export_seconds(binary, port, count, lambda number: command("SET", f"key:{number}", "".join(fields())))
    hashes = export_seconds(binary, port, count, lambda number: command("HSET", f"key:{number}", *fields()))
    print(f"\nan export of {count:,} strings takes {strings:.1f} s, and one of as many hashes of five fields {hashes:.1f} s:")
    print(f"  {hashes / strings:.1f} times as long (target: at most 3)", flush=True)
