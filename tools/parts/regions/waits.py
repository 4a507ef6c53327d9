"""Counts how often each statement waits for another region: the whole round trips that fit into its time."""

import statistics
import sys
import time
from contextlib import closing

from parts.regions.application import REGIONS, STATEMENTS, Statement
from parts.regions.client import Client
from parts.regions.cluster import Cluster


def median_ms(cluster: Cluster, statement: Statement, region: str, port: int, count: int) -> float:
    with closing(Client(statement, region, port)) as client:
        # The first execution connects, finds the leaders, and fetches a range of a sequence.
        for _ in range(1 + count):
            if error := client.attempt().error:
                sys.exit(f"error: {client}: {error}")
            if statement.waits_max != 0 and not statement.sql.startswith("SELECT"):
                # A commit across regions frees its rows after its answer.
                time.sleep(cluster.round_trip_ms / 1000)
    return statistics.median(attempt.ended - attempt.began for attempt in client.attempts[1:]) * 1000


def report(cluster: Cluster, count: int) -> bool:
    """Whether all statements meet their targets. A regional one runs through each node, and the slowest one counts."""
    print(f"{'waits (median ms)':<32}" + "".join(f"{region:>14}" for region in REGIONS) + "  target")
    missed = 0
    for statement in STATEMENTS:
        target = statement.waits_max
        times = []
        for region in REGIONS:
            ports = cluster.ports(region) if target == 0 else cluster.ports(region)[:1]
            times.append(max(median_ms(cluster, statement, region, port, count) for port in ports))
        cells = "".join(f"{f'{ms // cluster.round_trip_ms:.0f} ({ms:.1f})':>14}" for ms in times)
        is_missed = target is not None and max(times) // cluster.round_trip_ms > target
        missed += is_missed
        print(f"{statement.name:<32}{cells}{'' if target is None else target:>8}{'  MISSED' * is_missed}", flush=True)
    print(f"{missed} of {len(STATEMENTS)} statements miss their targets")
    return missed == 0
