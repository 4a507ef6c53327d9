"""Records a server's replies in a transcript, which the Swift tests replay on Apus. A line is a command, `=>` and its reply."""

from contextlib import closing
from pathlib import Path

from .client import Client, Reply


def brief(reply: Reply) -> str:
    """As `RedisValue.brief` has it."""
    if reply.kind in ("$-1", "*-1"):
        return "nil"
    if reply.kind == "*":
        return f"[{' '.join(map(brief, reply.items))}]"
    return "!" + reply.text.decode().split()[0] if reply.kind == "-" else reply.text.decode()


def record(path: Path, port: int) -> None:
    commands = [line.split(" => ")[0] for line in path.read_text().splitlines()]
    with closing(Client(port)) as client:
        path.write_text("".join(f"{line} => {brief(client.ask(*line.split()))}\n" if line else "\n" for line in commands))
