"""Reads the specs of PostgreSQL's isolation tester."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

# The markers in brackets only steady the order of the tester's output.
TOKEN = re.compile(r'#[^\n]*|\([^)]*\)|\{(?P<sql>[^}]*)\}|"(?P<quoted>[^"]*)"|(?P<word>\w+)')
STATEMENT = re.compile(r"(?:--[^\n]*|'[^']*'|(\$\w*\$).*?\1|[^;])+", re.S)


@dataclass
class SessionSpec:
    name: str
    setup: list[str] = field(default_factory=list)
    teardown: list[str] = field(default_factory=list)
    steps: list[str] = field(default_factory=list)


@dataclass
class Spec:
    name: str
    setup: list[str] = field(default_factory=list)
    teardown: list[str] = field(default_factory=list)
    sessions: list[SessionSpec] = field(default_factory=list)
    steps: dict[str, tuple[int, str]] = field(default_factory=dict)  # the session and SQL of each name
    permutations: list[list[str]] = field(default_factory=list)


def statements(script: list[str]) -> list[str]:
    return [found[0] for sql in script for found in STATEMENT.finditer(sql) if found[0].strip()]


def without_plans(sql: str) -> str:
    """Plans differ, and the rows of a step's statements cannot be told apart."""
    return ";".join(each for each in statements([sql]) if not re.match(r"\s*explain\b(?!.*analyze)", each, re.I))


def interleavings(sessions: list[list[str]]) -> Iterator[list[str]]:
    if not any(sessions):
        yield []
    for number, steps in enumerate(sessions):
        if steps:
            for rest in interleavings([*sessions[:number], steps[1:], *sessions[number + 1 :]]):
                yield [steps[0], *rest]


def read(path: Path) -> Spec:
    spec = Spec(path.stem)
    tokens = ((found.lastgroup, found[found.lastgroup]) for found in TOKEN.finditer(path.read_text()) if found.lastgroup)
    for kind, text in tokens:
        owner = spec.sessions[-1] if spec.sessions else spec
        match text if kind == "word" else None:
            case "setup":
                owner.setup.append(next(tokens)[1])
            case "teardown":
                owner.teardown.append(next(tokens)[1])
            case "session":
                spec.sessions.append(SessionSpec(next(tokens)[1]))
            case "step":
                name = next(tokens)[1]
                spec.sessions[-1].steps.append(name)
                spec.steps[name] = (len(spec.sessions) - 1, without_plans(next(tokens)[1]))
            case "permutation":
                spec.permutations.append([])
            case _:
                spec.permutations[-1].append(text)
    spec.permutations = spec.permutations or list(interleavings([session.steps for session in spec.sessions]))
    return spec
