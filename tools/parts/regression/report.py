"""Findings and counts as text."""

from collections import Counter

from .client import Answer, Row
from .lockstep import Outcome
from .verdict import Verdict

ROWS_SHOWN = 8


def row_text(row: Row) -> str:
    return " | ".join("NULL" if value is None else value for value in row)[:400]


def answer_text(server: str, answer: Answer, other: Answer) -> str:
    if answer.state:
        return f"  {server}: {answer.state} {answer.message[:300]}"
    head = f"  {server}: {', '.join(answer.tags)}"
    if not other.state and (answer.names, answer.types) != (other.names, other.types):
        head += f"; columns {list(zip(answer.names, answer.types, strict=True))}"
    rows = answer.rows
    if Counter(rows) != Counter(other.rows) and not other.state:
        rows = list((Counter(rows) - Counter(other.rows)).elements())
        head += f"; {len(rows)} rows that the other lacks"
    elif rows == other.rows:
        rows = []
    return "\n".join([head, *(f"      {row_text(row)}" for row in rows[:ROWS_SHOWN])])


def finding(name: str, outcome: Outcome) -> str:
    statement, ours, theirs = outcome.statement, outcome.ours, outcome.theirs
    lines = [f"-- {name}.sql:{statement.line} {statement.digest} {outcome.reason}".rstrip(), f"{statement.sql};"]
    if outcome.verdict == Verdict.REFUSED:
        lines.append(answer_text("Apus", ours, theirs))
    elif ours != theirs:
        lines += [answer_text("PostgreSQL", theirs, ours), answer_text("Apus", ours, theirs)]
    return "\n".join(lines) + "\n"


def findings(name: str, outcomes: list[Outcome]) -> str:
    """All differences of one file, grouped by verdict. Plans are left out."""
    parts = []
    for verdict in Verdict:
        found = [each for each in outcomes if each.verdict == verdict and each.reason != "a plan"]
        if found and verdict not in (Verdict.EQUAL, Verdict.MOOT):
            parts.append(f"==== {verdict.heading} ({len(found)}): {verdict.meaning}\n")
            parts += [finding(name, each) for each in found]
    return "\n".join(parts)


def headings() -> str:
    return f"{'':<19}{'all':>6}" + "".join(f"{verdict.heading:>9}" for verdict in Verdict)


def counts(name: str, verdicts: Counter[Verdict]) -> str:
    return f"{name:<19}{verdicts.total():>6}" + "".join(f"{verdicts[verdict] or '.':>9}" for verdict in Verdict)
