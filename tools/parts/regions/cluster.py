"""A local cluster whose nodes claim three regions."""

import argparse
import itertools
import json
import os
import re
import signal
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from parts.capacity.clients import Database
from parts.clusters import LocalCluster, exit_on_failure
from parts.hosting.hosts import ROOT, Failure
from parts.regions import application
from parts.regions.application import REGIONS

SCRIPTS = ROOT / "cluster"


def add_options(parser: argparse.ArgumentParser, round_trip_ms: int) -> None:
    parser.add_argument("--price-voters", choices=REGIONS, help="their one region (default: a voter in each)")
    parser.add_argument("--zones", type=int, choices=(1, 3), default=3, help="nodes in each region (default 3)")
    parser.add_argument(
        "--round-trip-ms", type=int, default=round_trip_ms, help=f"between any two regions (default {round_trip_ms})"
    )


@dataclass
class Cluster:
    directory: Path
    port: int
    zones: int
    round_trip_ms: int
    environment: dict[str, str] = field(default_factory=dict)

    def nodes(self, region: str) -> range:
        return range(REGIONS.index(region) + 1, len(REGIONS) * self.zones + 1, len(REGIONS))

    def ports(self, region: str) -> list[int]:
        return [self.port + node - 1 for node in self.nodes(region)]

    @property
    def _local(self) -> LocalCluster:
        return LocalCluster(self.directory / "data", environment=os.environ | self.environment)

    @exit_on_failure()
    def script(self, name: str, *arguments: str) -> str:
        return self._local.script(name, *arguments)

    @exit_on_failure()
    def start(self, builds: bool) -> None:
        lines = ["nodes:"]
        lines += [f"  - {{cloud: sky, region: {r}, zone: {r}{zone}}}" for zone in range(self.zones) for r in REGIONS]
        lines += ["round_trips:"]
        lines += [f"  - {{between: [{a}, {b}], ms: {self.round_trip_ms}}}" for a, b in itertools.combinations(REGIONS, 2)]
        topology = self.directory / "topology.yaml"
        topology.write_text("\n".join(lines) + "\n")
        self._local.start(self.port, "--topology", topology, builds=builds)

    def stop(self) -> None:
        with suppress(Failure):
            self._local.script("stop")

    def load(self, price_voters: str | None = None) -> None:
        """With `price_voters`, the price list has all its voters in that region."""
        first = Database(self.port)
        if not price_voters:
            first.run("ALTER TABLESPACE pg_default SET (survive = 'region')")
        for region in REGIONS:
            block = {"cloud": "sky", "region": region, "zone": "*", "min_num_replicas": self.zones}
            rule = json.dumps({"num_replicas": self.zones, "placement_blocks": [block]})
            first.run(f"CREATE TABLESPACE {region} WITH (replica_placement = '{rule}')")
            if region == price_voters:
                first.run(f"ALTER TABLESPACE pg_default SET (replica_placement = '{rule}')")
                readers = json.dumps({"num_replicas": "all"})
                first.run(
                    f"CREATE TABLESPACE pg_reference WITH (replica_placement = '{rule}', read_replica_placement = '{readers}')"
                )
        first.run(*application.schema())
        for region in REGIONS:
            Database(self.ports(region)[0]).run(*application.rows(region))
            Database(self.ports(region)[0], f"jobs_{region}").run(*application.JOBS)
        first.run("ANALYZE")
        # Applying the present placement waits until all replicas are in their places.
        placement = self.directory / "placement.yaml"
        placement.write_text(self.script("apus", "placement", "show"))
        self.script("apus", "placement", "apply", str(placement))

    def kill(self, region: str) -> None:
        for node in self.nodes(region):
            os.kill(int((self.directory / f"data/node{node}/apus.pid").read_text()), signal.SIGKILL)

    def restart(self, region: str) -> None:
        for node in self.nodes(region):
            self.script("node", str(node), "start", "--no-wait")

    def forecast(self, region: str) -> set[tuple[str, str]]:
        """The tables that stop without a region, each with the words for what stops."""
        lines = self.script("apus", "placement", "explain", "--without", region).splitlines()
        cells = [re.split(r"  +", line) for line in lines]
        return {(row[0].removeprefix("public."), row[1]) for row in cells if len(row) == 3}

    def planted_files(self, node: int) -> dict[str, Path]:
        """For each region, a file of the node that has its planted value."""
        found: dict[str, Path] = {}
        for directory, _, names in os.walk(self.directory / f"data/node{node}"):
            for path in (Path(directory, name) for name in names):
                # A compaction may remove it meanwhile.
                with suppress(FileNotFoundError):
                    content = path.read_bytes()
                    found |= {region: path for region in REGIONS if application.planted(region).encode() in content}
        return found
