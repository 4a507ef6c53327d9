"""A psql that runs one statement at a time, so that examples may use its commands and show its output."""

import os
import re
import select
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from parts.hosting.hosts import Failure
from parts.regression.script import TOKEN

from .page import STATE

SECONDS_MAX = 300
SUCCESS = "00000"
ANY_NODE = ("-h", "127.0.0.1,127.0.0.1,127.0.0.1", "-p", "5433,5434,5435")
END = "end-of-answer"


@dataclass
class Statement:
    offset: int  # in lines, from the start of the script
    text: str
    state: str  # the one that it has to end with


@dataclass
class Answer:
    state: str
    output: str


def statements(script: str) -> list[Statement]:
    """Splits a script where psql would send a statement or run a command."""
    script += "\n"
    result: list[Statement] = []
    start: int | None = None
    at = 0
    depth = 0
    while found := TOKEN.match(script, at):
        word = found[0].lower()
        at = found.end()
        if word.isspace() or word.startswith(("--", "/*")):
            continue
        if start is None:
            start = found.start()
        is_in_body = word in ("case", "end") and re.search(r"(?i)\bbegin\s+atomic\b", script[start:at]) is not None
        depth += word in ("(", "atomic") or (is_in_body and word == "case")
        depth -= word == ")" or (is_in_body and word == "end")
        if (word == ";" and depth <= 0) or (word.startswith("\\") and word != "\\;"):
            expected = re.match(rf"[ ]*--\s*ERROR:? ({STATE})\b", script[at:])
            if re.match(r"(?is)\\?copy\s.*\sfrom\s+stdin\b", script[start:at]) and "\n\\.\n" in script[at:]:
                at = script.index("\n\\.\n", at) + 3
            text = script[start:at]
            if word != ";" and (expected := re.search(rf"--\s*ERROR:? ({STATE})\b", found[0])):
                text = text.replace(found[0], found[0][: expected.start()])
            result.append(Statement(script.count("\n", 0, start), text, expected[1] if expected else SUCCESS))
            start = None
            depth = 0
    if start is not None:
        result.append(Statement(script.count("\n", 0, start), script[start:] + ";", SUCCESS))
    return result


class Psql:
    def __init__(self, directory: Path, environment: Mapping[str, str], address: tuple[str, ...] = ANY_NODE) -> None:
        self._process = subprocess.Popen(
            ["psql", "-X", *address, "-f", "-"],
            bufsize=0,
            cwd=directory,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def is_connected(self) -> bool:
        try:
            self.run(";")
        except Failure:
            return False
        return True

    def run(self, text: str) -> Answer:
        assert self._process.stdin and self._process.stdout
        request = f"\\set LAST_ERROR_SQLSTATE {SUCCESS}\n{text}\n\\echo {END} :LAST_ERROR_SQLSTATE\n"
        try:
            self._process.stdin.write(request.encode())
        except BrokenPipeError:
            raise Failure("psql has ended") from None
        received = b""
        while not (end := re.search(rf"{END} (\w*)\n".encode(), received[-100:])):
            if not select.select([self._process.stdout], [], [], SECONDS_MAX)[0]:
                self._process.kill()
                raise Failure(f"no answer within {SECONDS_MAX} s")
            if not (data := os.read(self._process.stdout.fileno(), 1 << 20)):
                raise Failure(f"psql has ended\n{received.decode(errors='replace')}")
            received += data
        output = received.removesuffix(end[0]).decode(errors="replace")
        state = end[1].decode()
        # psql keeps no SQLSTATE for its own errors, nor for a COPY that fails after it has begun to send.
        for level in re.findall(r"(?m)^psql:<stdin>:\d+: (error|ERROR):", output):
            if level == "error" or state == SUCCESS:
                raise Failure(output)
        return Answer(state, re.sub(r"(?m)^psql:<stdin>:\d+: ", "", output))
