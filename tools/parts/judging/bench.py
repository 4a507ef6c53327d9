"""Runs cases on one server, each from the schema's rows."""

import hashlib
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from parts.regression.client import Answer, Row, Session
from parts.regression.schedule import Result, Schedule
from parts.regression.servers import Server

from . import stream
from .definitions import placements
from .model import COLUMNS, ROLE, Case, Part, Schema, Step, Values, literal
from .text import Sharding, render

DATABASE = "judge"
NAMESPACE = f"CREATE SCHEMA judge; GRANT USAGE ON SCHEMA judge TO {ROLE}"
SETTINGS = "SET search_path = judge; SET judge.n = 0; SET judge.inside = 'no'"
PLAN_NODES = ("seqscan", "indexscan", "bitmapscan", "nestloop", "hashjoin", "mergejoin", "material")
REWRITE = """CREATE FUNCTION public.rewrite(statement text) RETURNS void LANGUAGE plpgsql SECURITY DEFINER
  SET session_replication_role = replica AS 'BEGIN EXECUTE statement; END'"""
# A partitioned table and its indexes keep an empty range on every node.
STORED_HERE = """SELECT table_name FROM sys.tablets WHERE schema_name = 'judge' AND replicas LIKE '%1%'
  AND table_name IN (SELECT relname FROM pg_class WHERE relkind IN ('r', 'i'))"""


class Failed(Exception):
    """A statement that prepares or inspects a case has failed."""

    def __init__(self, sql: str, answer: Answer, part: Part | None = None) -> None:
        super().__init__(f"{answer.state} {answer.message}: {sql}")
        self.answer, self.part = answer, part


@dataclass(frozen=True)
class Layout:
    """How PostgreSQL stores the rows, and which plans it prefers."""

    order: str = "ascending"  # or "descending", or a salt for a shuffle
    plan_nodes: str | None = None
    # Restores the order before each statement, since PostgreSQL moves a written row to the end.
    rewrites: bool = False

    def arranged(self, rows: Iterable[Values]) -> list[Values]:
        if self.order in ("ascending", "descending"):
            return sorted(rows, key=lambda row: row[:2], reverse=self.order == "descending")
        return sorted(rows, key=lambda row: hashlib.md5(f"{self.order}{row[0]}{row[1]}".encode()).hexdigest())

    @property
    def order_by(self) -> str:
        return {"ascending": "id, k", "descending": "id DESC, k DESC"}.get(self.order, f"md5('{self.order}' || id || k)")

    @property
    def settings(self) -> str:
        nodes = (self.plan_nodes or "").split() or PLAN_NODES
        return "".join(f"SET enable_{node} = {node in nodes}; " for node in PLAN_NODES) + "DISCARD PLANS"


@dataclass
class Observation:
    results: list[Result] = field(default_factory=list)
    tables: Counter[Row] = field(default_factory=Counter)
    index_faults: list[str] = field(default_factory=list)
    changes: list[stream.Transaction] = field(default_factory=list)

    def rows(self, schema: Schema) -> dict[str, tuple[Values, ...]]:
        """The tables in the form of a schema's rows."""

        def values(text: str) -> Values:
            return tuple(None if value == "NULL" else int(value) for value in text.split()[1:-1])

        return {name: tuple(values(text or "") for table, text in self.tables if table == name) for name in schema.rows}


def inserts(schema: Schema, tables: Iterable[str], layout: Layout) -> list[str]:
    statements = []
    for table in tables:
        rows = ", ".join(f"({', '.join(map(literal, row))})" for row in layout.arranged(schema.rows.get(table, ())))
        if rows:
            statements.append(f"INSERT INTO {table} ({', '.join(COLUMNS)}) VALUES {rows}")
        elif table == "counter":
            statements.append("INSERT INTO counter VALUES (0)")
    return statements


def stored_tables(schema: Schema) -> list[str]:
    return [*schema.rows, *filter(schema.has, ("log", "counter"))]


