"""PostgreSQL's regression files: which ones run, where they come from, and what each needs beforehand."""

import re
import shutil
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path

from .script import Script, Statement
from .servers import ROOT, run

NAMES = """
    aggregates alter_table arrays boolean case constraints copy2 create_index create_view date delete domain enum
    float4 float8 foreign_key generated groupingsets horology identity insert insert_conflict int2 int4 int8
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
    """Unpacks the files from Debian's source package. The system's apt configuration stays as it is."""
    if (CACHE / "specs").exists():
        return CACHE
    CACHE.parent.mkdir(exist_ok=True)
    run(ROOT / "tools/install-dependencies", "bzip2")
    with tempfile.TemporaryDirectory(dir=CACHE.parent) as name:
        home = Path(name)
        for directory in ("sources", "lists/partial", "cache", "regress"):
            (home / directory).mkdir(parents=True)
        for path in [*Path("/etc/apt").glob("sources.list"), *Path("/etc/apt/sources.list.d").glob("*")]:
            entries = re.sub(r"(?m)^deb-src\s.*", "", path.read_text())
            if "bookworm" in entries and "debian" in entries:
                entries = re.sub(r"(?m)^deb\s", "deb-src ", re.sub(r"(?m)^Types:.*", "Types: deb-src", entries))
                (home / "sources" / path.name).write_text(entries)
        places = {"Etc::SourceList": "/dev/null", "Etc::SourceParts": home / "sources"}
        places |= {"State::Lists": home / "lists", "Cache": home / "cache"}
        options = [f"-oDir::{key}={value}" for key, value in places.items()]
        run("apt-get", *options, "update")
        listed = run("apt-cache", *options, "showsrc", "--only-source", "postgresql-15")
        # A mirror may list a version whose files it lacks.
        for version in re.findall(r"(?m)^Version: (\S+)", listed):
            command = ["apt-get", *options, "source", "--download-only", f"postgresql-15={version}"]
            if subprocess.run(command, cwd=home, capture_output=True, check=False).returncode == 0:
                break
        else:
            sys.exit("error: apt cannot download the source of postgresql-15\nhint: name the files with --source")
        members = ["*/src/test/regress/sql", "*/src/test/regress/data", "*/src/test/isolation/specs"]
        archive = next(home.glob("*.orig.tar.*"))
        run("tar", "-xf", archive, "-C", home / "regress", "--strip-components=4", "--wildcards", *members)
        shutil.rmtree(CACHE, ignore_errors=True)
        shutil.move(home / "regress", CACHE)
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
