"""Reads the examples of a page, and the marks that say how they are tested. Testing.md describes the marks."""

import re
import textwrap
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

from parts.hosting.hosts import ROOT

from . import refusals

FENCE = r"^[ ]*```(?P<language>[^\n]*)\n(?P<code>.*?)^[ ]*```$"
COMMENT = r"<!--\s*(?P<comment>.*?)\s*-->"
SPAN = r"(?P<ticks>`+)(?P<span>[^\n]+?)(?P=ticks)"
PART = re.compile(rf"{FENCE}|(?P<table>(?:^[ ]*\|[^\n]*\n)+)|(?P<heading>^\#)|{SPAN}|{COMMENT}", re.M | re.S)
STATE = r"(?:\d[\dA-Z]|P0|XX|HV|F0)[\dA-Z]{3}"
# Other words in code font may be numbers.
NAMED_STATE = re.compile(rf"(?P<tick>`)?\b(?P<state>{STATE})\b(?(tick)`)|{SPAN}|{COMMENT}", re.S)
# Its errors are those of a cluster that has data or nodes of an earlier release.
UNCHECKED_STATES = ("Changelog.md",)
RUNNABLE = ("sql", "sh", "python")


@dataclass
class Block:
    line: int  # of the first line of `code`
    language: str
    code: str
    output: "Block | None" = None


@dataclass
class File:
    line: int
    name: str
    text: str


@dataclass
class Refusal:
    line: int
    sql: str
    state: str


@dataclass
class Check:
    line: int
    run: Callable[[Any], None]  # takes a Scene


@cache
def swift_tests() -> set[str]:
    declaration = re.compile(r"\b(?:func|struct) (\w+)")
    return {name for file in (ROOT / "Tests").rglob("*.swift") for name in declaration.findall(file.read_text())}


def is_test(name: str) -> bool:
    """Whether a tool, perhaps with arguments, or a Swift test or suite has this name."""
    word = name.strip("` ").split(" ")[0].removesuffix("()")
    return (ROOT / "tools" / word.removeprefix("tools/")).is_file() or set(re.split("[./]", word)) <= swift_tests()


