"""Makes an unchanged Django application regional, on the cluster of cluster/topologies/eu-and-us.yaml.

It migrates, fills the tables, applies a placement file under load, and migrates again. Django must find the schema as it is
without that file. Then each side is cut off in turn: exactly those requests must stop that the forecast has named.
Before that, it checks that copies of a database keep its regional tables.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path

from parts.capacity.clients import Database
from parts.hosting.clients import install_django
from parts.hosting.hosts import Failure, require, wait_until
from parts.regions.application import Use, planted
from parts.regions.cluster import SCRIPTS, Cluster
from parts.regions.copies import require_copies
from parts.regions.links import Links

SITE = Path(__file__).parent / "site"
NODES = {"eu": (1, 2, 3), "us": (4, 5, 6), "third": (7,)}
REGIONS = {"eu": "eu-west-1", "us": "us-east-1"}
COUNTRIES = {"eu": "DE", "us": "US"}
OTHER = {"eu": "us", "us": "eu"}
# The shortest round trip across the Atlantic.
CROSSING_SECONDS = 0.07

CUSTOMER = {"store_account@{r}": Use.READ}
PRICES = {"store_product": Use.READ}
ORDER = {f"store_{table}@{{r}}": Use.INSERT for table in ("order", "line", "payment")} | CUSTOMER | PRICES
# What each request does to the tables, in the client's region {r} and in the {other} one. These wait for no other region.
LOCAL = {
    "use a session": {"django_session@{r}": Use.UPDATE} | CUSTOMER,
    "log in and out": {"store_visit@{r}": Use.INSERT} | CUSTOMER,
    "browse": PRICES,
    "order": ORDER,
    "cancel an order": ORDER | {"store_order@{r}": Use.DELETE},
    "list orders": dict.fromkeys(ORDER, Use.READ),
    "favour": {"store_account_favourites@{r}": Use.INSERT} | CUSTOMER | PRICES,
    "review": {"store_review@{r}": Use.INSERT} | CUSTOMER | PRICES,
    "edit the profile": {"store_account@{r}": Use.UPDATE},
}
REQUESTS = {
    "sign up": {"store_account@{r}": Use.INSERT, "django_session@{r}": Use.INSERT},
    **LOCAL,
    "move": {"store_account@{r}": Use.UPDATE, "store_account@{other}": Use.UPDATE},
    "visit from abroad": {"store_account@{other}": Use.READ},
    "raise a price": {"store_product": Use.UPDATE},
    "import an order": {"store_order@{r}": Use.SUPPLY},
}


class Project:
    """A copy of the application, since Django writes its migrations beside it."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.release = 1
        self._python = install_django()
        self._home = shutil.copytree(SITE, cluster.directory / "site")

    def start(self, *arguments: str, region: str = "eu", database: str = "apus") -> subprocess.Popen[str]:
        environment = os.environ | {
            "DJANGO_SETTINGS_MODULE": "store.settings",
            "PGHOST": "127.0.0.1",
            "PGPORT": str(self.cluster.port + NODES[region][0] - 1),
            "PGUSER": "apus",
            "PGDATABASE": database,
            "RELEASE": str(self.release),
            "COUNTRY": COUNTRIES[region],
            "ABROAD": COUNTRIES[OTHER[region]],
            "PLANTED": planted(region),
        }
        command = [str(self._python), "-m", "django", *arguments]
        return subprocess.Popen(
            command, cwd=self._home, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )

    def manage(self, *arguments: str, database: str = "apus") -> str:
        process = self.start(*arguments, database=database)
        output, _ = process.communicate()
        require(process.returncode == 0, f"{' '.join(arguments)} has failed: {output}")
        return output

    def migrate(self) -> None:
        """Also in a database that no placement file names."""
        self.manage("makemigrations", "store", "--no-input")
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda database: self.manage("migrate", database=database), ("apus", "plain")))

    def require_same_schema(self) -> None:
        self.manage("makemigrations", "--check")
        regional, plain = (self.manage("inspectdb", database=database) for database in ("apus", "plain"))
        require(regional == plain, f"inspectdb finds\n{regional}\nin place of\n{plain}")


