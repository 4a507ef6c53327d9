"""Kills and cuts off each of three regions in turn, under the load of `tools/bench regions`.

The other regions' own statements must go on within 5 s, and exactly those must stop that `apus placement explain --without` has
predicted. No acknowledged row may be lost, no price stale, and no region's planted value in another one's files.
"""

import argparse
import itertools
import random
import shutil
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from parts.regions import verdicts
from parts.regions.application import REGIONS, STATEMENTS, Use
from parts.regions.client import Client
from parts.regions.cluster import Cluster, add_options
from parts.regions.links import Links

FAULTS = [(kind, region) for region in REGIONS for kind in ("kill", "cut off")]
RECOVERY_SECONDS_MAX = 90
# For all nodes to hear that a write to a global table has ended.
NOTICE_SECONDS = 2


@contextmanager
def load(cluster: Cluster, think_seconds: float) -> Iterator[list[Client]]:
    """Each statement has a client in each region, so that one that stops holds up no other."""
    clients = [Client(statement, r, random.choice(cluster.ports(r))) for statement in STATEMENTS for r in REGIONS]
    is_over = threading.Event()

    def repeat(client: Client) -> None:
        with closing(client):
            while not is_over.wait(random.uniform(0.5, 1.5) * think_seconds * (1 if client.statement.waits_max == 0 else 2)):
                with client.turn:
                    client.attempt()

    threads = [threading.Thread(target=repeat, args=(client,), daemon=True) for client in clients]
    for thread in threads:
        thread.start()
    try:
        yield clients
    finally:
        is_over.set()
    for thread in threads:
        thread.join()


def await_all(clients: list[Client]) -> None:
    since = time.monotonic()
    while waiting := [client for client in clients if not client.successes(since)]:
        if time.monotonic() > since + RECOVERY_SECONDS_MAX:
            sys.exit("\n".join(f"error: {client} fails with all regions there: {client.attempts[-1:]}" for client in waiting))
        time.sleep(0.2)


def lose(kind: str, region: str, seconds: int, cluster: Cluster, links: Links, clients: list[Client]) -> Iterator[str]:
    forecast = cluster.forecast(region)
    with ExitStack() as held:
        # A row that is being written when its voters go cannot be read, and no forecast knows that row.
        if ("prices", "writes") in forecast:
            for client in clients:
                if client.statement.uses.get("prices", Use.READ) != Use.READ:
                    held.enter_context(client.turn)
            time.sleep(NOTICE_SECONDS)
        if kind == "kill":
            cluster.kill(region)
        else:
            links.isolated = set(cluster.nodes(region))
    began = time.monotonic()
    time.sleep(seconds)
    outage = verdicts.Outage(region, forecast, began, time.monotonic())
    links.isolated = set()
    if kind == "kill":
        cluster.restart(region)
    await_all(clients)
    others = [client for client in clients if client.region != region]
    stopping = sum(client.statement.stops(client.region, forecast) for client in others)
    pause = max(outage.pause(client) for client in others if client.statement.waits_max == 0)
    print(
        f"{kind} {region}: the forecast stops {stopping} of {len(others)} clients elsewhere; regional ones pause for "
        f"{pause:.1f} s at most; all serve {time.monotonic() - outage.ended:.0f} s after the end",
        flush=True,
    )
    for client in others:
        yield from outage.problems(client)
    yield from verdicts.misplaced_values(cluster)


def problems(cluster: Cluster, links: Links, rounds: int, seconds: int, think_seconds: float) -> Iterator[str]:
    with load(cluster, think_seconds) as clients:
        await_all(clients)
        for kind, region in itertools.islice(itertools.cycle(FAULTS), rounds):
            yield from lose(kind, region, seconds, cluster, links, clients)
    print(f"{sum(len(client.successes()) for client in clients):,} statements were acknowledged")
    yield from verdicts.lost_rows(clients)
    yield from verdicts.stale_prices(clients)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("interrupted"))
    parser = argparse.ArgumentParser(prog="faults regions", description=__doc__)
    add_options(parser, round_trip_ms=80)
    parser.add_argument("--sql-port", type=int, default=27_000, help="of node 1 (default 27000)")
    parser.add_argument("--rounds", type=int, default=len(FAULTS), help=f"how many outages (default {len(FAULTS)})")
    parser.add_argument("--outage-seconds", type=int, default=20, help="(default 20; a region of one node needs 40)")
    parser.add_argument("--think-seconds", type=float, default=1, help="between the statements of a client (default 1)")
    options = parser.parse_args()
    if options.rounds < 1 or options.outage_seconds <= verdicts.PAUSE_SECONDS_MAX:
        parser.error(f"--rounds must be positive, and --outage-seconds above {verdicts.PAUSE_SECONDS_MAX}")
    links = Links(options.sql_port, len(REGIONS) * options.zones)
    directory = Path(tempfile.mkdtemp(prefix="apus-faults-"))
    print(f"data in {directory}; it is removed if all is right", flush=True)
    cluster = Cluster(directory, options.sql_port, options.zones, options.round_trip_ms, {"APUS_MEMBERS": links.members})
    count = 0
    try:
        cluster.start(builds=False)
        cluster.load(options.price_voters)
        for problem in problems(cluster, links, options.rounds, options.outage_seconds, options.think_seconds):
            print(f"  PROBLEM: {problem}", flush=True)
            count += 1
    finally:
        cluster.stop()
    if count:
        sys.exit(f"{count} problems")
    shutil.rmtree(directory)
    print("all is right")


if __name__ == "__main__":
    main()
