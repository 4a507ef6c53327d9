"""A mock of an OpenTelemetry collector, on loopback."""

import ssl
import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BufferedIOBase
from pathlib import Path


@dataclass
class Request:
    path: str
    headers: dict[str, str]
    body: bytes


def status(code: int, body: bytes = b"", headers: bytes = b"") -> Callable[[BufferedIOBase], object]:
    return lambda client: client.write(b"HTTP/1.1 %d Mock\r\n%sContent-Length: %d\r\n\r\n%s" % (code, headers, len(body), body))


class Collector:
    """Keeps the requests that it gets. `answer` writes what it says to each."""

    def __init__(self, stack: ExitStack, certificate: Path | None = None, key: Path | None = None) -> None:
        self.requests: list[Request] = []
        self.answer = status(200)
        collector = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle(self) -> None:
                with suppress(OSError):
                    super().handle()

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                collector.requests.append(Request(self.path, dict(self.headers), body))
                collector.answer(self.wfile)

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, key)
            server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.server_close)
        stack.callback(server.shutdown)
