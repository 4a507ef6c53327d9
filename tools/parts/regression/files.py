"""PostgreSQL's regression files: which ones run, where they come from, and what each needs beforehand."""

import re
from functools import cache
from pathlib import Path

from .debian import unpack_source
from .script import Script, Statement
from .servers import ROOT

NAMES = """
    aggregates alter_table arrays boolean case constraints copy2 create_index create_view date delete domain enum
    float4 float8 foreign_key generated groupingsets horology identity inherit insert insert_conflict int2 int4 int8
    interval join json jsonb jsonb_jsonpath limit matview merge numeric partition_join partition_prune plpgsql
    portals prepare privileges rangetypes regex returning rowsecurity rowtypes select select_distinct
    select_distinct_on select_having select_implicit select_into sequence strings subselect text time timestamp
    timestamptz timetz transactions triggers truncate tsearch union update window with
""".split()
# Files that use the objects of other files than test_setup.
PREREQUISITES = {
    "aggregates": ["create_aggregate"],
    "horology": ["date", "time", "timetz", "timestamp", "timestamptz", "interval"],
    "join": ["create_misc"],
    "with": ["create_misc"],
}
CACHE = ROOT / ".build/regress"


def download() -> Path:
    if not (CACHE / "specs").exists():
        members = ["*/src/test/regress/sql", "*/src/test/regress/data", "*/src/test/isolation/specs"]
        unpack_source("postgresql-15", members, 4, CACHE)
    return CACHE


@cache
def statements(directory: Path, name: str) -> list[Statement]:
    return list(Script(directory, name))


def setup(directory: Path, name: str) -> list[Statement]:
    """The statements of earlier files that make and fill the objects which this file names."""
    earlier = list(statements(directory, "test_setup"))
    if name != "create_index":
        # Without these indexes many joins take minutes.
        shared = re.compile(r"create index (onek|tenk)\w+ on \w+ using btree")
        earlier += [each for each in statements(directory, "create_index") if shared.match(each.plain)]
    for other in PREREQUISITES.get(name, []):
        earlier += statements(directory, other)
    wanted = {word for each in statements(directory, name) for word in each.words}
    needed = []
    for each in reversed(earlier):
        if each.subject in wanted:
            wanted |= each.words
            needed.append(each)
    return needed[::-1]
