"""Checks the chart and the operator. Each stage begins with a ready cluster of any size."""

import base64
import json
import random
import re
import time

from .control_plane import Object, install
from .hosts import ROOT, Failure, Host, require, wait_until
from .kubelet import Kubelet, repeating
from .manual import commands
from .pod import Pod
from .transfers import SCHEMA, Transfers

CLUSTERS = "/apis/apus.db/v1/namespaces/apus/apusclusters"
STAGES = (
    "upgrade",
    "sizes",
    "regrowth",
    "refusals",
    "volumes",
    "roles",
    "logins",
    "absence",
    "certificates",
    "load",
    "zones",
    "losses",
    "backups",
    "adoption",
)


class OperatorCheck:
    def __init__(self, kubelet: Kubelet, office: Host, seed: int, release: str) -> None:
        self.kubelet, self.plane, self.office, self.release = kubelet, kubelet.plane, office, release
        self.chance = random.Random(seed)
        self.transfers = Transfers(office, self.psql("main"), self.chance)
        self.killed_at: set[str] = set()
        self.read: dict[Pod, int] = {}
        self.lost_claims: set[str] = set()

    def psql(self, cluster: str, program: str = "psql -XqAt -v ON_ERROR_STOP=1") -> str:
        target = f"host={cluster}-sql.apus.svc port=5433 user=apus sslmode=verify-full sslrootcert=ca.crt connect_timeout=10"
        return f"PGPASSWORD=$(cat password) {program} '{target}'"

    def sql(self, statement: str, cluster: str = "main") -> str:
        return self.office.run(self.psql(cluster), stdin=statement)

    def apus(self, command: str) -> str:
        return self.office.run(self.psql("main", f"apus {command} -d"))

    def nodes(self, condition: str = "true") -> list[int]:
        return sorted(map(int, self.sql(f"SELECT node FROM sys.nodes WHERE {condition}").split()))

    def pods(self) -> list[Pod]:
        return self.kubelet.ready({"apus.db/cluster": "main"})

    def change(self, **spec: object) -> None:
        self.plane.request("PATCH", f"{CLUSTERS}/main", {"spec": spec})

    def create(self, name: str, spec: Object) -> None:
        self.plane.request(
            "POST", CLUSTERS, {"apiVersion": "apus.db/v1", "kind": "ApusCluster", "metadata": {"name": name}, "spec": spec}
        )

    def await_status(self, cluster: str = "main", **patterns: object) -> None:
        def matches() -> bool:
            resource = self.plane.request("GET", f"{CLUSTERS}/{cluster}")
            status = resource.get("status", {})
            status |= {condition["type"]: condition["status"] for condition in status.pop("conditions", [])}
            wanted = patterns | {"observedGeneration": resource["metadata"]["generation"]}
            require(all(re.fullmatch(str(pattern), str(status.get(name))) for name, pattern in wanted.items()), str(status))
            return True

        wait_until(f"the status of {cluster} has {patterns}", matches, 600)

    def settle(self, size: int, **spec: object) -> None:
        self.change(size=size, **spec)
        self.await_status(Ready=True, readyNodes=size, survives="zone")
        names = {f"main-{node}" for node in self.nodes()}
        require(len(names) == size and not self.nodes("is_leaving"), f"the members are {names}")
        wait_until(f"only {names} have claims", lambda: self.claims().keys() == names)

    def claims(self) -> dict[str, Object]:
        return self.plane.all("persistentvolumeclaims?labelSelector=apus.db/cluster=main")

    def limit_pods(self, nodes: int) -> None:
        """Makes a quota with room for so many nodes, and the operator."""
        self.plane.request("POST", "resourcequotas", {"metadata": {"name": "full"}, "spec": {"hard": {"pods": nodes + 1}}})
        wait_until("the quota counts", lambda: self.plane.request("GET", "resourcequotas/full")["status"].get("used"))

    def kill_operator(self) -> None:
        """The operator logs a step just before it. So the kill comes within the step, or soon after it."""
        for name, pod in list(self.kubelet.pods.items()):
            if "operator" in name and pod.is_running and not pod.is_ending:
                text = pod.log.read_text()
                steps = set(re.findall(r" apus/(\w+: \w+ing .*)", text[self.read.get(pod, 0) :])) - self.killed_at
                self.read[pod] = len(text)
                if steps:
                    self.killed_at |= steps
                    # Kubernetes holds the budget for two minutes after an eviction that broke off.
                    time.sleep(1 if "restarting" in str(steps) else self.chance.choice([0, 0, 0.02, 0.2]))
                    pod.kill()

    def watch(self) -> None:
        self.transfers.connect(self.pods())
        # A node that is a member before and after the look at the claims needs one.
        try:
            before = self.nodes()
            kept = {name for name, claim in self.claims().items() if "deletionTimestamp" not in claim["metadata"]}
            missing = [node for node in before if f"main-{node}" not in kept | self.lost_claims and node in self.nodes()]
        except Failure:
            return
        require(not missing, f"the volumes of the members {missing} are deleted")

    def start(self) -> None:
        (self.office.home / "cluster").symlink_to(ROOT / "cluster")
        self.office.run(
            "kubectl create namespace apus; kubectl label namespace apus pod-security.kubernetes.io/enforce=restricted"
        )
        self.office.run(commands("Kubernetes.md", "Starting")[0].replace(f"version: {self.release}", "version: old"), seconds=400)
        self.office.run("helm upgrade apus cluster/chart -n apus --reuse-values --set interval=2s,allNamespaces=false --wait")
        for mistake in ("allNamespace=false", "interval=10", "image=apus:1"):
            answer = self.office.run(f"helm template cluster/chart --set image=apus --set {mistake} 2>&1 || true")
            require("specifications of the schema" in answer, f"the chart takes {mistake}")
        self.await_status(Ready=True)
        shown = self.office.run("kubectl -n apus get apus --no-headers").split()
        require(shown[:6] == ["main", "Healthy", "zone", "3", "3", "old"], f"kubectl shows {shown}")
        self.apus("encryption status --check")
        redis = "redis-cli -h main-sql.apus.svc -p 6433 --tls --cacert ca.crt --user apus --pass $(cat password)"
        require(self.office.run(f"{redis} incr visits") == "1", "the Redis port does not serve")
        self.sql(SCHEMA)

    def upgrade(self) -> None:
        """an image that does not exist, the new release, and its finalization"""
        size = len(self.pods())
        self.change(version="missing")
        self.await_status(health="Degraded", survives="nothing", readyNodes=size - 1)
        # Now that pod cannot even be created.
        self.plane.request("POST", "serviceaccounts", {"metadata": {"name": "brief"}})
        self.change(pod={"serviceAccountName": "brief"})

        def pods_with_account() -> list[str]:
            return [name for name, pod in self.plane.all("pods").items() if pod["spec"]["serviceAccountName"] == "brief"]

        wait_until("a pod has the account", pods_with_account)
        self.plane.request("DELETE", "serviceaccounts/brief")
        self.plane.request("DELETE", f"pods/{pods_with_account()[0]}")
        self.await_status(message='.*is not ready: .*"brief" not found')

        def counts_missing_pod() -> bool:
            budget = self.plane.request("GET", "/apis/policy/v1/namespaces/apus/poddisruptionbudgets/main-nodes")["status"]
            return bool(budget["expectedPods"] == size - 1 and budget["disruptionsAllowed"] == 0)

        wait_until("the budget allows no eviction beside the missing pod", counts_missing_pod)
        self.settle(size, version=self.release, pod=None)
        require(all(pod.container["image"].endswith(self.release) for pod in self.pods()), "a pod has the old image")
        require("each can go back" in self.apus("upgrade status"), "the upgrade was finalized unasked")
        self.settle(size, finalizedVersion=self.release)
        require("nothing to finalize" in self.apus("upgrade status"), "the upgrade was not finalized")

    def sizes(self) -> None:
        """3 to 6 to 3 to 5 nodes, with a restart of all pods during the shrink"""
        self.office.run("kubectl -n apus scale apus main --replicas 6")
        self.await_status(Ready=True, readyNodes=6)
        wait_until("all nodes have replicas", lambda: len(self.nodes("replicas > 1")) == 6, 300)
        self.settle(3, settings={"scrub_interval": 80000, "trace_sample_rate": 0.5})
        self.settle(5)

    def regrowth(self) -> None:
        """growth in the middle of a shrink"""
        self.settle(5)
        before = self.nodes()
        wait_until("all nodes have replicas", lambda: self.nodes("replicas > 1") == before, 300)
        self.change(size=3)
        wait_until("a node is drained", lambda: self.nodes("is_leaving"))
        self.settle(6)
        require(set(before) < set(self.nodes()), f"not all of the nodes {before} were taken back")

    def refusals(self) -> None:
        """changes that break a rule, or cannot be made"""
        self.settle(5)
        pods = self.pods()
        self.sql("""CREATE TABLESPACE wide WITH (replica_placement = '{"num_replicas": 5}')""")
        spec = self.plane.request("GET", f"{CLUSTERS}/main")["spec"]
        limits = [{"type": "Container", "max": {"memory": "6Gi"}}]
        self.plane.request("POST", "limitranges", {"metadata": {"name": "cap"}, "spec": {"limits": limits}})
        self.limit_pods(5)
        for field, value, reason in (
            ("size", 4, "tablespace wide"),
            ("size", 1, "3 replicas need as many nodes"),
            ("zones", spec["zones"][:2], "any one zone"),
            ("placement", "cluster: {survive: region}", "any one region"),
            ("placement", "cluster: [", "not YAML"),
            ("storage", {"size": "1Gi"}, "cannot shrink"),
            ("settings", {"lops": 1}, "no setting lops"),
            ("settings", {"host_rules": "/etc/rules"}, "hostRules"),
            ("settings", {"trace_endpoint": "collector"}, "trace_endpoint"),
            ("settings", {"trace_ca_file": "/run/apus/files/ca"}, "needs the entry ca"),
            ("hostRules", "hostssl all all all ldap", "line 1"),
            ("roles", [{"name": "apus"}], "reserved"),
            ("size", 6, "quota full"),
            ("resources", {"limits": {"memory": "8Gi"}}, "6Gi"),
            ("pod", {"priorityClassName": "absent"}, "PriorityClass"),
            ("encryption", None, "turned off"),
            ("encryption", {"secret": "absent"}, "no secret absent"),
            ("resources", {"requests": {"memory": "4GB"}}, "quantities must match"),
            ("pod", {"tolerations": [{"key": "a", "operator": "Exist"}]}, "tolerations"),
        ):
            self.change(**{field: value})
            self.await_status(Accepted=False, health="Healthy", message=f"refused: .*{reason}.*")
            self.change(**{field: dict.fromkeys(value) if field == "settings" and isinstance(value, dict) else spec.get(field)})
        self.plane.request("DELETE", "limitranges/cap")
        self.plane.request("DELETE", "resourcequotas/full")
        self.sql("DROP TABLESPACE wide")
        self.settle(5)
        require(self.pods() == pods, "a refused change has replaced a pod")

    def volumes(self) -> None:
        """a mistyped size, volumes that grow at a restart, and another key for them"""
        self.settle(3)
        self.kubelet.impossible_sizes.add("200Ti")
        size = self.plane.request("GET", f"{CLUSTERS}/main")["spec"]["storage"]["size"]
        self.change(storage={"size": "200Ti"})
        wait_until("the claims ask for it", lambda: all("200Ti" in str(claim["spec"]) for claim in self.claims().values()))
        self.settle(3, storage={"size": size})
        self.kubelet.grows_at_mount = True
        self.settle(3, storage={"size": "1.5Ti"})
        self.kubelet.grows_at_mount = False
        sizes = {claim["status"]["capacity"]["storage"] for claim in self.claims().values()}
        require(sizes == {"1536Gi"}, f"the volumes have {sizes}")
        old = self.apus("encryption status").split()[-1]
        keys = {"key": self.chance.randbytes(32).hex(), "previous-key": self.office.run("cat key")}
        self.plane.request("PATCH", "secrets/main-encryption", {"stringData": {"key": keys["key"]}})
        self.await_status(Accepted=False, health="Healthy", message=".*previous-key")
        self.plane.request("PATCH", "secrets/main-encryption", {"stringData": keys})
        self.await_status(Accepted=True, Ready=False)
        self.settle(3)
        require(old not in self.apus("encryption status"), "a node has the old key")

    def log_in(self, user: str, password: str, database: str) -> str:
        """Returns the session's role, or the error."""
        login = {"PGUSER": user, "PGPASSWORD": password, "PGDATABASE": database}
        target = "host=main-sql.apus.svc port=5433 sslmode=verify-full sslrootcert=ca.crt"
        return self.office.run(f"psql -XAt -c 'SELECT current_user' '{target}' 2>&1 || true", login)

    def roles(self) -> None:
        """declared roles and databases: created, changed, left alone, and dropped"""
        size = len(self.pods())
        self.office.run(commands("Kubernetes.md", "Roles and databases")[0])
        self.await_status(Ready=True)
        password = base64.b64decode(self.plane.request("GET", "secrets/shop-app")["data"]["password"]).decode().strip()
        require(self.log_in("shop_app", password, "shop") == "shop_app", "the role of the manual cannot log in")

        odd, password = "O'd\"d\\; --\u0301", "it's a \\ $$ secret"
        role: Object = {"name": odd, "login": True, "inRoles": ["shop_owner", "pg_monitor"], "passwordSecret": "odd"}
        self.change(roles=[role], databases=[{"name": odd, "owner": odd}])
        self.await_status(Ready=False, message=".*waits for a password in the secret odd")
        self.plane.request("POST", "secrets", {"metadata": {"name": "odd"}, "stringData": {"password": password}})
        self.await_status(Ready=True)
        require(self.log_in(odd, password, odd) == odd, "the role cannot log in")

        role |= {"inRoles": [], "createdb": True, "inherit": False, "connectionLimit": 9, "validUntil": "2999-01-31T01:02:03Z"}
        self.settle(size, roles=[role], databases=[{"name": odd, "owner": "shop_owner", "connectionLimit": 7}])
        found = self.sql(
            "SELECT rolcreatedb, rolconnlimit, pg_has_role(r.oid, 'pg_monitor', 'member'), datdba::regrole, datconnlimit"
            " FROM pg_roles r JOIN pg_database ON datname = rolname WHERE rolname LIKE 'O%'"
        )
        require(found == "t|9|f|shop_owner|7", f"the role and its database are {found}")
        self.plane.request("PATCH", "secrets/odd", {"stringData": {"password": "second"}})
        wait_until("the new password holds", lambda: self.log_in(odd, "second", odd) == odd)

        gone = [{"name": odd, "ensure": "absent"}]
        self.settle(size, roles=gone, databases=gone)
        left = self.sql("SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles").split("\n")
        require(odd not in left and {"shop", "shop_app"} <= set(left), f"the cluster has {left}")
        self.settle(size, roles=None, databases=None)

    def logins(self) -> None:
        """a deleted password, and restarts under a full quota for host rules and a file of settings"""
        size = len(self.pods())
        entries = self.plane.request("GET", "secrets/main-admin")["data"]
        self.plane.request("DELETE", "secrets/main-admin")
        wait_until("the secret is back", lambda: self.plane.request("GET", "secrets/main-admin"))
        require(self.plane.request("GET", "secrets/main-admin")["data"] == entries, "the password has changed")

        self.sql("CREATE USER guest PASSWORD 'guest'")
        self.plane.request("POST", "secrets", {"metadata": {"name": "traces"}, "stringData": {"headers": "Key: value"}})
        traces = {"trace_endpoint": "http://127.0.0.1:4318", "trace_headers_file": "/run/apus/files/headers"}
        self.office.run(commands("Kubernetes.md", "Host rules")[0])
        self.office.run("mkdir .postgresql; for end in crt key; do cp -p me/client.apus.$end .postgresql/postgresql.$end; done")
        self.limit_pods(size)
        rules = "hostssl all guest all reject\nhostssl all all all scram-sha-256"
        self.settle(size, hostRules=rules, files={"secret": "traces"}, settings=traces)
        require("guest" != self.log_in("guest", "guest", "apus"), "the rules have no effect")
        self.plane.request("DELETE", "resourcequotas/full")
        self.settle(size, hostRules=None, files=None, settings=dict.fromkeys(traces))
        require(self.log_in("guest", "guest", "apus") == "guest", "the rules have outlived the spec")
        self.office.run("rm -r .postgresql")
        self.sql("DROP USER guest")

    def absence(self) -> None:
        """the status while the operator runs, and after it has stopped"""

        def observed_at() -> object:
            return self.plane.request("GET", f"{CLUSTERS}/main")["status"]["observedAt"]

        first = observed_at()
        wait_until("the status has a new time", lambda: observed_at() != first)
        self.office.run("kubectl -n apus scale deployment apus-operator --replicas 0")
        self.await_status(health="Unknown", Ready="Unknown", message="the operator has stopped")
        self.office.run("kubectl -n apus scale deployment apus-operator --replicas 1")
        self.await_status(health="Healthy", Ready=True)

    def certificates(self) -> None:
        """a certificate near its end, a further name, a new authority, and the login of the PodMonitor"""
        pods = self.pods()

        def fetch(secret: str, key: str) -> str:
            (self.office.home / key).write_bytes(base64.b64decode(self.plane.request("GET", f"secrets/{secret}")["data"][key]))
            (self.office.home / key).chmod(0o600)
            return key

        def served(pod: Pod, options: str) -> str:
            return self.office.run(f"(openssl s_client -connect {pod.host.address}:8433 || true) | openssl x509 -noout {options}")

        first = served(pods[0], "-serial")
        secret = pods[0].name.removesuffix("-0")
        settings = json.loads((pods[0].volumes["node"] / "apus.yaml").read_text())
        fetch("main-authority", "ca.key")
        node = f"{settings['node']} {settings['sql_advertise']} main-sql.apus.svc --cluster {settings['cluster']}"
        self.office.run(f"apus cert node {node} --days 100 --dir . --out aged")
        aged = {name: (self.office.home / "aged" / name).read_text() for name in ("node.crt", "node.key")}
        self.plane.request("PATCH", f"secrets/{secret}", {"stringData": aged})
        wait_until("it is renewed", lambda: first != served(pods[0], "-serial") and served(pods[0], f"-checkend {300 * 86400}"))
        self.change(tls={"names": ["db.example.com"]})
        wait_until("all have the name", lambda: all("db.example.com" in served(pod, "-ext subjectAltName") for pod in pods))
        issuer = served(pods[0], "-issuer")
        self.office.run("apus cert authority --renew --dir .")
        renewed = {name: (self.office.home / name).read_text() for name in ("ca.crt", "ca.key")}
        self.plane.request("PATCH", "secrets/main-authority", {"stringData": renewed})
        wait_until(
            "all trust both", lambda: all((pod.volumes["node"] / "ca.crt").read_text() == renewed["ca.crt"] for pod in pods)
        )
        for pod in pods:
            require(served(pod, "-issuer") == issuer, "a certificate has not waited for the kubelets")
            # This spares the wait of five minutes.
            release = {"metadata": {"annotations": {"apus.db/held-until": "0"}}}
            self.plane.request("PATCH", f"secrets/{pod.name.removesuffix('-0')}", release)
        wait_until("the new authority has signed all", lambda: all(served(pod, "-issuer") != issuer for pod in pods))
        require(self.pods() == pods, "the renewal has replaced a pod")

        render = "helm template cluster/chart -s templates/monitors.yaml --set 'image=apus,podMonitors[0].cluster=main'"
        monitor = json.loads(self.office.run(f"{render} | kubectl label --local -f - a=b -o json"))["spec"]
        tls = monitor["podMetricsEndpoints"][0]["tlsConfig"]
        files = {"cacert": tls["ca"]["secret"], "cert": tls["cert"]["secret"], "key": tls["keySecret"]}
        login = " ".join(f"--{option} {fetch(entry['name'], entry['key'])}" for option, entry in files.items())
        address = self.kubelet.ready(monitor["selector"]["matchLabels"])[0].host.address
        page = self.office.run(f"curl -fsS {login} --connect-to ::{address}: https://{tls['serverName']}:8433/metrics")
        require("apus_sql_statements_total" in page, "the monitor gets no metrics")

    def load(self) -> None:
        """growth under load, and shrinking after it"""
        self.settle(3, autoscaling={"maxSize": 5, "requestsPerNode": 150, "growAfterSeconds": 12, "shrinkAfterSeconds": 12})
        # A busy machine reaches the rate, too.
        (self.office.home / "read.sql").write_text(r"SELECT 1 \; " * 49 + "SELECT balance FROM accounts WHERE id = 1")
        pgbench = self.psql("main", "pgbench -n -f read.sql -c 2 -R 40 -T 20")

        def press() -> None:
            self.office.run(pgbench)

        with repeating(press, 0):
            self.await_status(Ready=True, readyNodes=5)
            wait_until("all nodes have replicas", lambda: len(self.nodes("replicas > 1")) == 5, 300)
        self.await_status(Ready=True, readyNodes=3)
        self.settle(3, autoscaling=None)

    def zones(self) -> None:
        """a zone without machines, and a move to another zone"""
        zones = [{"name": name, "region": "eu-1"} for name in ("nowhere", "eu-1b", "eu-1c")]
        self.change(zones=zones)
        self.await_status(health="Healthy", message=".*node affinity.*")
        zones[0]["name"] = "eu-1d"
        self.settle(3, zones=zones)
        require(self.nodes("zone = 'eu-1d'"), "no node is in the new zone")

    def losses(self) -> None:
        """a volume that comes back empty, one that is lost, and a node that never starts again"""
        self.settle(3)
        node = self.nodes()[0]
        self.kubelet.power_off(f"main-{node}-0", loses_data=True)
        self.await_status(Ready=False)
        self.settle(3)
        node = self.nodes()[1]
        self.lost_claims.add(f"main-{node}")
        self.plane.request("DELETE", f"persistentvolumeclaims/main-{node}")
        self.kubelet.power_off(f"main-{node}-0", loses_data=True)
        self.await_status(Ready=False)
        self.settle(3)
        require(node not in self.nodes(), f"node {node} was not replaced")
        node = self.nodes()[0]
        self.kubelet.stuck.add(f"main-{node}-0")
        self.kubelet.power_off(f"main-{node}-0")
        self.settle(3, replaceAfterSeconds=30)
        self.change(replaceAfterSeconds=None)
        # The death of a leader fails the transactions that hold locks there.
        self.transfers.failures.clear()

    def backups(self) -> None:
        """a schedule, and a second cluster that starts from it"""
        host = self.plane.host
        identity = {"name": "test", "credentials": [{"accessKey": "id", "secretKey": "secret"}], "actions": ["Admin"]}
        (host.home / "s3.json").write_text(json.dumps({"identities": [identity]}))
        weed = f"{install('seaweedfs', 'seaweedfs')}/weed server -ip {host.address} -dir weed -master.volumeSizeLimitMB 64"
        host.start(f"mkdir weed; {weed} -volume.max 100 -s3 -s3.config s3.json", self.kubelet.hosts.logs / "store.log")
        endpoint = f"http://{host.address}:8333"
        put = "curl -fsSi -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u id:secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'"
        wait_until("the store makes a bucket", lambda: host.run(f"{put} {endpoint}/backups"))
        self.change(backups={"to": "s3://backups/main", "secret": "store", "every": "5s"})
        self.await_status(Ready=False, message=".*no secret store")
        store = {"AWS_ENDPOINT_URL": endpoint, "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        store["key"] = self.chance.randbytes(32).hex()
        self.plane.request("POST", "secrets", {"metadata": {"name": "store"}, "stringData": store})
        expected = set(self.transfers.acknowledged)
        now = time.strftime("%F %T", time.gmtime(time.time() + 2))
        wait_until("a backup is made", lambda: self.apus("backup schedule").partition("newest: ")[2] > now)
        for suffix in ("authority", "admin"):
            data = self.plane.request("GET", f"secrets/main-{suffix}")["data"]
            self.plane.request("POST", "secrets", {"metadata": {"name": f"copy-{suffix}"}, "data": data})
        spec = self.plane.request("GET", f"{CLUSTERS}/main")["spec"]
        self.create("copy", spec | {"size": 4, "backups": None, "restore": {"from": "s3://backups/typo", "secret": "store"}})
        self.await_status("copy", health="Starting", message=".*typo.*")
        require("copy-sql" not in self.plane.all("services"), "clients can come before the restore")
        self.plane.request("PATCH", f"{CLUSTERS}/copy", {"spec": {"restore": {"from": "s3://backups/main"}}})
        self.await_status("copy", Ready=True)
        wait_until("the copy serves", lambda: self.sql("SELECT 1", "copy"))
        self.transfers.check(lambda statement: self.sql(statement, "copy"), expected)
        self.office.run(commands("Kubernetes.md", "Deleting")[0].replace("main", "copy"))
        self.settle(spec["size"], backups=None)
        require("no schedule" in self.apus("backup schedule"), "the schedule goes on")

    def adoption(self) -> None:
        """the resource is deleted and made again, first without its pods"""
        spec = self.plane.request("GET", f"{CLUSTERS}/main")["spec"]
        self.plane.request("DELETE", f"{CLUSTERS}/main?propagationPolicy=Orphan")
        wait_until(
            "the resource is gone",
            lambda: all(each["metadata"]["name"] != "main" for each in self.plane.request("GET", CLUSTERS)["items"]),
        )
        self.create("main", spec)
        self.settle(spec["size"])
        self.plane.request("DELETE", f"{CLUSTERS}/main")
        wait_until("the pods have ended", lambda: not self.plane.all("pods?labelSelector=apus.db/cluster=main"), 300)
        self.create("main", spec)
        self.settle(spec["size"])

    def run(self, stages: list[str]) -> None:
        with repeating(self.kill_operator, 0.01):
            self.start()
            with repeating(self.watch, 1):
                for stage in stages:
                    self.killed_at = set()
                    count = len(self.transfers.acknowledged)
                    getattr(self, stage)()
                    self.transfers.check(self.sql, set(self.transfers.acknowledged))
                    require(not self.transfers.failures, f"transactions have failed in {stage}: {self.transfers.failures}")
                    count = len(self.transfers.acknowledged) - count
                    require(count, f"no transfer was made in {stage}")
                    print(f"{stage} holds: {count} transfers; the operator was killed at {len(self.killed_at)} steps", flush=True)
        self.apus("check")
        self.office.run(commands("Kubernetes.md", "Deleting")[0])
        self.office.run("helm uninstall apus -n apus")
        print(f"the operator holds: all {len(self.transfers.acknowledged)} acknowledged transfers were there")
