"""Two tables with values for which casts, divisions and aggregates fail, and statements whose conditions leave these values out.

A signal is bad unless its sort is 'heat'. A bad signal belongs to a probe that is not sound, or to none.
Such a probe has bad values, too.
"""

import random
from collections.abc import Sequence

from parts.regression.client import Session

from .generator import Statement
from .shop import ROLE, Shop, must

TABLES = {
    "probes": "id int PRIMARY KEY, site int NOT NULL, is_sound boolean, code text NOT NULL, scale int NOT NULL",
    # The column twin_id is probe_id without an index.
    "signals": "id int PRIMARY KEY, probe_id int, twin_id int, sort text, raw text NOT NULL, body jsonb NOT NULL,"
    " divisor int NOT NULL, corners int[], force float8 NOT NULL, tag text",
}
DEFINITIONS = (
    "CREATE INDEX ON signals (probe_id, divisor) INCLUDE (raw)",
    "CREATE VIEW strong AS SELECT * FROM signals WHERE (body ->> 'level')::int > 10",
    "CREATE VIEW recent WITH (security_barrier) AS SELECT * FROM signals WHERE id > 5",
    f"GRANT ALL ON probes, signals, strong, recent TO {ROLE}",
    "ANALYZE probes, signals",
)
# In these forms, # stands for the alias of a table.
SIGNAL_VALUES = ("#.raw::int", "(#.body ->> 'level')::int", "100 / #.divisor", "#.id % #.divisor", "ln(#.divisor)::int")
SIGNAL_GUARDS = (
    *["#.sort = 'heat'"] * 3,
    "#.sort IN ('heat', 'cold')",
    "#.sort LIKE 'h%'",
    "#.divisor <> 0",
    "#.raw ~ '^[0-9]+$'",
    "#.corners IS NOT NULL",
    "#.twin_id NOT IN (SELECT id FROM probes WHERE is_sound IS NOT TRUE)",
)
PROBE_VALUES = ("#.code::int", "100 / #.scale")
PROBE_GUARDS = ("#.is_sound", "#.is_sound", "#.scale > 0", "#.code <> 'none'")
AGGREGATES = ("cardinality(array_agg(#.corners))", "sign(sum(#.force))::int", "length(jsonb_object_agg(#.tag, 1)::text)")


