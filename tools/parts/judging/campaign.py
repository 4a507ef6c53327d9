"""Judges the cases of seeds, and keeps the tally."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass, field

from parts.regression.client import Lost

from . import cases
from .bench import Failed, Observation
from .definitions import Definitions
from .dice import Dice
from .model import Case, Part, Schema
from .shrink import Finding
from .text import render
from .triggers import with_empty_triggers
from .verdict import Judge, Judgment, Verdict
from .ways import Way

STATEMENTS_PER_SEED = 250


@dataclass(frozen=True)
class Place:
    """Where a finding comes from."""

    way: Way
    seed: int
    case: int


@dataclass
class Campaign:
    without: frozenset[str]
    statements: dict[Way, Counter[Verdict]] = field(default_factory=lambda: defaultdict(Counter))
    findings: dict[str, list[tuple[Place, Finding]]] = field(default_factory=lambda: defaultdict(list))
    apart: dict[Verdict, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    # PostgreSQL's outcomes for the cases of one seed, by the schema's definitions. Most ways have the same.
    _references: dict[tuple[tuple[Part, ...], int], Observation] = field(default_factory=dict)

    def cases(self, seed: int, statements: int) -> tuple[Schema, dict[int, Case]]:
        schema = Definitions(Dice.seeded(f"{seed}", self.without)).schema()
        found: dict[int, Case] = {}
        self._references.clear()
        while statements > 0:
            found[len(found)] = case = cases.case(Dice.seeded(f"{seed} {len(found)}", self.without), schema)
            statements -= case.size
        return schema, found

    def run(self, way: Way, judge: Judge, seed: int, schema: Schema, chosen: dict[int, Case]) -> None:
        if way.has_empty_triggers:
            schema = with_empty_triggers(schema, Dice.seeded(f"{seed} empty", self.without))
        judge.subject.forget()
        try:
            schema = self._accepted(judge, schema)
        except Failed as failure:
            judge.postgresql.define(schema)  # fails too, if the generator is wrong
            return self._record(
                Place(way, seed, 0), schema, Case(()), Judgment(Verdict.DIFFERS, f"a definition fails: {failure}")
            )
        for number, case in chosen.items():
            if (theirs := self._references.get((schema.parts, number))) is None:
                theirs = self._references[schema.parts, number] = judge.reference(schema, case)
            try:
                judgment = judge.judge(schema, case, theirs)
            except Lost as error:
                judgment = Judgment(Verdict.DIFFERS, f"lost: {error}: {judge.subject.recover()}")
            except Failed as failure:
                judgment = Judgment(Verdict.DIFFERS, f"a case cannot be prepared or read: {str(failure)[:200]}")
            self._record(Place(way, seed, number), schema, case, judgment)

    def _accepted(self, judge: Judge, schema: Schema) -> Schema:
        """The schema without the definitions that Apus refuses."""
        while True:
            try:
                judge.subject.define(schema)
                return schema
            except Failed as failure:
                if failure.answer.state != "0A000" or not failure.part:
                    raise
                self.apart[Verdict.REFUSED][f"{failure.answer.message} ({render(failure.part.text)[:14]}…)"] += 1
                schema = schema.without({failure.part.name})

    def _record(self, place: Place, schema: Schema, case: Case, judgment: Judgment) -> None:
        self.statements[place.way][judgment.verdict] += case.size
        if judgment.verdict == Verdict.DIFFERS:
            self.findings[judgment.kind].append((place, Finding(schema, case, judgment)))
        elif judgment.kind:
            self.apart[judgment.verdict][re.sub(r'"\w+"', '"…"', judgment.kind)] += 1
