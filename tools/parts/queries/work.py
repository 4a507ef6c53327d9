"""What a statement costs a server: the counts of its EXPLAIN ANALYZE, and its time beside PostgreSQL's."""

import json
import statistics
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from parts.regression.client import Answer, Session

TABLE_SCANS = ("Seq Scan", "Index Scan", "Index Only Scan", "Bitmap Heap Scan", "Bitmap Index Scan")


def timed(session: Session, sql: str, rolls_back: bool) -> tuple[Answer, float]:
    """The answer, and the seconds that it took."""
    if rolls_back:
        session.run("BEGIN")
    began = time.perf_counter()
    answer = session.run(sql)
    seconds = time.perf_counter() - began
    if rolls_back:
        session.run("ROLLBACK")
    return answer, seconds


def difference(ours: Answer, theirs: Answer, is_ordered: bool) -> str:
    """Empty where the answers agree."""
    if ours.state or theirs.state:
        return "" if ours.state == theirs.state else f"{ours.state} {ours.message}, for {theirs.state or 'rows'}"
    if (ours.names, ours.types, ours.tags) != (theirs.names, theirs.types, theirs.tags):
        return f"{ours.tags} of {ours.names} {ours.types}, for {theirs.tags} of {theirs.names} {theirs.types}"
    rows = [answer.rows if is_ordered else sorted(answer.rows, key=repr) for answer in (ours, theirs)]
    return next((f"the row {a}, for {b}" for a, b in zip(*rows, strict=True) if a != b), "")


def nodes(plan: dict[str, Any]) -> Iterator[dict[str, Any]]:
    yield plan
    for child in plan.get("Plans", []):
        yield from nodes(child)


@dataclass(frozen=True)
class Work:
    rows: int
    pairs: int
    round_trips: int
    cached_rows: int
    """Those of the rows that came from a column cache."""

    @property
    def weighted(self) -> float:
        """In rows of the store, by about the ratios that `tools/bench costs` measures."""
        return self.rows - self.cached_rows + self.cached_rows / 20 + self.pairs + 60 * self.round_trips

    @staticmethod
    def of(session: Session, sql: str, rolls_back: bool) -> "Work | Answer":
        """The counts, or the error."""
        answer, _ = timed(session, f"EXPLAIN (ANALYZE, TIMING off, FORMAT JSON) {sql}", rolls_back)
        if answer.state:
            return answer
        summary = json.loads(answer.rows[0][0] or "")[0]
        rows = 0
        pairs = 0
        for node in nodes(summary["Plan"]):
            seen = sum(count for name, count in node.items() if name == "Actual Rows" or name.startswith("Rows Removed"))
            # The figures are rounded means over the loops, and a look-up that finds nothing is work, too.
            seen = max(seen, 1) * node.get("Actual Loops", 0)
            rows += seen if node["Node Type"] in TABLE_SCANS else 0
            pairs += seen if "Join Type" in node else 0
        trips = summary.get("Storage Round Trips", 0)
        return Work(summary.get("Storage Rows Read", rows), pairs, trips, summary.get("Column Cache Rows", 0))

    def cliff(self, theirs: "Work") -> str:
        """Empty unless a count is out of proportion to PostgreSQL's rows and pairs."""
        usual = theirs.rows + theirs.pairs
        for name, count, most in (
            ("rows", self.rows, 1000 + 10 * usual),
            ("pairs", self.pairs, 1000 + 10 * usual),
            ("round trips", self.round_trips, 30 + usual // 100),
        ):
            if count > most:
                return f"{count} {name}, where PostgreSQL has {theirs.rows} rows and {theirs.pairs} pairs"
        return ""


def summary_of_times(times: list[tuple[float, float]]) -> str:
    """Takes the seconds of Apus and of PostgreSQL for each statement. A difference under 2 ms makes no statement slow."""
    if not times:
        return "no times"
    slow = [ours / theirs for ours, theirs in times if ours - theirs > 0.002]
    counts = ", ".join(f"{sum(ratio > bound for ratio in slow)} over {bound} times" for bound in (10, 30, 100))
    return (
        f"median {statistics.median(ours / theirs for ours, theirs in times):.2f} of PostgreSQL's time; of {len(times)}, {counts}"
    )
