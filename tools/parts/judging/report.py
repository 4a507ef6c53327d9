"""A finding as a script for psql, with both outcomes as comments."""

from collections import Counter

from parts.regression.client import Row
from parts.regression.schedule import Result

from .bench import NAMESPACE, SETTINGS, Layout, inserts, restart_sequence, stored_tables
from .definitions import placements
from .model import ROLE
from .shrink import Finding
from .text import Sharding, render
from .verdict import Aspect


def rows_text(rows: list[Row]) -> str:
    return "; ".join(" ".join("NULL" if value is None else value for value in row) for row in rows) or "none"


def result_text(result: Result, with_calls: bool) -> str:
    answer = result.answer
    parts = ["waits"] if result.waited else []
    parts.append(f"{answer.state} {answer.message}" if answer.state else ", ".join(answer.tags))
    if answer.rows and not answer.state:
        parts.append(f"rows: {rows_text(answer.rows)}")
    if with_calls:
        parts.append(f"calls: {'; '.join(answer.notices) or 'none'}")
    return " | ".join(parts)


def preparation(finding: Finding, sharding: Sharding) -> list[str]:
    schema = finding.schema
    lines = [
        "DROP SCHEMA IF EXISTS judge CASCADE",
        f"DO $$ BEGIN CREATE ROLE {ROLE}; EXCEPTION WHEN duplicate_object THEN END $$",
    ]
    lines += [NAMESPACE, SETTINGS, *(render(part.text, sharding) for part in schema.parts)]
    lines += placements(schema) if sharding == Sharding.REGIONAL else []
    if rows := inserts(schema, stored_tables(schema), Layout()):
        lines += ["SET session_replication_role = replica", *rows, "RESET session_replication_role"]
    return lines


def script(finding: Finding, prelude: list[str], sharding: Sharding) -> str:
    schema, case, judgment = finding.schema, finding.case, finding.judgment
    lines = [f"{line};" for line in prelude + preparation(finding, sharding)]
    if case.isolation:
        lines.append(f"-- Run the steps that are marked B in a second psql, after: {SETTINGS};")
    has_gap = schema.has("seq") and not case.isolation
    for number, step in enumerate(case.steps):
        if has_gap and not step.is_control:
            lines.append(f"{restart_sequence(number)};")
            has_gap = False
        text = f"{render(step.text)};" + (f"\n{render(step.copy_data)}\\." if step.copy_data else "")
        lines.append(f"-- B: {text}" if step.session else text)
        if number < len(judgment.ours.results):
            ours, theirs = judgment.ours.results[number], judgment.theirs.results[number]
            has_gap = has_gap or (bool(theirs.answer.state) and schema.has("seq") and not case.isolation)
            with_calls = number == judgment.step and judgment.aspect in (Aspect.CALLS, Aspect.CALL_NAMES, Aspect.CALL_ORDER)
            mine, other = result_text(ours, with_calls), result_text(theirs, with_calls)
            if mine != other and (
                number == judgment.step or ours.answer.state != theirs.answer.state or ours.waited != theirs.waited
            ):
                lines += [f"--   PostgreSQL: {other}", f"--   Apus:       {mine}"]
            elif ours.waited or ours.answer.state:
                lines.append(f"--   both: {other}")
    only_ours, only_theirs = judgment.ours.tables - judgment.theirs.tables, judgment.theirs.tables - judgment.ours.tables
    for table in sorted({row[0] or "" for row in only_ours + only_theirs}):
        lines.append("SHOW judge.n;" if table == "setting" else f"RESET ROLE; TABLE {table};")
        lines += [f"--   only PostgreSQL: {rows_of(table, only_theirs)}", f"--   only Apus:       {rows_of(table, only_ours)}"]
    if judgment.aspect in (Aspect.STREAM, Aspect.STREAM_ORDER):
        for name, seen in (("PostgreSQL", judgment.theirs), ("Apus", judgment.ours)):
            lines.append(f"-- The stream of {name}:")
            lines += [f"--   {line}" for transaction in seen.changes for changes in transaction for line in (*changes, "")]
    return "\n".join(lines)


def rows_of(table: str, rows: Counter[Row]) -> str:
    return rows_text([row[1:] for row in sorted(rows.elements(), key=str) if row[0] == table])
