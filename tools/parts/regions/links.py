"""Stands between the nodes of a local cluster, and cuts some of them off from the others."""

import asyncio
import socket
import threading
from contextlib import closing, suppress
from functools import partial

HOST = "127.0.0.1"
# From a node's SQL port.
NODE_OFFSET = 2_000
RELAY_OFFSET = 4_000
# The first frame of a connection has the dialing node's number here (see the page of `Transport`).
SENDER = slice(65, 69)


class Links:
    """A cut link holds its bytes back until it is whole again, as TCP does."""

    def __init__(self, sql_port: int, node_count: int) -> None:
        self.isolated: set[int] = set()
        self._ports = {node: sql_port + node - 1 for node in range(1, node_count + 1)}
        self.members = ",".join(f"{node}={HOST}:{port + RELAY_OFFSET}" for node, port in self._ports.items())
        self._relays: set[object] = set()
        loop = asyncio.new_event_loop()
        for node, port in self._ports.items():
            listener = socket.create_server((HOST, port + RELAY_OFFSET))
            loop.run_until_complete(asyncio.start_server(partial(self._relay, node), sock=listener))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _relay(self, node: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # The loop refers to its tasks weakly.
        self._relays.add(asyncio.current_task())
        with closing(writer), suppress(OSError, EOFError):
            first = await reader.readexactly(SENDER.stop)
            ends = {node, int.from_bytes(first[SENDER], "little")}
            answers, target = await asyncio.open_connection(HOST, self._ports[node] + NODE_OFFSET)
            await asyncio.gather(self._copy(first, reader, target, ends), self._copy(b"", answers, writer, ends))
        self._relays.remove(asyncio.current_task())

    async def _copy(self, data: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, ends: set[int]) -> None:
        with closing(writer), suppress(OSError):
            writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                data = data or await reader.read(1 << 16)
                while len(ends & self.isolated) == 1:
                    await asyncio.sleep(0.1)
                if not data:
                    return
                writer.write(data)
                await writer.drain()
                data = b""
