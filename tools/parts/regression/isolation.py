"""Runs the permutations of an isolation spec on both servers, and compares who fails, the rows, and what is stored."""

import os
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field, replace

from .client import Answer, Lost, Session
from .report import answer_text
from .schedule import Result, Schedule
from .servers import Server, administer
from .specs import Spec, statements

TABLES = """SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind = 'r' AND n.nspname !~ '^(pg_|sys$|information_schema$)'"""
# Without an answer for this long, a step counts as waiting on Apus: by whether it waits on PostgreSQL.
ASSUMED_WAIT_SECONDS = {True: 1.0, False: 5.0}
KINDS = {
    "lost": "Apus crashed, or a step did not end",
    "setup": "Apus fails the spec's setup with another error than 0A000",
    "fails": "a step fails on one server only, or with another SQLSTATE",
    "rows": "a step gives other rows or another command tag",
    "stored": "the steps agree, and a table is left with other rows",
    "0A000": "Apus refuses the setup or a step",
    "meant": "a difference that tools/parts/regression/meant-isolation explains",
    "later": "the same sessions fail and the same rows are stored, though at another step or with another SQLSTATE",
    "waits": "the same outcome, though other steps wait",
    "equal": "the same outcome and waits",
}
FAULTS = ("lost", "setup", "fails", "rows", "stored")


@dataclass
class Run:
    failed_setup: Answer | None = None
    results: list[Result] = field(default_factory=list)
    tables: dict[str, Answer] = field(default_factory=dict)
    is_clean: bool = False  # whether the next permutation can use the database


@dataclass(frozen=True)
class Comparison:
    kind: str
    place: str = ""  # the step or table at which the servers first differ
    text: str = ""


class Stage:
    """The sessions of one spec on one server."""

    def __init__(self, spec: Spec, control: Session, sessions: list[Session]) -> None:
        self._spec, self._control, self._sessions = spec, control, sessions

    def accepts(self, sql: str) -> bool:
        return not self._control.run(sql).state

    def run(self, permutation: list[str], assumed_waits: Mapping[int, float]) -> Run:
        spec, control = self._spec, self._control
        pairs = list(zip(self._sessions, spec.sessions, strict=True))
        for session, script in [(control, spec.setup), *((session, each.setup) for session, each in pairs)]:
            for sql in script:
                if (answer := session.run(sql)).state:
                    return Run(failed_setup=answer)
        steps = [(self._sessions[spec.steps[name][0]], spec.steps[name][1]) for name in permutation]
        run = Run(results=Schedule(control, steps, assumed_waits).run())
        for session, each in pairs:
            for sql in each.teardown:
                session.run(sql)
            if session.status != "I":
                session.run("ROLLBACK")
        run.tables = {name: control.run(f"TABLE {name}") for (name,) in control.run(TABLES).rows if name}
        run.is_clean = not any([control.run(sql).state for sql in spec.teardown])
        return run


@contextmanager
def stage(spec: Spec, server: Server, home: str, timeout: float) -> Iterator[Stage]:
    database = f"isolation_{os.getpid()}"
    with ExitStack() as stack:
        administer(server, home, f"DROP DATABASE IF EXISTS {database} (FORCE)")
        administer(server, home, f"CREATE DATABASE {database}")
        control, *sessions = (stack.enter_context(closing(Session(server.port, database, timeout))) for _ in [0, *spec.sessions])
        for session, each in zip(sessions, spec.sessions, strict=True):
            session.run(f"SET application_name = 'isolation/{spec.name}/{each.name}'")
        yield Stage(spec, control, sessions)
    administer(server, home, f"DROP DATABASE {database} (FORCE)")


def accepted(spec: Spec, apus: Server, timeout: float) -> Spec:
    """The spec without the statements of its setup and teardown that fail on Apus."""
    with stage(spec, apus, "apus", timeout) as trial:
        setup, teardown = ([sql for sql in statements(script) if trial.accepts(sql)] for script in (spec.setup, spec.teardown))
    return replace(spec, setup=setup, teardown=teardown)


def both_answers(ours: Answer, theirs: Answer) -> str:
    return f"{answer_text('PostgreSQL', theirs, ours)}\n{answer_text('Apus', ours, theirs)}"


