"""The ways in which a case runs beside PostgreSQL, and the servers that they need."""

import json
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from parts.regression import servers
from parts.regression.client import Session
from parts.regression.servers import Server

from .bench import DATABASE, REWRITE, Bench, Failed
from .definitions import TABLESPACES
from .model import ROLE
from .text import Sharding


@dataclass(frozen=True)
class Way:
    name: str
    meaning: str
    settings: str = ""
    has_empty_triggers: bool = False
    sharding: Sharding = Sharding.NONE

    @property
    def is_split(self) -> bool:
        """Whether it needs three nodes."""
        return self.sharding != Sharding.NONE

    @property
    def prelude(self) -> list[str]:
        """What a script needs on Apus."""
        return [self.settings] if self.settings else tablespaces() if self.sharding in (Sharding.SPLIT, Sharding.REGIONAL) else []


SELF_CHECK = Way("self-check", "PostgreSQL with yet another order of rows and other plans; a difference is a false alarm")
WAYS = (
    Way("apus", "Apus on one node"),
    Way("unoptimized", "with apus.optimize = off", settings="SET apus.optimize = off"),
    Way("triggers", "with empty triggers on every table", has_empty_triggers=True),
    Way("split", "with tables and indexes split over tablets on two nodes, through a third node", sharding=Sharding.SPLIT),
    Way("distributed", "with tables in a colocation group on three nodes", sharding=Sharding.DISTRIBUTED),
    Way("regional", "with regional tables on two nodes, through a third node", sharding=Sharding.REGIONAL),
)


def tablespaces() -> list[str]:
    statements = []
    for name in TABLESPACES:
        block = {"cloud": "local", "region": "local", "zone": name[-1], "min_num_replicas": 1}
        placement = json.dumps({"num_replicas": 1, "placement_blocks": [block]})
        statements.append(f"CREATE TABLESPACE {name} WITH (replica_placement = '{placement}')")
    return statements


def administer(server: Server, database: str, *statements: str) -> None:
    with closing(Session(server.port, database, timeout=120)) as session:
        for sql in statements:
            if (answer := session.run(sql)).state:
                raise Failed(sql, answer)


@contextmanager
def benches(
    ways: list[Way], directory: Path, port: int, timeout: float, reads_stream: bool, dialect: int
) -> Iterator[tuple[Bench, dict[Way, Bench]]]:
    """PostgreSQL's bench, and that of each way."""
    common = (*servers.creation(DATABASE, dialect), f"CREATE ROLE {ROLE}")
    # A rule that keeps the rows from the client's node also keeps their stream from it.
    spaces = [f"CREATE TABLESPACE {name} WITH (survive = 'zone')" for name in TABLESPACES] if reads_stream else tablespaces()
    with ExitStack() as stack:
        programs = servers.programs_of(dialect)
        postgresql = stack.enter_context(servers.postgresql(directory, port + 10, "-c wal_level=logical", programs))
        administer(postgresql, "postgres", *common)
        administer(postgresql, DATABASE, REWRITE)
        reference = stack.enter_context(closing(Bench(postgresql, timeout, "SET deadlock_timeout = '50ms'")))
        clusters: dict[bool, Server] = {}
        found = {}
        for way in ways:
            if way == SELF_CHECK:
                found[way] = reference
                continue
            if way.is_split not in clusters:
                home, nodes, first = (directory / "split", 3, port + 1) if way.is_split else (directory / "single", 1, port)
                clusters[way.is_split] = stack.enter_context(servers.apus(home, first, nodes, is_built=True))
                administer(clusters[way.is_split], "apus", *common, *(spaces if way.is_split else []))
            if way.settings:
                # SET takes any name with a dot, so an older program would run this way with its optimizations.
                administer(clusters[way.is_split], DATABASE, "SHOW apus.optimize")
            bench = Bench(clusters[way.is_split], timeout, way.settings, is_apus=True, sharding=way.sharding)
            found[way] = stack.enter_context(closing(bench))
        for bench in (reference, *found.values()):
            bench.reads_stream = reads_stream
        yield reference, found
