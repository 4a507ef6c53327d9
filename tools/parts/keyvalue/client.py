"""A client of RESP2 and RESP3 that keeps the type of each reply."""

import socket
from dataclasses import dataclass

Command = tuple[bytes, ...]


class Lost(Exception):
    """The server has closed the connection, is silent, or does not speak the protocol."""


@dataclass(frozen=True, order=True)
class Reply:
    # The first byte on the wire. RESP2's two nulls are "$-1" and "*-1".
    kind: str
    text: bytes = b""
    items: tuple["Reply", ...] = ()

    def __str__(self) -> str:
        if self.kind in ("*", "%", "~", ">"):
            return f"{self.kind}[{', '.join(map(str, self.items))}]"
        return self.kind + repr(self.text)[2:-1]


def command(*words: str | bytes | int) -> Command:
    return tuple(word if isinstance(word, bytes) else str(word).encode() for word in words)


def encode(words: Command) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class Client:
    def __init__(self, port: int, timeout: float = 30) -> None:
        try:
            self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        except OSError as error:
            raise Lost(f"port {port}: {error}") from error
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def send(self, *commands: Command) -> None:
        try:
            self.socket.sendall(b"".join(map(encode, commands)))
        except OSError as error:
            raise Lost(str(error)) from error

    def read(self) -> Reply:
        try:
            return self._read()
        except (OSError, ValueError) as error:
            raise Lost(str(error)) from error

    def ask(self, *words: str | bytes | int) -> Reply:
        self.send(command(*words))
        return self.read()

    def _read(self) -> Reply:
        line = self.input.readline()
        if not line.endswith(b"\r\n"):
            raise ValueError(f"a line lacks its end: {line!r}" if line else "the server has closed the connection")
        kind, text = chr(line[0]), line[1:-2]
        if kind in "+-:,#_(":
            return Reply(kind, text)
        if kind not in "$=*%~>":
            raise ValueError(f"this is no reply: {line!r}")
        count = int(text)
        if count < 0:
            return Reply(kind + "-1")
        if kind in "$=":
            return Reply(kind, self.input.read(count + 2)[:-2])
        return Reply(kind, items=tuple(self._read() for _ in range(2 * count if kind == "%" else count)))
