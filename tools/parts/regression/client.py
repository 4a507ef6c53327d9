"""A session over the simple query protocol that keeps answers as the server sent them, and gives up on a silent server."""

import select
import socket
import struct
from dataclasses import dataclass, field

Row = tuple[str | None, ...]
USER_TYPE = 16384  # stands for every type of a user, whose OID each server chooses


class Lost(Exception):
    """The connection has ended, or the server ignores a cancel request."""


@dataclass
class Answer:
    """The results of all statements of one query string."""

    names: list[str] = field(default_factory=list)
    types: list[int] = field(default_factory=list)
    rows: list[Row] = field(default_factory=list)
    tags: list[str] = field(default_factory=list)
    state: str | None = None  # the SQLSTATE of the error
    message: str = ""
    context: str = field(default="", compare=False)
    timed_out: bool = False
    notices: list[str] = field(default_factory=list, compare=False)


def text(data: bytes) -> str:
    return data.decode(errors="surrogateescape")


def message(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack("!i", len(body) + 4) + body


def fields(body: bytes) -> dict[bytes, str]:
    return {part[:1]: text(part[1:]) for part in body.split(b"\0")}


def data_row(body: bytes) -> Row:
    values: list[str | None] = []
    at = 2
    while at < len(body):
        (size,) = struct.unpack_from("!i", body, at)
        values.append(None if size < 0 else text(body[at + 4 : at + 4 + size]))
        at += 4 + max(size, 0)
    return tuple(values)


class Session:
    def __init__(self, port: int, database: str, timeout: float, user: str = "apus") -> None:
        self.port, self.database, self.timeout = port, database, timeout
        self.user = user
        self.status = "I"  # as in ReadyForQuery: idle, in a transaction, or in a failed one
        self._connect()

    def _connect(self) -> None:
        self._key, self._input = b"", bytearray()
        try:
            self._socket = socket.create_connection(("127.0.0.1", self.port), self.timeout)
        except OSError as error:
            raise Lost(f"port {self.port}: {error}") from error
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # The regression files expect a zone with summer time.
        parameters = f"user\0{self.user}\0database\0{self.database}\0TimeZone\0America/Los_Angeles\0\0"
        self._send(message(b"", struct.pack("!i", 3 << 16) + parameters.encode()))
        if (answer := self.answer()).state:
            raise Lost(answer.message)

    def close(self) -> None:
        self._socket.close()

    def reconnect(self) -> None:
        self.close()
        self._connect()

    @property
    def process_id(self) -> int:
        return int.from_bytes(self._key[:4])

    def fileno(self) -> int:
        return self._socket.fileno()

    def run(self, sql: str, copy_data: bytes = b"") -> Answer:
        self.send(sql)
        return self.answer(copy_data)

    def send(self, sql: str) -> None:
        self._send(message(b"Q", sql.encode(errors="surrogateescape") + b"\0"))

    def send_rows(self, copy_data: bytes) -> None:
        self._send((message(b"d", copy_data) if copy_data else b"") + message(b"c", b""))

    def has_answer(self) -> bool:
        """Whether `answer` would return or fail without waiting."""
        while self._input[-6:-1] != b"Z\0\0\0\5":
            if not select.select([self], [], [], 0)[0]:
                return False
            try:
                data = self._socket.recv(1 << 16)
            except OSError:
                data = b""
            if not data:
                break
            self._input += data
        return True

    def cancel(self) -> None:
        try:
            with socket.create_connection(("127.0.0.1", self.port), self.timeout) as other:
                other.sendall(message(b"", struct.pack("!i", 80877102) + self._key))
        except OSError as error:
            raise Lost(f"port {self.port}: {error}") from error

    def _send(self, request: bytes) -> None:
        try:
            self._socket.sendall(request)
        except OSError as error:
            raise Lost(str(error)) from error

    def answer(self, copy_data: bytes | None = b"") -> Answer:
        """`copy_data` is None where the rows of COPY are sent already."""
        answer = Answer()
        try:
            while True:
                kind, body = self._receive(answer)
                if kind == b"Z":
                    self.status = text(body)
                    return answer
                self._take(kind, body, answer, copy_data)
        except OSError as error:
            raise Lost(answer.message or str(error)) from error

    def _take(self, kind: bytes, body: bytes, answer: Answer, copy_data: bytes | None) -> None:
        if kind == b"D":
            answer.rows.append(data_row(body))
        elif kind == b"d":
            answer.rows.append((text(body),))
        elif kind == b"C":
            answer.tags.append(text(body[:-1]))
        elif kind == b"T":
            at = 2
            while at < len(body):
                end = body.index(0, at)
                answer.names.append(text(body[at:end]))
                answer.types.append(min(struct.unpack_from("!I", body, end + 7)[0], USER_TYPE))
                at = end + 19
        elif kind == b"E":
            error = fields(body)
            answer.state, answer.message, answer.context = error[b"C"], error[b"M"], error.get(b"W", "")
        elif kind == b"N":
            answer.notices.append(fields(body)[b"M"])
        elif kind == b"G" and copy_data is not None:
            self.send_rows(copy_data)
        elif kind == b"K":
            self._key = body
        elif kind == b"R" and body != bytes(4):
            raise Lost(f"the server on port {self.port} asks for a password")

    def _receive(self, answer: Answer) -> tuple[bytes, bytes]:
        while len(self._input) < 5 or len(self._input) <= struct.unpack_from("!i", self._input, 1)[0]:
            try:
                data = self._socket.recv(1 << 16)
            except TimeoutError:
                if answer.timed_out:
                    raise Lost(f"no answer in {self.timeout:g} s, and none to a cancel request") from None
                answer.timed_out = True
                self.cancel()
                continue
            if not data:
                raise ConnectionError("the server closed the connection")
            self._input += data
        end = 1 + struct.unpack_from("!i", self._input, 1)[0]
        kind, body = bytes(self._input[:1]), bytes(self._input[5:end])
        del self._input[:end]
        return kind, body