def load(shop: Shop, session: Session, tablespaces: Sequence[str]) -> None:
    """With tablespaces, each table has two tablets."""
    chance = random.Random(f"{shop.seed} traps")
    probes: list[tuple[object, ...]] = []
    signals: list[tuple[object, ...]] = []
    for probe in range(1, shop.orders // 10 + 1):
        is_sound = probe % 7 != 3
        values = (True, chance.randint(1, 50), chance.randint(1, 5)) if is_sound else (chance.choice([False, None]), "none", 0)
        probes.append((probe, probe % 5, *values))
        for _ in range(chance.randint(0, 6) if probe % 9 else 0):
            level = chance.randint(1, 50)
            signals.append((probe, probe, "heat", level, f'{{"level": "{level}"}}', 1 + level % 9, "{1,2}", level, f"t{level}"))
        for owner in () if is_sound else (probe, probe, None):
            signals.append((owner, owner, chance.choice(["door", None]), "open", '{"level": "open"}', 0, None, 1e308, None))
    chance.shuffle(signals)
    numbered = [(number, *row) for number, row in enumerate(signals, 1)]
    for place, ((table, columns), rows) in enumerate(zip(TABLES.items(), (probes, numbered), strict=True)):
        split = f" TABLESPACE {tablespaces[-place]} SPLIT AT VALUES (({len(rows) // 2}))" if tablespaces else ""
        must(session, f"CREATE TABLE {table} ({columns}){split}")
        lines = ("\t".join("\\N" if value is None else str(value) for value in row) + "\n" for row in rows)
        must(session, f"COPY {table} FROM STDIN", "".join(lines).encode())
    for sql in DEFINITIONS:
        must(session, sql)


class TrapGenerator:
    """Makes one statement. It writes the conditions in any order, so PostgreSQL fails for some statements."""

    def __init__(self, shop: Shop, case: int) -> None:
        self.chance = random.Random(f"{shop.seed} {case}")
        self.shapes = {"trap"}
        self.parameter_count = 0

    def pick(self, *texts: str) -> str:
        return self.chance.choice(texts)

    def form(self, forms: Sequence[str], alias: str) -> str:
        return self.chance.choice(forms).replace("#", alias)

    def parameter(self) -> str:
        self.parameter_count += 1
        return f"${self.parameter_count}"

    def all_of(self, *conditions: str) -> str:
        present = [condition for condition in conditions if condition]
        return " AND ".join(self.chance.sample(present, len(present)))

    def sometimes(self, text: str, share: float = 0.4) -> str:
        return text if self.chance.random() < share else ""

    def test(self, value: str) -> str:
        return f"{value} {self.pick('>', '<', '<=', '<>', '=')} {self.parameter()}"

    def guarded(self, alias: str) -> str:
        """Conditions on a signal, of which one may fail and one leaves out the bad signals."""
        other = self.pick(f"{alias}.probe_id < 25", f"{alias}.probe_id IN (3, 4, 10)", f"{alias}.id % 3 > 0", f"{alias}.id > 9")
        return self.all_of(self.test(self.form(SIGNAL_VALUES, alias)), self.form(SIGNAL_GUARDS, alias), self.sometimes(other))

    def link(self, signal: str, probe: str) -> str:
        return f"{signal}.{self.pick('probe_id', 'twin_id', 'twin_id')} = {probe}.id"

    def signals(self) -> str:
        if self.chance.random() < 0.65:
            return "signals"
        self.shapes.add("derived")
        inner = f"SELECT * FROM signals i WHERE {self.test(self.form(SIGNAL_VALUES, 'i'))}"
        parts = f"({inner} AND id <= 90 UNION ALL SELECT * FROM signals WHERE id > 90)"
        return self.pick("strong", "recent", f"({inner})", parts, "(SELECT * FROM signals ORDER BY id OFFSET 1)")

    def signals_of_probe(self, must_test: bool = False) -> str:
        """The FROM and WHERE of a subquery that may fail, but not for the signals of a sound probe p."""
        value = self.form(SIGNAL_VALUES, "s")
        trap = self.pick(
            *[self.test(value)] * 3,
            f"{value} > p.site",
            f"s.divisor < {self.form(PROBE_VALUES, 'p')}",
            f"{value} = {self.form(PROBE_VALUES, 'p')}",
            f"s.id > (SELECT min(q.id) FROM probes q WHERE q.id = s.twin_id AND q.site < {value})",
            f"s.twin_id IN (SELECT q.id FROM probes q WHERE q.id = s.twin_id AND {self.test(self.form(PROBE_VALUES, 'q'))})",
            f"EXISTS (SELECT FROM generate_series(1, {value}) n WHERE n > 5)",
            f"0 < ANY (SELECT {self.form(PROBE_VALUES, 'q')} FROM probes q WHERE q.id = s.twin_id)",
        )
        trap = trap if must_test or self.chance.random() < 0.4 else ""
        return f"FROM signals s WHERE {self.all_of(self.link('s', 'p'), trap)}"

    def aggregate(self) -> str:
        return self.pick(*[self.form(AGGREGATES, "s")] * 2, f"sum({self.form(SIGNAL_VALUES, 's')})", "count(*)")

    def subquery(self) -> str:
        """A number for a sound probe p."""
        value = self.form(SIGNAL_VALUES, "s")
        match self.pick("aggregate", "aggregate", "aggregate", "first", "only", "array", "exists", "in"):
            case "aggregate":
                return f"(SELECT {self.aggregate()} {self.signals_of_probe()})"
            case "first":
                return f"(SELECT {value} {self.signals_of_probe()} ORDER BY s.id LIMIT 1)"
            case "only":
                return f"(SELECT {self.form(PROBE_VALUES, 'q')} FROM probes q WHERE q.id + 0 = p.id)"
            case "array":
                return f"cardinality(ARRAY(SELECT {value} {self.signals_of_probe()}))"
            case "exists":
                return f"(EXISTS (SELECT {self.signals_of_probe(must_test=True)}))::int"
        return f"(p.site IN (SELECT {self.pick(value, 's.divisor')} {self.signals_of_probe()}))::int"

    def over_probes(self) -> str:
        guard = self.form(PROBE_GUARDS, "p")
        match self.pick("output", "output", "branch", "condition", "in", "lateral", "lateral", "derived", "update"):
            case "output":
                return f"SELECT p.id, {self.subquery()} FROM probes p WHERE {guard}"
            case "branch":
                return f"SELECT p.id, CASE WHEN {guard} THEN {self.subquery()} END FROM probes p"
            case "condition":
                return f"SELECT p.id FROM probes p WHERE {self.all_of(self.test(self.subquery()), guard)}"
            case "in":
                rows = f"SELECT s.divisor {self.signals_of_probe(must_test=True)}"
                condition = f"p.site {self.pick('IN', 'IN', 'NOT IN')} ({rows})"
                return f"SELECT p.id FROM probes p WHERE {self.all_of(condition, guard)}"
            case "lateral":
                rows = f"SELECT {self.pick(self.aggregate(), self.form(SIGNAL_VALUES, 's'))} AS n {self.signals_of_probe()}"
                return f"SELECT p.id, l.n FROM probes p {self.pick('LEFT ', '')}JOIN LATERAL ({rows}) l ON true WHERE {guard}"
            case "derived":
                self.shapes.add("derived")
                rows = f"(SELECT p.*, {self.pick(self.subquery(), self.form(PROBE_VALUES, 'p'))} AS n FROM probes p) p"
                return self.pick(
                    f"SELECT p.id, p.n FROM {rows} WHERE {guard}",
                    f"SELECT p.id, CASE WHEN {guard} THEN p.n END FROM {rows}",
                    f"SELECT p.id, p.n FROM {rows} JOIN probes o ON o.id = p.id WHERE o.is_sound",
                    f"SELECT p.id, p.n FROM {rows} WHERE p.id IN (SELECT id FROM probes WHERE is_sound)",
                    f"SELECT p.id, p.n FROM probes o LEFT JOIN {rows} ON o.id = p.id WHERE o.is_sound",
                )
        self.shapes.add("write")
        return f"UPDATE probes p SET site = coalesce({self.subquery()}, 0) WHERE {guard} RETURNING id, site"

    def over_signals(self) -> str:
        value = self.form(SIGNAL_VALUES, "s")
        match self.pick("scan", "scan", "group", "join", "pair", "having", "write", "write"):
            case "scan":
                return f"SELECT s.id, {value} FROM {self.signals()} s WHERE {self.guarded('s')}"
            case "group":
                return f"SELECT s.probe_id, {self.aggregate()} FROM {self.signals()} s WHERE {self.guarded('s')} GROUP BY 1"
            case "join":
                on = self.all_of(self.link("s", "p"), self.guarded("s"))
                return f"SELECT p.id, {value} FROM probes p {self.pick('LEFT ', '')}JOIN {self.signals()} s ON {on}"
            case "pair":
                guard = self.pick("s.divisor > p.site", "(s.sort = 'heat') = p.is_sound AND p.is_sound", "s.tag > p.code")
                on = self.all_of(self.link("s", "p"), f"{value} > p.site", guard)
                return f"SELECT p.id, s.id FROM probes p {self.pick('LEFT ', 'FULL ', '')}JOIN signals s ON {on}"
            case "having":
                having = self.all_of(self.test("100 / min(s.divisor)"), self.pick("min(s.divisor) > 0", "min(s.sort) = 'heat'"))
                return f"SELECT s.probe_id FROM signals s GROUP BY 1 HAVING {having}"
        self.shapes.add("write")
        conditions = self.guarded("s")
        return self.pick(
            f"UPDATE signals s SET force = {value} WHERE {conditions} RETURNING id, force",
            f"DELETE FROM signals s WHERE {conditions} RETURNING id",
            f"DELETE FROM signals s USING probes p WHERE {self.all_of(self.link('s', 'p'), conditions)} RETURNING s.id",
            f"MERGE INTO signals s USING probes p ON {self.all_of(self.link('s', 'p'), conditions)} WHEN MATCHED THEN DELETE",
        )

    def statement(self) -> Statement:
        template = self.over_probes() if self.chance.random() < 0.55 else self.over_signals()
        # A parameter of a form that was drawn and not used still gets a value.
        first, second = ([str(self.chance.randint(1, 40)) for _ in range(self.parameter_count)] for _ in range(2))
        return Statement(template, ["int"] * self.parameter_count, (first, second), False, frozenset(self.shapes))
