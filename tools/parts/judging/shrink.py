"""Reduces a difference: its statements and rows first, which needs no new definitions, then the schema."""

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from parts.regression.client import Lost

from .bench import Failed
from .model import Case, Schema
from .text import simplest, simplifications, words
from .verdict import Judge, Judgment, Verdict


@dataclass(frozen=True)
class Finding:
    schema: Schema
    case: Case
    judgment: Judgment


Candidates = Iterator[tuple[Schema, Case]]


def fewer_steps(schema: Schema, case: Case) -> Candidates:
    for number, step in reversed(list(enumerate(case.steps))):
        # Two sessions need their blocks, in which a wait can be seen.
        if not (case.isolation and step.is_control):
            yield schema, replace(case, steps=case.steps[:number] + case.steps[number + 1 :])
    if not case.isolation and 0 < case.size < len(case.steps):
        yield schema, replace(case, steps=tuple(step for step in case.steps if not step.is_control))


def simpler_steps(schema: Schema, case: Case) -> Candidates:
    for number, step in enumerate(case.steps):
        simpler = [replace(step, text=text) for text in simplifications(step.text)]
        simpler += [replace(step, copy_data=data) for data in simplifications(step.copy_data)]
        for each in simpler:
            yield schema, replace(case, steps=(*case.steps[:number], each, *case.steps[number + 1 :]))


def used(case: Case) -> set[str]:
    return {word for step in case.steps for word in words(step.text)}


def without_unused(schema: Schema, case: Case) -> Schema:
    """Drops what acts only where a statement or another part names it."""
    passive = ("CREATE FUNCTION", "CREATE VIEW", "CREATE SEQUENCE", "CREATE TABLE log", "CREATE TABLE counter")
    while True:
        named = used(case).union(*(words(part.text) - {part.name} for part in schema.parts if not part.text.startswith("GRANT")))
        unused = {part.name for part in schema.parts if part.text.startswith(passive)} - named
        if not unused:
            return schema
        schema = schema.without(unused)


def fewer_parts(schema: Schema, case: Case) -> Candidates:
    needed = used(case)
    names = [name for name in dict.fromkeys(part.name for part in schema.parts) if name not in needed]
    tables = [name for name in names if name in schema.rows and not any(word.startswith(name) for word in needed)]
    others = [name for name in reversed(names) if name not in schema.rows and not name.endswith("_f")]
    groups = [tables, others] * (len(tables) > 1) + [[name] for name in tables + others]
    for group in groups:
        yield without_unused(schema.without(set(group)), case), case


def simpler_parts(schema: Schema, case: Case) -> Candidates:
    for kind in ("CREATE TABLE", "CREATE VIEW", "ALTER TABLE"):
        parts = tuple(replace(part, text=simplest(part.text)) if part.text.startswith(kind) else part for part in schema.parts)
        if parts != schema.parts:
            yield without_unused(replace(schema, parts=parts), case), case
    for number, part in enumerate(schema.parts):
        for text in simplifications(part.text):
            parts = (*schema.parts[:number], replace(part, text=text), *schema.parts[number + 1 :])
            yield without_unused(replace(schema, parts=parts), case), case


def fewer_rows(schema: Schema, case: Case) -> Candidates:
    for table, rows in schema.rows.items():
        if len(rows) > 1:
            yield replace(schema, rows=schema.rows | {table: ()}), case
        for number in range(len(rows)):
            yield replace(schema, rows=schema.rows | {table: rows[:number] + rows[number + 1 :]}), case


def shrink(judge: Judge, finding: Finding, seconds: float) -> Finding:
    """Each attempt asks two of PostgreSQL's layouts. The result is the smallest one that holds in all of them."""
    deadline, original = time.monotonic() + seconds, finding
    quick, reductions = replace(judge, layout_count=2), list[Finding]()

    def attempt(schema: Schema, case: Case, judge: Judge = quick) -> bool:
        nonlocal finding
        if not case.size or not schema.is_sound():
            return False
        try:
            theirs = judge.reference(schema, case)
            if any(
                (each.answer.state or "").startswith(("42", "3B")) and each.answer.state != "42501" for each in theirs.results
            ):
                return False
            judgment = judge.judge(schema, case, theirs)
        except Failed:
            return False
        except Lost:
            judge.subject.recover()
            return False
        if judgment.verdict != Verdict.DIFFERS or judgment.kind != finding.judgment.kind:
            return False
        finding = Finding(schema, case, judgment)
        reductions.append(finding)
        return True

    def reduce(candidates: Callable[[Schema, Case], Candidates]) -> None:
        """After a success, goes on at the same place in the new list of candidates."""
        position = 0
        while time.monotonic() < deadline and position < len(remaining := list(candidates(finding.schema, finding.case))):
            position += not attempt(*remaining[position])

    for candidates in (fewer_steps, simpler_steps, fewer_steps, fewer_rows):
        reduce(candidates)
    attempt(without_unused(finding.schema, finding.case), finding.case)
    for candidates in (fewer_parts, simpler_parts, fewer_parts, fewer_rows, simpler_steps, fewer_steps):
        reduce(candidates)
    return finding if any(attempt(each.schema, each.case, judge) for each in reductions[::-1]) else original