class Server:
    """The application in one region."""

    def __init__(self, project: Project, region: str, orders: list[int]) -> None:
        self.region = region
        self._orders = orders
        self._process = project.start("shell", "-v0", "-c", "from store.server import serve; serve()", region=region)

    def close(self) -> None:
        self._process.communicate()

    def ask(self, request: str) -> tuple[str | None, float]:
        """The error, and the seconds of the slowest statement."""
        assert self._process.stdin and self._process.stdout
        print(request, file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            sys.exit(f"error: '{request}' has ended the application in {self.region}")
        result, error, seconds = json.loads(line)
        if request == "order" and not error:
            self._orders.append(result)
        return error, seconds

    def serves(self, request: str, within: float = 3600) -> bool:
        error, seconds = self.ask(request)
        require(not error and seconds < within, error or f"a statement takes {seconds:.3f} s")
        return True

    def await_all(self) -> None:
        for request in REQUESTS:
            wait_until(f"'{request}' is served in {self.region}", partial(self.serves, request))


@contextmanager
def servers(project: Project, orders: list[int]) -> Iterator[list[Server]]:
    with ExitStack() as stack:
        yield [stack.enter_context(closing(Server(project, region, orders))) for region in REGIONS]


def apply_under_load(project: Project, orders: list[int]) -> None:
    """A transaction that meets the conversion of its tables may have to run again."""
    is_done = threading.Event()

    def load(server: Server) -> list[str | None]:
        errors = []
        while not is_done.is_set():
            errors += [server.ask(request)[0] for request in LOCAL]
        return errors

    with servers(project, orders) as both, ThreadPoolExecutor() as pool:
        for server in both:
            server.serves("fill")
            server.serves("sign up")
        loads = [pool.submit(load, server) for server in both]
        try:
            wait_until("both sides order", lambda: len(orders) > 3)
            project.cluster.script("apus", "placement", "apply", str(SITE / "placement.yaml"))
        finally:
            is_done.set()
        answers = [error for each in loads for error in each.result()]
    errors = [error for error in answers if error]
    print(f"applied beside {len(answers)} requests, of which {len(errors)} have to run again", flush=True)
    require(all(error.startswith("40") for error in errors), f"the requests have failed with {set(errors)}")


def cut_off(lost: str, server: Server, cluster: Cluster, links: Links) -> None:
    forecast = cluster.forecast(REGIONS[lost])
    stopping = [
        request
        for request, uses in REQUESTS.items()
        if any((name.format(r=server.region, other=lost), words) in forecast for name, use in uses.items() for words in use.value)
    ]
    print(f"without {lost}, the forecast stops: {', '.join(stopping)}", flush=True)
    require(not set(stopping) & set(LOCAL), "the forecast stops a request for a customer of the client's region")
    links.isolated = set(NODES[lost])
    for request in REQUESTS:
        if request not in stopping:
            wait_until(f"'{request}' goes on without {lost}", partial(server.serves, request))
    for request in stopping:
        error, _ = server.ask(request)
        require(REGIONS[lost] in (error or ""), f"without {lost}, '{request}' gets {error or 'an answer'}")
    links.isolated = set()


def is_placed(cluster: Cluster) -> bool:
    for region, nodes in NODES.items():
        for node in nodes:
            files = cluster.planted_files(node)
            require(set(files) == {region} & set(REGIONS), f"node {node} in {region} has the values {files}")
    return True


def run(cluster: Cluster, links: Links) -> None:
    database = Database(cluster.port)
    database.run("CREATE DATABASE plain")
    project = Project(cluster)
    orders: list[int] = []
    project.migrate()
    apply_under_load(project, orders)
    project.require_same_schema()
    project.release = 2
    project.migrate()
    project.require_same_schema()
    print("both releases have migrated, and have the schema of a database without placement", flush=True)
    with servers(project, orders) as both:
        for server in both:
            server.await_all()
            for request in LOCAL:
                is_local = partial(server.serves, request, CROSSING_SECONDS)
                wait_until(f"'{request}' waits for no other region than {server.region}", is_local)
        for server in both:
            cut_off(OTHER[server.region], server, cluster, links)
            for each in both:
                each.await_all()
    stored = {row[0] for row in database.run("SELECT order_id FROM store_payment")}
    require(stored >= set(map(str, orders)), "an acknowledged order is lost")
    damage = database.run("SELECT unnest(apus_check(oid::regclass)) FROM pg_class WHERE relname ~ '^store' AND relkind = 'r'")
    require(not damage, f"apus_check finds {damage}")
    wait_until("each side's values are only in its own files", partial(is_placed, cluster))


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("interrupted"))
    parser = argparse.ArgumentParser(prog="faults django", description=__doc__)
    parser.add_argument("--sql-port", type=int, default=6_100, help="of node 1 (default 6100)")
    port = parser.parse_args().sql_port
    links = Links(port, sum(map(len, NODES.values())))
    directory = Path(tempfile.mkdtemp(prefix="apus-django-"))
    print(f"data in {directory}; it is removed if all is right", flush=True)
    cluster = Cluster(directory, port, zones=3, round_trip_ms=80, environment={"APUS_MEMBERS": links.members})
    try:
        require_copies(directory, port + 10)
        cluster.script("start", "--topology", str(SCRIPTS / "topologies/eu-and-us.yaml"), "--sql-port", str(port), "--no-build")
        run(cluster, links)
    except Failure as failure:
        sys.exit(f"error: {failure}")
    finally:
        cluster.stop()
    shutil.rmtree(directory)
    print("all is right")


if __name__ == "__main__":
    main()