@dataclass
class Page:
    path: Path
    steps: list[Block | File | Refusal | Check] = field(default_factory=list)
    cluster_options: str = ""
    has_postgres: bool = False
    blocks_run: int = 0
    blocks_marked: int = 0
    rows_run: int = 0
    rows_marked: int = 0
    problems: list[tuple[int, str]] = field(default_factory=list)

    def __post_init__(self) -> None:
        text = self.path.read_text()
        if self.path.name == refusals.PAGE_NAME and text != refusals.page_text():
            self.problems.append((1, f"the page differs from {refusals.CASES.name}; run tools/manual --write-refusals"))
            text = refusals.page_text()
        mark = ""
        last_run: Block | None = None
        for part in PART.finditer(text):
            line = text.count("\n", 0, part.start()) + 1
            if part["code"] is not None:
                last_run = self._add_block(Block(line + 1, part["language"], textwrap.dedent(part["code"])), mark, last_run)
                mark = ""
            elif part["table"] or part["heading"]:
                self._add_table(line, (part["table"] or "").splitlines())
                last_run = None
            elif part["comment"] is not None:
                mark = self._add_comment(line, part["comment"], text[part.end() :].lstrip().startswith("```"))
        if self.path.name not in UNCHECKED_STATES:
            self._require_tested_states(text)

    def _require_tested_states(self, text: str) -> None:
        """Each SQLSTATE in a sentence needs an example on the page that ends with it, or a mark in its row or section."""
        shown = {step.state for step in self.steps if isinstance(step, Refusal)}
        for block in (step for step in self.steps if isinstance(step, Block)):
            shown.update(re.findall(rf"-- ERROR:? ({STATE})\b", block.code))
            shown.update(re.findall(rf"\b{STATE}\b", block.output.code if block.output else ""))
        prose = re.sub(FENCE, lambda block: "\n" * block[0].count("\n"), text, flags=re.M | re.S)
        number = 0
        for section in re.split(r"(?m)^(?=#)", prose):
            lines = section.splitlines()
            sentences = "\n".join(line for line in lines if not is_row(line))
            for line in lines:
                number += 1
                scope = line if is_row(line) else sentences
                if not marks(scope, "tested by") and not marks(scope, "check"):
                    of_apus = line.partition(". PostgreSQL ")[0]
                    named = {found["state"] for found in NAMED_STATE.finditer(of_apus) if found["state"]}
                    self.problems += [(number, f"nothing on the page tests {state}") for state in sorted(named - shown)]

    def _add_comment(self, line: int, comment: str, precedes_block: bool) -> str:
        """Returns the mark that the comment gives the next block."""
        kind, _, value = map(str.strip, comment.partition(":"))
        if kind == "test" and precedes_block:
            return value
        if kind == "setup":
            self.steps.append(Block(line, "sql", value))
        elif kind == "check":
            self._add_check(line, value)
        elif kind == "tested by":
            self._require_tests(line, value)
        elif kind == "cluster":
            self.cluster_options = value
        elif kind == "postgres":
            self.has_postgres = True
        else:
            self.problems.append((line, f"the mark `{kind}` has no meaning here"))
        return ""

    def _add_check(self, line: int, name: str) -> None:
        module, _, function = name.partition(".")
        try:
            self.steps.append(Check(line, getattr(import_module(f"{__package__}.checks.{module}"), function)))
        except (ModuleNotFoundError, AttributeError):
            self.problems.append((line, f"there is no check `{name}`"))

    def _add_block(self, block: Block, mark: str, last_run: Block | None) -> Block | None:
        """Returns the block if it runs, since the next one may show its output."""
        line = block.line - 1
        verb, _, name = mark.partition(" ")
        if not block.language and verb != "form":
            self.problems.append((line, "the block names no language"))
        elif block.language in ("bash", "shell", "console", "psql", "py"):
            self.problems.append((line, f"the language of an example is one of {', '.join(RUNNABLE)}"))
        elif verb == "file":
            self.steps.append(File(line, name, block.code))
        elif verb == "by":
            self._require_tests(line, name)
            self.blocks_marked += 1
        elif verb == "form":
            self.blocks_marked += 1
        elif mark:
            self.problems.append((line, f"there is no mark `test: {mark}`"))
        elif block.language in RUNNABLE:
            self.steps.append(block)
            self.blocks_run += 1
            return block
        elif block.language == "text" and last_run:
            last_run.output = block
        return None

    def _add_table(self, first_line: int, rows: list[str]) -> None:
        for line, row in enumerate(rows[2:], first_line + 2):
            self._add_row(line, row, cells(rows[0].lower()))

    def _add_row(self, line: int, row: str, headings: list[str]) -> None:
        states = [cell.strip("`") for cell in cells(row) if re.fullmatch(STATE, cell.strip("`"))]
        hidden = marks(row, "refused")
        tests = marks(row, "tested by")
        shown = dict(zip(headings, cells(row), strict=False)).get("example", "")
        examples = hidden or [found["span"] for found in re.finditer(SPAN, shown)]
        for names in tests:
            self._require_tests(line, names)
        for name in marks(row, "check"):
            self._add_check(line, name)
        if not states:
            if hidden:
                self.problems.append((line, "the row has no cell that is only an SQLSTATE"))
        elif tests and not examples:
            self.rows_marked += 1
        elif examples:
            self.steps += [Refusal(line, sql.replace("\\|", "|"), states[0]) for sql in examples]
            self.rows_run += 1
        else:
            self.problems.append((line, f"the row of {states[0]} has no example, and no mark `refused` or `tested by`"))

    def _require_tests(self, line: int, names: str) -> None:
        self.problems += [(line, f"there is no tool or test `{name.strip()}`") for name in names.split(",") if not is_test(name)]


def is_row(line: str) -> bool:
    return line.lstrip().startswith("|")


def cells(row: str) -> list[str]:
    return [cell.strip() for cell in re.split(r"(?<!\\)\|", re.sub(COMMENT, "", row))]


def marks(row: str, kind: str) -> list[str]:
    found = (comment.partition(":") for comment in re.findall(COMMENT, row))
    return [value.strip() for name, _, value in found if name == kind]
