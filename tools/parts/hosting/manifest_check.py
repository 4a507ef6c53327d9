"""Checks cluster/kubernetes/apus.yaml, which needs no operator."""

import shutil

from .hosts import ROOT, Failure, Host, require, wait_until
from .kubelet import Kubelet
from .manual import commands

ROWS = 100


class ManifestCheck:
    def __init__(self, kubelet: Kubelet, office: Host) -> None:
        self.kubelet, self.office = kubelet, office
        self.rows = 0

    def await_pods(self, count: int) -> None:
        wait_until(f"{count} pods are ready", lambda: len(self.kubelet.ready({"app.kubernetes.io/name": "apus"})) == count, 180)

    def sql(self, ordinal: int, statement: str) -> str:
        """Through a pod, under the name of the service."""
        target = f"host=apus-sql.apus.svc hostaddr={self.kubelet.pods[f'apus-{ordinal}'].host.address} port=5433 user=apus"
        target += " sslmode=verify-full sslrootcert=authority/ca.crt"
        return self.office.run(f"PGPASSWORD=$(cat password) psql -XqAt -v ON_ERROR_STOP=1 '{target}'", stdin=statement)

    def write_and_count(self, ordinal: int) -> None:
        self.sql(ordinal, f"INSERT INTO notes SELECT generate_series({self.rows + 1}, {self.rows + ROWS})")
        self.rows += ROWS
        count = int(self.sql(ordinal, "SELECT count(*) FROM notes"))
        require(count == self.rows, f"apus-{ordinal} has {count} of {self.rows} rows")

    def evict(self, name: str) -> bool:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            self.kubelet.plane.request("POST", f"pods/{name}/eviction", eviction)
        except Failure as failure:
            require("disruption budget" in str(failure), str(failure))
            return False
        return True

    def start(self, zones: dict[str, str]) -> None:
        shutil.copy(ROOT / "cluster/kubernetes/apus.yaml", self.office.home)
        self.office.run(commands("Kubernetes.md", "Without the operator")[0])
        self.office.run("kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f apus.yaml")
        self.await_pods(3)
        used = [zones[self.kubelet.pods[f"apus-{ordinal}"].spec["nodeName"]] for ordinal in range(3)]
        known = self.sql(0, "SELECT zone FROM sys.nodes WHERE region = 'eu-1' ORDER BY node").split()
        require(known == used and len(set(used)) == 3, f"the pods are in {used}, and the cluster says {known}")
        self.sql(0, "CREATE TABLE notes (id int PRIMARY KEY) SPLIT INTO 6 TABLETS")
        self.write_and_count(1)
        redis = "redis-cli -h apus-sql.apus.svc -p 6433 --tls --cacert authority/ca.crt --user apus --pass $(cat password)"
        require(self.office.run(f"{redis} incr visits") == "1", "the Redis port does not serve")

    def move_one(self) -> None:
        wait_until("the budget allows an eviction", lambda: self.evict("apus-1"))
        require(not self.evict("apus-2"), "the budget allows a second eviction")
        self.await_pods(2)
        self.write_and_count(0)
        self.await_pods(3)
        require("apus-1" not in self.kubelet.unclean_ends, "apus-1 has not ended with 0")
        # Now a majority needs node 1, which has kept running, to reach node 2 at its new address.
        self.kubelet.power_off("apus-2")
        self.write_and_count(0)
        self.await_pods(3)

    def grow_shrink_and_grow(self) -> None:
        scale = "kubectl -n apus scale statefulset apus --replicas"
        self.office.run(f"{scale} 4")
        self.await_pods(4)
        self.write_and_count(3)
        wait_until("node 4 has left", lambda: self.sql(0, "SELECT apus_decommission_node(4)"), 300)
        self.office.run(f"{scale} 3; kubectl -n apus delete pvc data-apus-3; {scale} 4")
        self.await_pods(4)
        require(self.sql(3, "SELECT max(node) FROM sys.nodes") == "5", "the new pod is not node 5")

    def move_all(self) -> None:
        self.kubelet.power_off(*(f"apus-{ordinal}" for ordinal in range(4)))
        self.await_pods(4)
        for ordinal in range(4):
            self.write_and_count(ordinal)

    def run(self, zones: dict[str, str]) -> None:
        self.start(zones)
        self.move_one()
        self.grow_shrink_and_grow()
        self.move_all()
        print(f"the manifest holds: all {self.rows} rows are there")
