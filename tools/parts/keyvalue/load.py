"""One load generator for the Redis protocol and for etcd's gRPC.

Each client has one connection, sends a batch of requests, and waits for all replies. The requests are encoded beforehand and
the replies are only checked, so both protocols cost the generator about the same.
"""

import base64
import random
import select
import socket
import struct
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Protocol

from parts.hosting.hosts import Failure, require

from .client import command, encode


@dataclass(frozen=True)
class Work:
    is_write: bool
    keys: Sequence[int]
    value: bytes
    batch: int = 1

    def names(self) -> list[bytes]:
        return [b"key:%010d" % key for key in self.keys]


def random_value(size: int) -> bytes:
    return base64.b85encode(random.randbytes(size))[:size]


class Dialogue(Protocol):
    def request(self, batch: list[bytes]) -> bytes: ...

    def is_answered(self, data: bytes) -> bool: ...


class Resp:
    """With `waits`, a WAIT for one of two replicas ends each batch of writes."""

    def __init__(self, work: Work, waits: bool) -> None:
        self.suffix = encode(command("WAIT", 1, 0)) if waits and work.is_write else b""
        replies = (b"+OK\r\n" if work.is_write else b"$%d\r\n%s\r\n" % (len(work.value), work.value)) * work.batch
        self.expected = [replies + count for count in ((b":1\r\n", b":2\r\n") if self.suffix else (b"",))]
        self.received = b""

    @staticmethod
    def encoded(work: Work) -> list[bytes]:
        return [encode((b"SET", key, work.value) if work.is_write else (b"GET", key)) for key in work.names()]

    def request(self, batch: list[bytes]) -> bytes:
        self.received = b""
        return b"".join(batch) + self.suffix

    def is_answered(self, data: bytes) -> bool:
        self.received += data
        if self.received in self.expected:
            return True
        if not any(each.startswith(self.received) for each in self.expected):
            raise Failure(f"an unexpected reply: {data[:200]!r}")
        return False


DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACKNOWLEDGE = 1
END_HEADERS = 4
FRAME = struct.Struct(">IBI")


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return FRAME.pack(len(payload) << 8 | kind, flags, stream) + payload


def sized(data: bytes) -> bytes:
    """A short string of HPACK or of Protocol Buffers."""
    require(len(data) < 127, "a field is too long for one byte of length")
    return bytes([len(data)]) + data


class Grpc:
    """etcd's Put and linearizable Range, with a stream of HTTP/2 for each request."""

    def __init__(self, work: Work) -> None:
        path = b"/etcdserverpb.KV/" + (b"Put" if work.is_write else b"Range")
        # POST and http, and then :path, :authority and content-type. Later requests name these by their places in the table.
        self.headers = b"\x83\x86\x44" + sized(path) + b"\x41" + sized(b"localhost") + b"\x5f" + sized(b"application/grpc")
        self.output = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"") + frame(WINDOW, 0, 0, b"\x7f\x00\x00\x00")
        self.expected = b"" if work.is_write else work.value
        self.stream, self.open, self.answers, self.input = -1, 0, 0, b""

    @staticmethod
    def encoded(work: Work) -> list[bytes]:
        messages = (b"\x0a" + sized(key) + (b"\x12" + sized(work.value) if work.is_write else b"") for key in work.names())
        return [struct.pack(">BI", 0, len(message)) + message for message in messages]

    def request(self, batch: list[bytes]) -> bytes:
        output, self.output = self.output, b""
        self.open = self.answers = len(batch)
        for message in batch:
            self.stream += 2
            output += frame(HEADERS, END_HEADERS, self.stream, self.headers) + frame(DATA, END_STREAM, self.stream, message)
            self.headers = b"\x83\x86\xc0\xbf\xbe"
        return output

    def is_answered(self, data: bytes) -> bool:
        data, start, was_open = self.input + data, 0, self.open
        while len(data) - start >= FRAME.size:
            head, flags, _ = FRAME.unpack_from(data, start)
            kind, end = head & 255, start + FRAME.size + (head >> 8)
            if end > len(data):
                break
            payload, start = data[start + FRAME.size : end], end
            if kind == DATA and self.expected in payload:
                self.answers -= 1
            elif kind == HEADERS and flags & END_STREAM:
                self.open -= 1
            elif kind in (SETTINGS, PING) and not flags & ACKNOWLEDGE:
                self.output += frame(kind, ACKNOWLEDGE, 0, payload if kind == PING else b"")
            elif kind in (RESET, GOAWAY):
                raise Failure(f"etcd has ended a stream or the connection: {payload!r}")
        self.input = data[start:]
        # A call that fails has no message.
        require(self.open or not self.answers, "a call of etcd has failed")
        return was_open > 0 and not self.open


def generate(
    ports: Sequence[int], clients: int, dialogue: Callable[[], Dialogue], requests: list[bytes], batch: int, seconds: float | None
) -> dict[str, float]:
    """Goes round the requests for some time, or once. The clients are spread over the ports."""
    with ExitStack() as stack:
        poller = stack.enter_context(select.epoll())
        connections: dict[int, tuple[socket.socket, Dialogue]] = {}
        for number in range(clients):
            link = stack.enter_context(socket.create_connection(("127.0.0.1", ports[number % len(ports)])))
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            poller.register(link, select.EPOLLIN)
            connections[link.fileno()] = link, dialogue()
        size, ring = len(requests), requests + requests[:batch]
        began, cpu, sent, waiting = time.monotonic(), time.process_time(), 0, 0
        ready = list(connections.values())
        while True:
            is_over = seconds is not None and time.monotonic() > began + seconds
            for link, talk in ready:
                if not is_over and (seconds is not None or sent < size):
                    link.sendall(talk.request(ring[sent % size : sent % size + batch]))
                    sent, waiting = sent + batch, waiting + 1
            if not waiting:
                break
            events, ready = poller.poll(60), []
            require(events, "no reply within 60 s")
            for descriptor, _ in events:
                link, talk = connection = connections[descriptor]
                if not (data := link.recv(1 << 16)):
                    raise Failure("the server has closed a connection")
                if talk.is_answered(data):
                    ready.append(connection)
            waiting -= len(ready)
        elapsed = time.monotonic() - began
        return {"transactions": sent, "tps": sent / elapsed, "client_us": (time.process_time() - cpu) / sent * 1e6}
