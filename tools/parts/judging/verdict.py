"""Compares what a case did on Apus with what it does on PostgreSQL.

An outcome that equals PostgreSQL's needs no proof. Any other counts as a difference only if PostgreSQL gives one
outcome in all its layouts, so that neither the order of rows nor a plan decides it.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import Enum

from . import stream
from .bench import Bench, Layout, Observation
from .meant import RULES, Outcomes
from .model import Case, Schema

LAYOUTS = (
    Layout("ascending", "seqscan nestloop material"),
    Layout("descending", "seqscan hashjoin", rewrites=True),
    Layout("ascending", "indexscan mergejoin", rewrites=True),
    Layout("descending", "seqscan nestloop"),
    Layout("a", "indexscan nestloop", rewrites=True),
    Layout("b", "seqscan mergejoin", rewrites=True),
    Layout("c", "bitmapscan hashjoin"),
    Layout("d", "seqscan nestloop material", rewrites=True),
    Layout("e", "seqscan hashjoin", rewrites=True),
)
# Stands in for Apus in the self-check.
OTHER_LAYOUT = Layout("other", None, rewrites=True)
ROW_ERRORS = ("21", "23", "27", "42501", "44", "P0001")


class Aspect(Enum):
    ERROR = "error"
    TAG = "command tag"
    ROWS = "rows"
    CALLS = "calls"
    TABLES = "tables"
    STREAM = "stream"
    STREAM_ORDER = "order of a row's changes"
    ROW_ORDER = "order of rows"
    CALL_NAMES = "order of functions"
    CALL_ORDER = "order of calls"

    @property
    def is_order(self) -> bool:
        return self in (Aspect.STREAM_ORDER, Aspect.ROW_ORDER, Aspect.CALL_NAMES, Aspect.CALL_ORDER)


class Verdict(Enum):
    AGREES = "agree"
    DIFFERS = "differ"
    OPEN = "open"
    MEANT = "meant"
    REFUSED = "0A000"


Facts = dict[tuple[int, Aspect], object]


@dataclass(frozen=True)
class Judgment:
    verdict: Verdict
    kind: str = ""  # of the difference; the message of a refusal; the reason of a meant difference
    step: int = 0
    aspect: Aspect | None = None
    ours: Observation = field(default_factory=Observation)
    theirs: Observation = field(default_factory=Observation)


def facts(case: Case, seen: Observation, with_call_order: bool) -> Facts:
    """What counts, with the gravest first. The tables count as a step behind the last."""
    found: Facts = {}
    for number, result in enumerate(seen.results):
        answer = result.answer
        # PostgreSQL's manual leaves the order among the parts of WITH open, and so which of them first meets a bad row.
        # Its COPY stores rows in batches, whose size decides the order of checks, keys and WHEN conditions.
        is_unordered = case.steps[number].kind in ("with", "copy")
        is_bad_row = is_unordered and (answer.state or "").startswith(ROW_ERRORS)
        found[number, Aspect.ERROR] = "a bad row" if is_bad_row else answer.state
        if answer.state:
            continue
        found[number, Aspect.TAG] = answer.tags
        found[number, Aspect.ROWS] = Counter(answer.rows)
        # No layout can restore the order of the rows that one of two sessions has written.
        if not case.isolation or case.steps[number].kind in ("select", "lock"):
            found[number, Aspect.ROW_ORDER] = answer.rows
        # A statement that runs again after a wait may repeat its notices. A failed one may have run ahead.
        if not case.isolation and "caught" not in answer.notices:
            found[number, Aspect.CALLS] = Counter(answer.notices)
            # The order of a join's rows is open, and PostgreSQL has few plans for the outer join of MERGE.
            if with_call_order and not is_unordered and case.steps[number].kind != "merge":
                found[number, Aspect.CALL_NAMES] = [notice.split()[0] for notice in answer.notices]
                found[number, Aspect.CALL_ORDER] = answer.notices
    found[len(seen.results), Aspect.TABLES] = seen.tables
    found[len(seen.results), Aspect.STREAM] = stream.by_statement(seen.changes)
    found[len(seen.results), Aspect.STREAM_ORDER] = stream.by_row(seen.changes)
    return dict(sorted(found.items(), key=lambda item: (item[0][1].is_order, item[0][1] == Aspect.CALLS)))


def differing(one: Facts, other: Facts) -> list[tuple[int, Aspect]]:
    return [key for key in one if key in other and one[key] != other[key]]


def is_open(case: Case, theirs: Observation) -> bool:
    """Whether PostgreSQL's own outcome shows that another one is as right."""
    for step, result in zip(case.steps, theirs.results, strict=True):
        if result.answer.state in ("40P01", "XX000") or (
            step.needs_rows and any(tag.endswith(" 0") for tag in result.answer.tags)
        ):
            return True
    return False


