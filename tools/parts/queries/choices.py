"""Compares the work of the plan that Apus chooses with that of the plans that its `enable_*` settings force."""

import statistics
from dataclasses import dataclass, field

from parts.regression.client import Session

from .shop import must
from .work import Work

METHODS = (("nestloop",), ("hashjoin",), ("seqscan",), ("indexscan", "bitmapscan"), ("sort",), ("hashagg",))
# A statement's own overhead, in rows.
LEAST_WORK = 200
POOR_RATIO = 10


@dataclass
class Choices:
    ratios: list[float] = field(default_factory=list)
    """For each statement, the chosen plan's work over the least work."""

    def compare(self, session: Session, sql: str, rolls_back: bool) -> str:
        """Empty unless the choice is poor."""
        works: dict[tuple[str, ...], float] = {}
        for methods in ((), *METHODS):
            for method in methods:
                must(session, f"SET enable_{method} = off")
            work = Work.of(session, sql, rolls_back)
            for method in methods:
                must(session, f"RESET enable_{method}")
            if isinstance(work, Work):
                works[methods] = LEAST_WORK + work.weighted
        if () not in works:
            return ""
        best = min(works, key=works.__getitem__)
        self.ratios.append(works[()] / works[best])
        if self.ratios[-1] <= POOR_RATIO:
            return ""
        return f"{self.ratios[-1]:.0f} times the work of the plan without {' and '.join(best)}"

    def summary(self) -> str:
        if not self.ratios:
            return "no plans"
        counts = ", ".join(f"{sum(ratio > bound for ratio in self.ratios)} over {bound} times" for bound in (2, POOR_RATIO))
        return f"geometric mean {statistics.geometric_mean(self.ratios):.2f} of the least work; of {len(self.ratios)}, {counts}"