def sequence_start(number: int) -> int:
    return 20 + 30 * number


def restart_sequence(number: int) -> str:
    """A failed statement may leave any gap, so the sequence is set after each one."""
    return f"SELECT setval('seq', {sequence_start(number)})"


class Bench:
    def __init__(
        self, server: Server, timeout: float, settings: str = "", is_apus: bool = False, sharding: Sharding = Sharding.NONE
    ) -> None:
        self.server, self._settings, self.is_apus = server, settings, is_apus
        self._sharding = sharding
        self.reads_stream = False
        *self._sessions, self._monitor = (Session(server.port, DATABASE, timeout) for _ in range(3))
        self._configure()
        self._parts: tuple[Part, ...] | None = None
        self._loaded: tuple[object, ...] = ()
        self._fresh: Counter[Row] = Counter()
        self._changed: set[str] = set()
        self._is_sequence_fresh = False
        self._layout: Layout | None = None

    def _configure(self) -> None:
        self._layout = None
        for session in self._sessions:
            self._must(f"{SETTINGS}; {self._settings}", session)
        # The monitor loads rows without triggers and foreign keys. It changes no setting later, and so keeps its plans.
        self._must(f"{SETTINGS}; SET session_replication_role = replica")

    def close(self) -> None:
        for session in (*self._sessions, self._monitor):
            session.close()

    def forget(self) -> None:
        """Another bench has used the database."""
        self._parts = None

    def recover(self) -> str:
        """Starts a lost server again, and returns the end of its log."""
        log = self.server.restart() if self.server.restart else ""
        for session in (*self._sessions, self._monitor):
            session.reconnect()
        self._configure()
        self.forget()
        return log

    def _must(self, sql: str, session: Session | None = None, part: Part | None = None) -> Answer:
        session = session or self._monitor
        if (answer := session.run(sql)).state:
            session.run("ROLLBACK")
            raise Failed(sql, answer, part)
        return answer

    def define(self, schema: Schema) -> None:
        if schema.parts == self._parts:
            return
        self._parts, self._loaded, self._is_sequence_fresh = None, (), False
        self._must("DROP SCHEMA IF EXISTS judge CASCADE")
        self._must(NAMESPACE)
        # One transaction is cheaper. Part by part, a failure names its part.
        if self._sharding != Sharding.NONE or self._monitor.run("; ".join(render(part.text) for part in schema.parts)).state:
            for part in schema.parts:
                self._must(render(part.text, self._sharding), part=part)
        for sql in placements(schema) if self._sharding == Sharding.REGIONAL else []:
            self._must(sql)
        if self._sharding == Sharding.SPLIT and not self.reads_stream:
            here = self._must(STORED_HERE).rows
            assert not here, f"the client's node has replicas of {here}"
        self._parts = schema.parts

    def _load(self, schema: Schema, layout: Layout) -> None:
        is_new = (schema.rows, layout.order) != self._loaded
        tables = [table for table in stored_tables(schema) if is_new or table in self._changed]
        self._loaded = ()
        if tables:
            self._must("; ".join([*(f"DELETE FROM {table}" for table in tables), *inserts(schema, tables, layout)]))
        if is_new:
            self._fresh = self._read(schema)

    def _read(self, schema: Schema) -> Counter[Row]:
        queries = []
        for table in stored_tables(schema):
            columns = ", ".join(("tableoid::regclass", *COLUMNS, "g")) if table in schema.rows else "*"
            queries.append(f"SELECT '{table}', {columns} FROM {table}")
        rows = self._must("; ".join(queries)).rows if queries else []
        return Counter((table, " ".join(value or "NULL" for value in values)) for table, *values in rows)

    def _index_faults(self, schema: Schema) -> list[str]:
        """A query finds a wrong entry only if it happens to use the index."""
        indexed = schema.rows if self._sharding == Sharding.REGIONAL else schema.indexed
        tables = [table for table in indexed if self.is_apus and table in self._changed]
        found = [str(row[0]) for table in tables for row in self._must(f"SELECT unnest(apus_check('{table}'))").rows]
        # A trigger can keep a row from following its foreign key, also in PostgreSQL. The tables are compared for that.
        return [finding for finding in found if not finding.startswith("foreign key constraint")]

    def _end_case(self, case: Case) -> Row:
        """Resets the sessions, and returns the setting that the case has left."""
        for session in self._sessions:
            if session.status != "I":
                session.run("ROLLBACK")
        if case.isolation:
            self._must("SET judge.n = 0", self._sessions[1])
        drawn = "currval('seq')" if self._is_sequence_fresh else "0"
        query = f"SELECT current_setting('judge.n'), {drawn}; RESET ROLE; SET judge.n = 0"
        setting, value = self._must(query, self._sessions[0]).rows[0]
        self._is_sequence_fresh = value == str(sequence_start(0))
        return "setting", setting

    def run(self, schema: Schema, case: Case, layout: Layout | None = None) -> Observation:
        """A layout is for PostgreSQL."""
        self.define(schema)
        if layout and layout != self._layout:
            self._layout = layout
            for session in self._sessions:
                self._must(layout.settings, session)
        layout = layout or Layout()
        self._load(schema, layout)
        if self.reads_stream:
            self._must(stream.CREATE)
        if case.isolation:
            results = self._run_together(case.steps)
        else:
            results = [Result(answer) for answer in self._run_alone(schema, case.steps, layout)]
        setting, tables = self._end_case(case), self._read(schema)
        self._changed = {row[0] or "" for row in (tables - self._fresh) + (self._fresh - tables)}
        faults = self._index_faults(schema)
        tables[setting] += 1
        # A write that leaves the same values still moves its row in PostgreSQL.
        self._changed |= set(schema.rows) if self._layout else set()
        self._loaded = (schema.rows, layout.order)
        lines = self._must(stream.READ).rows if self.reads_stream else []
        return Observation(results, tables, faults, stream.transactions(row[0] or "" for row in lines))

    def _run_together(self, steps: Sequence[Step]) -> list[Result]:
        turns = []
        for number, step in enumerate(steps):
            if self.reads_stream and stream.follows_write(steps, number):
                turns.append((self._sessions[step.session], stream.NEXT_STATEMENT))
            turns.append((self._sessions[step.session], render(step.text)))
        results = Schedule(self._monitor, turns).run()
        return [result for (_, sql), result in zip(turns, results, strict=True) if sql != stream.NEXT_STATEMENT]

    def _run_alone(self, schema: Schema, steps: Sequence[Step], layout: Layout) -> Iterable[Answer]:
        session, has_gap = self._sessions[0], True
        for number, step in enumerate(steps):
            if session.status != "E":
                if has_gap and schema.has("seq") and (number or not self._is_sequence_fresh):
                    self._must(restart_sequence(number), session)
                    self._is_sequence_fresh = True
                has_gap = False
                if layout.rewrites and number and not step.is_control:
                    self._rewrite(schema, layout)
            if self.reads_stream and session.status == "T" and stream.follows_write(steps, number):
                self._must(stream.NEXT_STATEMENT, session)
            answer = session.run(render(step.text), render(step.copy_data).encode())
            has_gap = has_gap or bool(answer.state)
            yield answer

    def _rewrite(self, schema: Schema, layout: Layout) -> None:
        columns = ", ".join(COLUMNS)
        for table in schema.rows:
            move = f"WITH old AS (DELETE FROM {table} RETURNING *) INSERT INTO {table} ({columns}) SELECT {columns} FROM old"
            sql = f"SELECT public.rewrite($${move} ORDER BY {layout.order_by}$$)"
            self._must(stream.unjudged(sql) if self.reads_stream else sql, self._sessions[0])