def meant_reason(schema: Schema, case: Case, ours: Observation, theirs: Observation, step: int, aspect: Aspect) -> str | None:
    """What explains the step that differs, or one before it."""
    if aspect in (Aspect.STREAM, Aspect.STREAM_ORDER):
        return None
    for number in range(min(step + 1, len(case.steps))):
        is_order_of_calls = number == step and aspect in (Aspect.CALL_NAMES, Aspect.CALL_ORDER)
        outcomes = Outcomes(schema, case, ours, theirs, number, is_order_of_calls)
        if rule := next((rule for rule in RULES if rule(outcomes)), None):
            return rule.__doc__
    return None


def kind_of(case: Case, ours: Observation, theirs: Observation, step: int, aspect: Aspect) -> str:
    name = aspect.value
    if aspect == Aspect.ERROR:
        mine, other = ours.results[step].answer, theirs.results[step].answer
        name = "no answer" if mine.timed_out else f"{mine.state or 'success'} for {other.state or 'success'}"
    return f"{name}, with two sessions" if case.isolation else name


@dataclass(frozen=True)
class Judge:
    subject: Bench
    postgresql: Bench
    with_call_order: bool
    layout_count: int = len(LAYOUTS)

    def judge(self, schema: Schema, case: Case, theirs: Observation | None = None) -> Judgment:
        theirs = theirs or self.reference(schema, case)
        is_self_check = self.subject is self.postgresql
        ours = self.subject.run(schema, case, self._usable(OTHER_LAYOUT, case, theirs) if is_self_check else None)
        if ours.index_faults:
            return Judgment(Verdict.DIFFERS, f"a wrong index: {ours.index_faults[0]}", ours=ours, theirs=theirs)
        expected = facts(case, theirs, self.with_call_order)
        suspects = differing(expected, facts(case, ours, self.with_call_order))
        if not suspects:
            return Judgment(Verdict.AGREES)
        for number, (mine, other) in enumerate(zip(ours.results, theirs.results, strict=True)):
            if mine.answer.state == "0A000" != other.answer.state and not is_self_check:
                return Judgment(Verdict.REFUSED, mine.answer.message, number)
        if is_open(case, theirs):
            return Judgment(Verdict.OPEN)
        for other_facts in self._other_layouts(schema, case, theirs):
            unsteady = differing(expected, other_facts)
            suspects = [key for key in suspects if key not in unsteady]
            if any(not aspect.is_order for _, aspect in unsteady):
                return Judgment(Verdict.OPEN)
            if not suspects:
                return Judgment(Verdict.AGREES)
        step, aspect = suspects[0]
        if not is_self_check and (reason := meant_reason(schema, case, ours, theirs, step, aspect)):
            return Judgment(Verdict.MEANT, reason, step)
        return Judgment(Verdict.DIFFERS, kind_of(case, ours, theirs, step, aspect), step, aspect, ours, theirs)

    def reference(self, schema: Schema, case: Case) -> Observation:
        return self.postgresql.run(schema, case, LAYOUTS[0])

    def _other_layouts(self, schema: Schema, case: Case, theirs: Observation) -> Iterator[Facts]:
        for layout in LAYOUTS[1 : self.layout_count]:
            yield facts(case, self.postgresql.run(schema, case, self._usable(layout, case, theirs)), self.with_call_order)

    @staticmethod
    def _usable(layout: Layout, case: Case, theirs: Observation) -> Layout:
        """Rewriting a row discards its deferred checks, so a case in which one fails runs without."""
        steps = zip(case.steps, theirs.results, strict=True)
        fails_late = any(step.is_control and (result.answer.state or "").startswith("23") for step, result in steps)
        return replace(layout, rewrites=False) if fails_late else layout
