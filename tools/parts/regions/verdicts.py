"""Judges what the clients have recorded. Each function yields the problems that it finds."""

from collections.abc import Iterator
from dataclasses import dataclass

from parts.capacity.clients import Database
from parts.regions.application import INVARIANTS, RAISE_PRICE, READ_PRICE, REGIONS, Statement
from parts.regions.client import Attempt, Client
from parts.regions.cluster import Cluster

PAUSE_SECONDS_MAX = 5


@dataclass(frozen=True)
class Outage:
    region: str
    forecast: set[tuple[str, str]]
    began: float
    ended: float

    def pause(self, client: Client) -> float:
        """The longest time within the outage from an attempt to the next success."""
        longest = 0.0
        since = None
        for attempt in client.attempts:
            since = since or attempt.began
            longest = max(longest, min(attempt.ended, self.ended) - max(since, self.began))
            if not attempt.error:
                since = None
        return longest

    def problems(self, client: Client) -> Iterator[str]:
        """For a client in another region."""
        has_served = any(attempt.ended < self.ended for attempt in client.successes(self.began))
        errors = sorted({a.error for a in client.attempts if a.error and self.began < a.ended < self.ended})
        if client.statement.stops(client.region, self.forecast):
            if has_served:
                yield f"{client} goes on against the forecast"
            elif not any(f"sky.{self.region}" in error for error in errors):
                yield f"{client} stops without naming the region: {errors}"
        elif not has_served:
            yield f"{client} stops against the forecast: {errors}"
        elif client.statement.waits_max == 0 and self.pause(client) > PAUSE_SECONDS_MAX:
            yield f"{client} pauses for {self.pause(client):.1f} s: {errors}"


def lost_rows(clients: list[Client]) -> Iterator[str]:
    for client in clients:
        if query := client.statement.stored:
            stored = {row[0] for row in Database(client.port, client.database).run(query)}
            if lost := [attempt.number for attempt in client.successes() if str(attempt.number) not in stored]:
                yield f"{client} has lost the acknowledged rows {lost}"
    for problem, query in INVARIANTS.items():
        if rows := Database(clients[0].port).run(query):
            yield f"{problem}: {rows}"


def stale_prices(clients: list[Client]) -> Iterator[str]:
    def answers(statement: Statement) -> list[tuple[Attempt, int]]:
        return [(a, int(a.rows[0][0] or 0)) for client in clients if client.statement is statement for a in client.successes()]

    raises = answers(RAISE_PRICE)
    if len({cents for _, cents in raises}) < len(raises):
        yield "an acknowledged raise of a price is lost"
    for read, cents in answers(READ_PRICE):
        if cents < (known := max((raised for write, raised in raises if write.ended < read.began), default=0)):
            yield f"a price was read as {cents} after {known} was acknowledged"


def misplaced_values(cluster: Cluster) -> Iterator[str]:
    for region in REGIONS:
        for node in cluster.nodes(region):
            files = cluster.planted_files(node)
            if not files.pop(region, None):
                yield f"the search is blind: it finds no value of {region} on node {node}"
            for other, path in files.items():
                yield f"{path} has a value of {other}"