def losers(spec: Spec, permutation: list[str], run: Run) -> set[int]:
    """The sessions of which a step has failed."""
    return {spec.steps[name][0] for name, result in zip(permutation, run.results, strict=True) if result.answer.state}


def compare(spec: Spec, permutation: list[str], ours: Run, theirs: Run) -> Comparison:
    if ours.failed_setup or theirs.failed_setup:
        mine, other = ours.failed_setup or Answer(), theirs.failed_setup or Answer()
        return Comparison("0A000" if mine.state == "0A000" else "setup", "setup", both_answers(mine, other))
    steps = list(zip(permutation, ours.results, theirs.results, strict=True))
    waits = "".join(
        f"\n  {name} waits only in {'Apus' if a.waited else 'PostgreSQL'}" for name, a, b in steps if a.waited != b.waited
    )
    differences = []
    for name, mine, other in ((name, a.answer, b.answer) for name, a, b in steps):
        if mine.timed_out and not other.timed_out:
            kind = "lost"
        elif mine.state != other.state:
            kind = "0A000" if mine.state == "0A000" else "fails"
        elif not mine.state and (mine.tags, Counter(mine.rows)) != (other.tags, Counter(other.rows)):
            kind = "rows"
        else:
            continue
        differences.append(
            Comparison(kind, name, f"  {' '.join(spec.steps[name][1].split())}\n{both_answers(mine, other)}{waits}")
        )
    first = next((each for each in differences if each.kind == "lost"), differences[0]) if differences else None
    if first and (first.kind != "fails" or losers(spec, permutation, ours) != losers(spec, permutation, theirs)):
        return first
    for name in sorted(ours.tables.keys() | theirs.tables.keys()):
        mine, other = (run.tables.get(name, Answer(state="42P01")) for run in (ours, theirs))
        if (mine.state, Counter(mine.rows)) != (other.state, Counter(other.rows)):
            return first or Comparison("stored", name, both_answers(mine, other) + waits)
    if first:
        return replace(first, kind="later")
    return Comparison("waits", "", waits.lstrip("\n")) if waits else Comparison("equal")


def lacks_object(run: Run) -> bool:
    return any(each.answer.state in ("42P01", "42883", "42704") for each in run.results)


def run_spec(
    spec: Spec, limit: int | None, apus: Server, postgresql: Server, timeout: float
) -> list[tuple[list[str], Comparison]]:
    """With a limit, the permutations are spread evenly. A crash or a hang ends the spec.

    If Apus refuses a part of the setup, both servers go on without that part.
    """
    count = min(limit or len(spec.permutations), len(spec.permutations))
    remaining = [spec.permutations[number * len(spec.permutations) // count] for number in range(count)]
    found: list[tuple[list[str], Comparison]] = []
    is_reduced = False
    try:
        while remaining:
            with stage(spec, apus, "apus", timeout) as ours, stage(spec, postgresql, "postgres", timeout) as theirs:
                is_clean = True
                while remaining and is_clean:
                    expected = theirs.run(remaining[0], {})
                    waits = {number: ASSUMED_WAIT_SECONDS[each.waited] for number, each in enumerate(expected.results)}
                    run = ours.run(remaining[0], waits)
                    comparison = compare(spec, remaining[0], run, expected)
                    if (comparison.kind, comparison.place) == ("0A000", "setup") and not is_reduced:
                        found.append(([], comparison))
                        break
                    if is_reduced and comparison.kind == "equal" and lacks_object(expected):
                        comparison = Comparison("0A000", "", "  needs a part of the setup that Apus refuses")
                    found.append((remaining.pop(0), comparison))
                    is_clean = run.is_clean and expected.is_clean
                    if comparison.kind == "lost" or comparison.place == "setup":
                        remaining.clear()
            if remaining and not found[-1][0]:
                spec, is_reduced = accepted(spec, apus, timeout), True
    except Lost as error:
        log = apus.restart() if apus.restart else ""
        found.append((remaining[0] if remaining else [], Comparison("lost", "", f"  {error}\n{log}")))
    return found
