"""Runs statements on both servers and keeps the two in the same state."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from . import verdict
from .client import Answer, Lost, Row, Session
from .script import RECONNECT, Statement
from .servers import Server
from .verdict import UNSTEADY, Verdict

# Statements that mean something else inside a transaction or a savepoint of ours.
NEVER_GUARDED = re.compile(
    r"""(begin|start|commit|end|rollback|abort|savepoint|release|prepare\ transaction|vacuum|discard|cluster|reindex)\b
      | (re)?set\ (\w+\ )?transaction | .*\b(concurrently|freeze)\b | .*;(?<!atomic)(?!.*\bend$)""",
    re.VERBOSE,
)
GUARDED_IN_BLOCKS = re.compile(r"(declare|lock|set local|set constraints|call|do)\b")
WRITES = re.compile(
    r"""(insert|update|delete|merge|truncate|refresh|execute|alter\ table)\b | copy\ .*\bfrom\ stdin
      | (with|explain)\b.*\b(insert|update|delete)\b | create\ .*\b(table|materialized)\b.*\bas\b | select\ .*\binto\b""",
    re.VERBOSE,
)
ROLLS_BACK = re.compile(r"rollback|abort|commit|end")  # the commit of a failed block does, too
UNDEFINED = {"42P01", "42883", "42704", "42703", "3F000", "26000", "34000"}
# The tables with these names, those that refer to them, and their partitions. Large ones only as the subject.
TABLES = """
    WITH RECURSIVE reached(oid) AS (
        SELECT oid FROM pg_class WHERE lower(relname) = ANY ('{{{names}}}') OR {everything}
      UNION
        SELECT child FROM reached JOIN (
            SELECT confrelid, conrelid FROM pg_constraint WHERE contype = 'f'
            UNION ALL SELECT inhparent, inhrelid FROM pg_inherits) AS edges(parent, child) ON parent = oid)
    SELECT lower(relname), oid::regclass FROM reached JOIN pg_class USING (oid)
    WHERE relkind IN ('r', 'p', 'm') AND relispopulated AND oid >= 16384 AND NOT pg_is_other_temp_schema(relnamespace)
      AND (lower(relname) = '{subject}' OR pg_relation_size(oid) < 100000) ORDER BY oid"""
SEQUENCES = """
    SELECT seqrelid, coalesce(pg_sequence_last_value(seqrelid), seqstart), pg_sequence_last_value(seqrelid) IS NOT NULL
    FROM pg_sequence JOIN pg_class ON oid = seqrelid WHERE NOT pg_is_other_temp_schema(relnamespace)"""


@dataclass
class Outcome:
    statement: Statement
    verdict: Verdict
    reason: str = ""
    ours: Answer = field(default_factory=Answer)
    theirs: Answer = field(default_factory=Answer)


class Guard:
    """A transaction, or in a block a savepoint, that can undo one statement."""

    def __init__(self, session: Session) -> None:
        self.session, self.in_block = session, session.status != "I"
        session.run("SAVEPOINT regress_guard" if self.in_block else "BEGIN")

    def run(self, statement: Statement) -> Answer:
        answer = self.session.run(statement.sql, statement.copy_data)
        if answer.state or self.in_block:
            return answer
        deferred = self.session.run("SET CONSTRAINTS ALL IMMEDIATE")
        return deferred if deferred.state else answer

    def keep(self) -> None:
        """Leaves the session as the statement alone would have left it: a failed block stays failed."""
        self.session.run("RELEASE regress_guard" if self.in_block else "COMMIT")

    def undo(self) -> None:
        self.session.run("ROLLBACK TO regress_guard; RELEASE regress_guard" if self.in_block else "ROLLBACK")


class Lockstep:
    def __init__(self, server: Server, ours: Session, theirs: Session) -> None:
        self.server, self.ours, self.theirs = server, ours, theirs
        self.missing: set[str] = set()  # names whose definition was undone
        self.unsteady: set[str] = set()  # names whose definition reads a clock or a random value
        self.diverged: set[str] = set()  # tables and cursors that differ between the servers
        self.uses: dict[str, frozenset[str]] = {}  # the words in the definition of each view, function and cursor

    def run(self, statement: Statement) -> Iterator[Outcome]:
        if statement.sql == RECONNECT:
            self._reconnect()
            return
        try:
            outcome = self._step(statement)
        except Lost as error:
            outcome = self._recover(statement, error)
        yield outcome
        if statement.runs_its_rows:
            for row in outcome.theirs.rows:
                for sql in filter(None, row):
                    yield from self.run(Statement(statement.line, sql))

    def finish(self) -> Iterator[Outcome]:
        """Compares all tables once more, for changes by statements that did not name them."""
        end = Statement(0, "(the end of the file)")
        try:
            for session in (self.ours, self.theirs):
                session.run("ROLLBACK")
            if outcome := self._compare_tables(end, everything=True):
                yield outcome
        except Lost as error:
            yield self._recover(end, error)

    def _reconnect(self) -> None:
        self.ours.reconnect()
        self.theirs.reconnect()

    def _recover(self, statement: Statement, error: Lost) -> Outcome:
        log = self.server.restart() if self.server.restart else ""
        self._reconnect()
        return Outcome(statement, Verdict.LOST, f"{error}\n{log}".strip())

    def _step(self, statement: Statement) -> Outcome:
        status = self.theirs.status
        earlier = self._reach(statement) & (self.diverged | self.unsteady)
        is_bare = NEVER_GUARDED.match(statement.outline) or (status == "I" and GUARDED_IN_BLOCKS.match(statement.plain))
        ours, theirs = self._run_bare(statement) if is_bare or status == "E" else self._run_guarded(statement)
        if self.ours.status != self.theirs.status:
            statuses = f"transaction status {self.ours.status}, PostgreSQL's is {self.theirs.status}"
            self.ours.run("ROLLBACK")
            self.theirs.run("ROLLBACK")
            if ours.state == theirs.state:
                return Outcome(statement, Verdict.SILENT, statuses, ours, theirs)
        if ours.state or theirs.state:
            outcome = Outcome(statement, self._judge_errors(statement, ours, theirs), "", ours, theirs)
        else:
            outcome = Outcome(statement, *verdict.of_rows(statement, ours, theirs), ours, theirs)
            self._note_definition(statement)
            if WRITES.match(statement.plain) and self.theirs.status != "E":
                difference = self._compare_tables(statement, everything=False)
                outcome = difference if difference and outcome.verdict != Verdict.SILENT else outcome
        if self.diverged and ROLLS_BACK.match(statement.plain) and self.theirs.status != "E":
            self._compare_tables(Statement(statement.line, " ".join(self.diverged)), everything=False)
        if earlier and outcome.verdict in (Verdict.SILENT, Verdict.ACCEPTED, Verdict.BLAMED, Verdict.OTHER_CODE):
            outcome.verdict, outcome.reason = Verdict.UNDECIDED, f"{', '.join(sorted(earlier))} differed before"
        return outcome

    def _reach(self, statement: Statement) -> frozenset[str]:
        return statement.words.union(*(self.uses.get(word, ()) for word in statement.words))

    def _run_bare(self, statement: Statement) -> tuple[Answer, Answer]:
        """Nothing can be undone here, so Apus goes first, and PostgreSQL skips what Apus does not support."""
        ours = self.ours.run(statement.sql, statement.copy_data)
        if ours.state == "0A000" and ";" not in statement.outline:
            return ours, Answer(tags=["(not run)"])
        theirs = self.theirs.run(statement.sql, statement.copy_data)
        if (ours.state is None) != (theirs.state is None) and statement.subject and WRITES.match(statement.plain):
            self.diverged.add(statement.subject)
        return ours, theirs

    def _run_guarded(self, statement: Statement) -> tuple[Answer, Answer]:
        """PostgreSQL goes first. Outside of a block, Apus gets a valid statement exactly as the file has it."""
        draws = WRITES.match(statement.plain) or statement.words & {"nextval", "setval"}
        sequences = self._ask(self.theirs, SEQUENCES).rows if draws else []
        guards = [Guard(self.theirs)]
        theirs = guards[0].run(statement)
        if theirs.state or guards[0].in_block:
            guards.append(Guard(self.ours))
            ours = guards[1].run(statement)
        else:
            ours = self.ours.run(statement.sql, statement.copy_data)
        is_one_sided = (ours.state is None) != (theirs.state is None)
        for guard in guards:
            if is_one_sided or self._is_moot(theirs):
                guard.undo()
            else:
                guard.keep()
        if is_one_sided or ours.state != theirs.state:
            self._undo_what_rollback_keeps(statement, sequences)
        return ours, theirs

    def _undo_what_rollback_keeps(self, statement: Statement, sequences: list[Row]) -> None:
        if sequences and self.theirs.status != "E":
            for oid, value, is_called in set(sequences) - set(self._ask(self.theirs, SEQUENCES).rows):
                self._ask(self.theirs, f"SELECT setval({oid}, '{value}', '{is_called}')")
        if statement.plain.startswith("prepare "):
            for session in (self.ours, self.theirs):
                self._ask(session, f"DEALLOCATE {statement.subject}")
        elif statement.plain.startswith(("fetch ", "move ", "close ")):
            self.diverged.add(statement.plain.split()[-1])

    def _ask(self, session: Session, sql: str) -> Answer:
        """Runs a statement of our own, whose failure must not fail the file's block."""
        if session.status != "T":
            return session.run(sql)
        guard = Guard(session)
        answer = session.run(sql)
        if answer.state:
            guard.undo()
        else:
            guard.keep()
        return answer

    def _is_moot(self, theirs: Answer) -> bool:
        names = re.findall(r'(\w+)["(]', theirs.message.lower())
        return theirs.state in UNDEFINED and not self.missing.isdisjoint(names)

    def _judge_errors(self, statement: Statement, ours: Answer, theirs: Answer) -> Verdict:
        found = Verdict.UNDECIDED if theirs.timed_out else verdict.of_errors(ours, theirs)
        if found in (Verdict.EQUAL, Verdict.OTHER_CODE) and self._is_moot(theirs):
            found = Verdict.MOOT
        if found != Verdict.EQUAL and statement.subject and statement.plain.startswith(("create", "prepare", "declare")):
            self.missing.add(statement.subject)
        return found

    def _note_definition(self, statement: Statement) -> None:
        name, verb = statement.subject, statement.plain.split()[0]
        if name is None or " index " in statement.outline:
            return
        if verb in ("create", "declare", "prepare"):
            for names in (self.missing, self.unsteady, self.diverged):
                names.discard(name)
            self.uses[name] = frozenset() if " table " in statement.outline else self._reach(statement)
        sets_values = verb == "alter" and statement.words & {"default", "using"}
        if (verb in ("create", "declare", "prepare") or sets_values) and UNSTEADY.search(statement.plain):
            self.unsteady.add(name)

    def _compare_tables(self, statement: Statement, everything: bool) -> Outcome | None:
        """The first table that has begun to differ."""
        first = None
        query = TABLES.format(names=",".join(statement.words), subject=statement.subject, everything=everything)
        for name, table in self._ask(self.theirs, query).rows:
            assert name is not None
            ours, theirs = (self._ask(session, f"SELECT * FROM {table}") for session in (self.ours, self.theirs))
            if ours.state == "0A000" or theirs.state or (not ours.state and Counter(ours.rows) == Counter(theirs.rows)):
                self.diverged.discard(name)
            elif name not in self.diverged:
                self.diverged.add(name)
                is_open = self.unsteady & {name, *self._reach(statement)} or UNSTEADY.search(statement.plain)
                found = Verdict.UNDECIDED if is_open else Verdict.SILENT
                first = first or Outcome(statement, found, f"other data in {table}", ours, theirs)
        return first
