"""Runs one statement of the application again and again, and records the answers."""

import itertools
import threading
import time
from dataclasses import dataclass

from parts.regions.application import FIRST_NUMBER, Statement
from parts.regression.client import Lost, Row, Session

NUMBERS = itertools.count(FIRST_NUMBER)


@dataclass(frozen=True)
class Attempt:
    number: int
    began: float
    ended: float
    rows: list[Row]
    error: str | None


class Client:
    def __init__(self, statement: Statement, region: str, port: int) -> None:
        self.statement = statement
        self.region = region
        self.port = port
        self.database = statement.filled(statement.database, region)
        self.attempts: list[Attempt] = []
        # Its holder keeps the client between two attempts.
        self.turn = threading.Lock()
        self._session: Session | None = None

    def __str__(self) -> str:
        return f'"{self.statement.name}" in {self.region}'

    def attempt(self) -> Attempt:
        number = next(NUMBERS)
        began = time.monotonic()
        rows: list[Row] = []
        try:
            self._session = self._session or Session(self.port, self.database, timeout=30)
            answer = self._session.run(self.statement.filled(self.statement.sql, self.region, number))
            rows = answer.rows
            error = answer.state and f"{answer.state} {answer.message}"
            if not error and {"SELECT 0", "UPDATE 0", "DELETE 0"} & set(answer.tags):
                error = "no row was found"
            if not error and self.statement.ending:
                error = self._session.run(self.statement.ending).state
        except Lost as lost:
            error = f"the connection has ended: {lost}"
        if error:
            self.close()
        self.attempts.append(Attempt(number, began, time.monotonic(), rows, error))
        return self.attempts[-1]

    def successes(self, since: float = 0) -> list[Attempt]:
        return [attempt for attempt in self.attempts if not attempt.error and attempt.began >= since]

    def close(self) -> None:
        if self._session:
            self._session.close()
        self._session = None
