"""Makes the page Refusals.md from the cases of refusals.toml."""

import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

CASES = Path(__file__).with_name("refusals.toml")
PAGE_NAME = "Refusals.md"
INTRODUCTION = """<!-- cluster: --topology cluster/topologies/eu-and-us.yaml -->
# Refusals

Use this page to look up a statement that Apus refuses, and what to do instead. In each example, the last statement fails.
[What is missing](../../SQL/Sessions/Sessions.docc/Missing.md) lists the types, functions and system relations that Apus lacks,
and [Limits](Limits.md) has the sizes.

`tools/manual --write-refusals` generates this page from the tests in `tools/parts/examples/refusals.toml`.
"""


@dataclass
class Case:
    subject: str
    state: str
    examples: list[str] = field(default_factory=list)  # the last statement of each has to fail
    advice: str = ""
    tested_by: str = ""  # Swift tests, for an error that one session cannot provoke

    def row(self) -> str:
        examples = ", ".join(f"`{sql}`" for sql in self.examples)
        marks = [f"<!-- tested by: {self.tested_by} -->"] if self.tested_by else []
        cells = [self.subject, self.state, self.advice, " ".join([examples, *marks]).strip()]
        return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |\n"


@dataclass
class Topic:
    """Each topic has a database of its own. Roles and tablespaces stay for the later topics."""

    title: str
    cases: list[Case]
    note: str = ""
    setup: str = ""  # SQL that the reader need not see
    objects: str = ""  # SQL that creates what the examples use

    def section(self) -> str:
        database = re.sub(r"\W+", "_", self.title.lower())
        setup = f"CREATE DATABASE topic_{database};\n\\connect topic_{database}\n{self.setup}".strip()
        parts = [f"## {self.title}\n", f"<!-- setup: {setup} -->\n"]
        if self.note:
            parts.append(f"{self.note}\n")
        if self.objects:
            parts.append(f"```sql\n{self.objects}```\n")
        heading = "| what is refused | SQLSTATE | what to do | example |\n|---|---|---|---|\n"
        return "\n".join([*parts, heading + "".join(case.row() for case in self.cases)])


def page_text() -> str:
    topics = tomllib.loads(CASES.read_text())["topics"]
    sections = (Topic(**{**topic, "cases": [Case(**case) for case in topic["cases"]]}).section() for topic in topics)
    return "\n".join([INTRODUCTION, *sections])
