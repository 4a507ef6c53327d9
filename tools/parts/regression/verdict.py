"""Judges the two answers to one statement, given that both servers were in the same state."""

import re
from collections import Counter
from enum import Enum

from .client import Answer, Row
from .script import Statement


class Verdict(Enum):
    """In the order of the report. The value is the heading of a column, and what it counts."""

    SILENT = "silent", "other rows, or other data left in a table, without an error"
    LOST = "lost", "Apus crashed, closed the connection, or did not answer in time"
    INTERNAL = "XX000", "Apus reports an internal error"
    ACCEPTED = "accepted", "Apus accepts what PostgreSQL refuses"
    BLAMED = "blamed", "Apus answers valid SQL with an error other than 0A000"
    OTHER_CODE = "code", "both refuse, with different SQLSTATEs"
    OTHER_COLUMNS = "columns", "the same rows, under other column names or types"
    CATALOG = "catalog", "other rows from a system relation, or another text of a definition"
    MEANT = "meant", "a silent difference that tools/parts/regression/meant explains"
    UNDECIDED = "open", "a difference that SQL leaves open, or that follows from an earlier one"
    REFUSED = "0A000", "Apus refuses with 0A000"
    MOOT = "moot", "both refuse, because an object is missing that Apus refused to create"
    EQUAL = "equal", "the same rows and data, or the same SQLSTATE"

    def __init__(self, heading: str, meaning: str) -> None:
        self.heading, self.meaning = heading, meaning


# Clocks, random values, and facts about one server's storage.
UNSTEADY = re.compile(
    r"""\b(now|random|gen_random_uuid|timeofday|(clock|statement|transaction)_timestamp|version|txid_\w+
          |pg_backend_pid|pg_\w+_size|pg_relation_filenode)\ ?\(
      | \b(current_time|current_timestamp|localtime|localtimestamp|ctid|xmin|xmax|cmin|cmax|relfilenode)\b
      | 'now' | \btableoid\b(?!::regclass)""",
    re.VERBOSE,
)
CATALOG = re.compile(r"\b(information_schema\.|pg_(?!typeof|catalog|temp|sleep|input)\w+)")


def of_errors(ours: Answer, theirs: Answer) -> Verdict:
    if ours.timed_out:
        return Verdict.LOST
    if ours.state == theirs.state:
        return Verdict.EQUAL
    if ours.state is None:
        return Verdict.ACCEPTED
    if ours.state == "0A000":
        return Verdict.REFUSED
    if ours.state == "XX000":
        return Verdict.INTERNAL
    return Verdict.BLAMED if theirs.state is None else Verdict.OTHER_CODE


def of_rows(statement: Statement, ours: Answer, theirs: Answer) -> tuple[Verdict, str]:
    """The verdict on two answers without an error, and its reason."""
    if statement.plain.startswith("explain"):
        return Verdict.UNDECIDED, "a plan"
    if Counter(ours.rows) == Counter(theirs.rows) and ours.tags == theirs.tags:
        if sort_keys(statement, theirs.names, ours.rows) != sort_keys(statement, theirs.names, theirs.rows):
            return Verdict.SILENT, "another order"
        if (ours.names, ours.types) != (theirs.names, theirs.types):
            return Verdict.OTHER_COLUMNS, ""
        return Verdict.EQUAL, ""
    if UNSTEADY.search(statement.plain):
        return Verdict.UNDECIDED, "a clock, a random value or a physical address"
    if CATALOG.search(statement.plain):
        return Verdict.CATALOG, ""
    if len(ours.rows) == len(theirs.rows) and ours.tags == theirs.tags and "order by" not in statement.plain:
        if statement.words & {"limit", "offset"}:
            return Verdict.UNDECIDED, "LIMIT without ORDER BY"
        if "_agg(" in statement.plain and scrambled(ours.rows) == scrambled(theirs.rows):
            return Verdict.UNDECIDED, "an aggregate without ORDER BY"
    return Verdict.SILENT, "other rows" if ours.rows != theirs.rows else "another command tag"


def sort_keys(statement: Statement, names: list[str], rows: list[Row]) -> list[Row]:
    """The rows cut down to the leading ORDER BY items that are output columns: rows that tie may come in any order."""
    found = re.search(r"\border by (.*?)(?: limit | offset | fetch | for |$)", statement.outline)
    columns = []
    for item in found[1].split(",") if found and ";" not in statement.outline else []:
        key = re.sub(r" (asc|desc|using \S+|nulls \w+)", "", item).strip()
        if key.isdigit():
            columns.append(int(key) - 1)
        elif names.count(key) == 1:
            columns.append(names.index(key))
        else:
            break
    return [tuple(without_scale(row[column]) for column in columns) for row in rows]


def without_scale(value: str | None) -> str | None:
    """1.0 and 1.00 tie."""
    return value.rstrip("0").rstrip(".") if value and re.fullmatch(r"-?\d+\.\d+", value) else value


def scrambled(rows: list[Row]) -> Counter[Row]:
    return Counter(tuple(value and "".join(sorted(value)) for value in row) for row in rows)
