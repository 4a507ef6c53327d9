"""The servers of a comparison, and a session on each that has the same tables and rows."""

from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from parts.judging.definitions import TABLESPACES
from parts.judging.ways import administer, tablespaces
from parts.regression import servers
from parts.regression.client import Session

from . import traps
from .clinic import Clinic
from .shop import LOGIN, REGIONAL, ROLE, Shop, must

OTHER_PLANS = "SET enable_hashjoin = off; SET enable_hashagg = off; SET enable_seqscan = off"
# Where a value may fail, PostgreSQL has to answer with each of these, and with its own choice.
PLANS = (
    "enable_hashjoin = off, enable_mergejoin = off, enable_hashagg = off, enable_seqscan = off",
    "enable_nestloop = off, enable_mergejoin = off, enable_indexscan = off, enable_bitmapscan = off",
    "enable_nestloop = off, enable_hashjoin = off, plan_cache_mode = force_generic_plan",
    "enable_hashjoin = off, enable_mergejoin = off, enable_indexscan = off, enable_bitmapscan = off",
)
RULES = (
    "filter_pushdown",
    "decorrelation",
    "listed_subqueries",
    "known_values",
    "pruning",
    "limit_below_window",
    "late_subqueries",
    "late_rows",
)
# The server and the settings of each way to run a statement.
WAYS = {
    "apus": ("single", ""),
    "unoptimized": ("single", "SET apus.optimize = off"),
    "spilling": ("single", "SET work_mem = '64kB'"),
    "without-rule": ("single", "SET apus.disabled_rule = {rule}"),
    "hashing": ("single", "SET enable_nestloop = off; SET enable_sort = off"),
    "split": ("split", ""),
    "looping": ("split", "SET enable_hashjoin = off; SET enable_hashagg = off"),
    "spread": ("spread", ""),
    "regional": ("regional", ""),
    "gathering": ("colocated", "SET force_parallel_mode = on"),
    "self-check": ("postgresql", OTHER_PLANS),
}
# With the way that only the benchmark has.
ALL_WAYS = WAYS | {"thirds": ("thirds", "")}


def spares_rows(way: str, seed: int, shapes: frozenset[str]) -> bool:
    """Whether the way has the rules that keep a statement of these shapes from computing the values that it leaves out."""
    lacking = RULES[seed % len(RULES)] if way == "without-rule" else None
    if lacking == "filter_pushdown":
        return False
    return "derived" not in shapes or (way != "unoptimized" and lacking not in ("pruning", "late_subqueries"))


@contextmanager
def sessions(
    schema: Shop | Clinic, ways: list[str], port: int, timeout: float, dialect: int = servers.DIALECTS[0]
) -> Iterator[tuple[Session, dict[str, Session]]]:
    """PostgreSQL's session, and that of each way."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(TemporaryDirectory(prefix="apus-queries-")))
        directory.chmod(0o755)
        settings = "-c max_parallel_workers_per_gather=0 -c random_page_cost=1.1 -c work_mem=64MB"
        starts = {
            "postgresql": servers.postgresql(directory, port + 10, settings, servers.programs_of(dialect)),
            "single": servers.apus(directory / "single", port, 1, is_built=True),
            "split": servers.apus(directory / "split", port + 1, 3, is_built=True),
            "spread": servers.apus(directory / "spread", port + 4, 3, is_built=True),
        }
        running: dict[str, servers.Server] = {}
        loaded: set[str] = set()

        def connect(layout: str, settings: str) -> Session:
            name = {"colocated": "spread", "thirds": "single", "regional": "split"}.get(layout, layout)
            first_database = "postgres" if name == "postgresql" else "apus"
            if name not in running:
                running[name] = stack.enter_context(starts[name])
                administer(running[name], first_database, f"CREATE ROLE {ROLE}", *(tablespaces() if name == "split" else []))
            server = running[name]
            if layout not in loaded:
                loaded.add(layout)
                administer(server, first_database, *servers.creation(layout, dialect))
                with closing(Session(server.port, layout, timeout=600)) as loader:
                    places = {"split": TABLESPACES, "spread": ("pg_default",), "thirds": ("pg_default",)}.get(layout, ())
                    if isinstance(schema, Shop):
                        schema.load(loader, places, is_distributed=layout == "colocated")
                        traps.load(schema, loader, places)
                        for sql in REGIONAL if layout == "regional" else ():
                            must(loader, sql)
                    else:
                        schema.load(loader, places)
            session = stack.enter_context(closing(Session(server.port, layout, timeout + 60)))
            own = settings.format(rule=RULES[schema.seed % len(RULES)])
            must(session, f"{LOGIN}; {own}; SET statement_timeout = {int(timeout * 1000)}")
            return session

        yield connect("postgresql", ""), {way: connect(*ALL_WAYS[way]) for way in ways}
