"""Runs the steps of several sessions in a given order. A step that waits for a lock lets the other sessions go on."""

import select
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from .client import Answer, Lost, Session


@dataclass
class Result:
    answer: Answer = field(default_factory=Answer)
    waited: bool = False


class Schedule:
    """`monitor` asks the server which sessions wait.

    Apus does not show every wait outside of a transaction block. `assumed_waits` gives, for the index of a step, the
    seconds without an answer after which the step counts as waiting.
    """

    def __init__(
        self, monitor: Session, steps: Sequence[tuple[Session, str]], assumed_waits: Mapping[int, float] | None = None
    ) -> None:
        self._monitor, self._steps, self._assumed_waits = monitor, steps, assumed_waits or {}
        self._results = [Result() for _ in steps]
        self._running: dict[Session, int] = {}

    def run(self) -> list[Result]:
        remaining = list(range(len(self._steps)))
        while remaining or self._running:
            index = next((each for each in remaining if self._steps[each][0] not in self._running), None)
            if index is None:
                self._await_any()
            else:
                remaining.remove(index)
                session, sql = self._steps[index]
                session.send(sql)
                self._running[session] = index
            self._settle()
        return self._results

    def _collect(self) -> bool:
        done = [session for session in self._running if session.has_answer()]
        for session in done:
            self._results[self._running.pop(session)].answer = self._answer(session)
        return bool(done)

    @staticmethod
    def _answer(session: Session) -> Answer:
        try:
            return session.answer()
        except Lost as error:
            # A step may end its own session with pg_terminate_backend.
            if "administrator command" not in str(error):
                raise
            session.reconnect()
            return Answer(state="57P01", message=str(error))

    def _settle(self) -> None:
        """Returns when each running step waits. Two looks have to agree, since the first may precede a wake-up."""
        since, pause, looks = time.monotonic(), 0.002, 0
        while self._running and looks < 2:
            select.select(list(self._running), [], [], pause)
            elapsed = time.monotonic() - since
            if self._collect():
                since, pause, looks = time.monotonic(), 0.002, 0
            elif all(self._waits(session, elapsed) for session in self._running):
                pause, looks = 0.002, looks + 1
            elif elapsed > self._monitor.timeout:
                self._give_up(next(reversed(self._running)))
                since = time.monotonic()
            else:
                pause, looks = min(pause * 2, 0.1), 0
        for index in self._running.values():
            self._results[index].waited = True

    def _waits(self, session: Session, elapsed: float) -> bool:
        if elapsed > self._assumed_waits.get(self._running[session], float("inf")):
            return True
        return self._monitor.run(f"SELECT cardinality(pg_blocking_pids({session.process_id})) > 0").rows == [("t",)]

    def _await_any(self) -> None:
        """No session can go on: only a deadlock's victim or a timeout ends a step."""
        deadline = time.monotonic() + self._monitor.timeout
        while not self._collect():
            if not select.select(list(self._running), [], [], max(deadline - time.monotonic(), 0))[0]:
                return self._give_up(next(iter(self._running)))

    def _give_up(self, session: Session) -> None:
        session.cancel()
        answer = session.answer()
        answer.timed_out = True
        self._results[self._running.pop(session)].answer = answer
