"""Cuts a regression file into statements, with as much of psql's language as the files use."""

import hashlib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

TOKEN = re.compile(
    r"""--[^\n]* | /\*.*?\*/ | [eE]'(?:[^'\\]|\\.|'')*' | '[^']*' | "[^"]*" | (\$(?:[^\W\d]\w*)?\$).*?\1
      | \w[\w$]* | :: | :'\w+' | :\w+ | \\; | \\[^\n]* | \s+ | .""",
    re.VERBOSE | re.DOTALL,
)
SUBJECT = re.compile(
    r"""(?: create\ (?:unique\ )?index\ .*?\bon | insert\ into | delete\ from | update | copy | truncate(?:\ table)?
          | vacuum(?:\ analyze)? | analyze | declare | prepare | select\ .*?\binto(?:\ temp\w*)?(?:\ table)?
          | (?:create|alter|drop)\ (?:(?:or\ replace|temp|temporary|unlogged|materialized|recursive|foreign)\ )*\w+
        )\ (?:if\ (?:not\ )?exists\ )?(?:only\ )?(?:\w+\.)?"?(\w+)""",
    re.VERBOSE,
)
STATEMENT_LINE = re.compile(r"(?i)(copy|select|create|alter|drop|insert|begin|commit|rollback|truncate)\b.*;")


@dataclass(frozen=True)
class Statement:
    line: int
    sql: str
    copy_data: bytes = b""
    runs_its_rows: bool = False  # psql's \gexec

    @cached_property
    def plain(self) -> str:
        """In lower case and on one line, for patterns."""
        return " ".join(self.sql.lower().split())

    @cached_property
    def words(self) -> frozenset[str]:
        return frozenset(re.findall(r"\w+", self.plain))

    @cached_property
    def subject(self) -> str | None:
        """The name of the object that the statement defines or changes."""
        found = SUBJECT.match(self.plain)
        return found[1] if found else None

    @cached_property
    def outline(self) -> str:
        """`plain` without literals and without the insides of parentheses."""
        kept, depth = [], 0
        for found in TOKEN.finditer(self.plain):
            token = found[0]
            depth -= token == ")"
            if depth == 0:
                kept.append("''" if len(token) > 1 and token[-1] in "'$" else token)
            depth += token == "("
        return "".join(kept)

    @property
    def digest(self) -> str:
        """Names the statement without quoting it, and stays the same when its line moves."""
        return hashlib.sha256(self.plain.encode(errors="surrogateescape") + self.copy_data).hexdigest()[:10]


RECONNECT = "\\connect"


class Script:
    """The statements of one file. COPY from a file of the server becomes COPY from the client."""

    def __init__(self, directory: Path, name: str) -> None:
        self._text = (directory / f"sql/{name}.sql").read_text(errors="surrogateescape")
        self._variables = {"abs_srcdir": str(directory)}
        self._at = 0

    def __iter__(self) -> Iterator[Statement]:
        parts: list[str] = []
        line = depth = 0
        while found := TOKEN.match(self._text, self._at):
            token, self._at = found[0], found.end()
            if token.startswith(("--", "/*")) or token.isspace():
                parts += [token if token.isspace() else " "] if parts else []
                continue
            if not parts:
                line = self._text.count("\n", 0, found.start()) + 1
            if token.startswith(":") and token[1:] in self._variables:
                self._text = self._text[: found.start()] + self._variables[token[1:]] + self._text[self._at :]
                self._at = found.start()
            elif token.startswith(":'") and token[2:-1] in self._variables:
                parts.append("'" + self._variables[token[2:-1]].replace("'", "''") + "'")
            elif token == "\\;":
                parts.append(";")
            elif (token == ";" and depth <= 0) or re.match(r"\\g(set|exec|x)?\b", token):
                if parts:
                    yield self._statement(line, "".join(parts).strip(), token.startswith("\\gexec"))
                parts, depth = [], 0
            elif token.startswith("\\"):
                yield from self._command(line, token)
            else:
                word = token.lower()
                in_body = depth > 0 and "atomic" in map(str.lower, parts) if word in ("case", "end") else False
                depth += word in ("(", "atomic") or (in_body and word == "case")
                depth -= word == ")" or (in_body and word == "end")
                parts.append(token)

    def _command(self, line: int, command: str) -> Iterator[Statement]:
        name, *arguments = re.findall(r"(?:'[^']*')+|\S+", command)
        if name == "\\set" and arguments:
            self._variables[arguments[0]] = "".join(
                self._variables.get(each[1:], each) if each[0] == ":" else re.sub("'('?)", r"\1", each) for each in arguments[1:]
            )
        elif name == "\\copy":
            yield self._statement(line, command[1:], False)
        elif name in ("\\c", RECONNECT):
            yield Statement(line, RECONNECT)

    def _statement(self, line: int, sql: str, runs_its_rows: bool) -> Statement:
        if found := re.fullmatch(r"(?is)(copy\s.*\sfrom\s+)'([^']*/data/[^']*)'(.*)", sql):
            return Statement(line, f"{found[1]}STDIN{found[3]}", Path(found[2]).read_bytes())
        is_copy = re.match(r"(?is)copy\s.*\sfrom\s+stdin\b", sql)
        return Statement(line, sql, self._copy_data() if is_copy else b"", runs_its_rows)

    def _copy_data(self) -> bytes:
        """The lines up to `\\.`. A COPY that is meant to fail may have none."""
        start = self._text.find("\n", self._at)
        end = self._text.find("\n\\.\n", start)
        data = self._text[start + 1 : end + 1]
        if end < 0 or any(STATEMENT_LINE.match(line) for line in data.split("\n")):
            return b""
        self._at = end + 3
        return data.encode(errors="surrogateescape")
