"""A real Kubernetes control plane without machines: etcd, kube-apiserver, the controller manager and the scheduler."""

import contextlib
import http.client
import json
import pathlib
import secrets
import shutil
import socket
from typing import Any

from .hosts import ROOT, Network, require, run, wait_until

PORT = 6443
# The controller of machines stays off: it would taint those that have no kubelet.
CONTROLLERS = "statefulset,disruption,serviceaccount,persistentvolume-binder,pvc-protection,root-ca-cert-publisher"
CONTROLLERS += ",deployment,replicaset,garbagecollector,resourcequota"

Object = dict[str, Any]


def install(name: str, *packages: str) -> pathlib.Path:
    """Returns the directory with the programs of these packages of conda-forge."""
    home = ROOT / ".build" / name
    if not all(any(home.glob(f"conda-meta/{package}-[0-9]*")) for package in packages):
        require(shutil.which("micromamba"), f"{name} comes from conda-forge, which needs micromamba on the PATH")
        run("micromamba", "create", "-q", "-y", "-p", home, "-c", "conda-forge", *packages)
    return home / "bin"


class ControlPlane:
    def __init__(self, hosts: Network, programs: pathlib.Path) -> None:
        self.host = host = hosts.switch
        host.environment["PATH"] = f"{programs}:{host.environment['PATH']}"
        token = secrets.token_hex(16)
        (host.home / "tokens").write_text(f"{token},admin,admin,system:masters\n")
        host.run(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -keyout api.key -out api.crt"
            f" -addext subjectAltName=IP:{host.address}\n"
            f"kubectl config set-cluster test --server https://{host.address}:{PORT} --certificate-authority api.crt\n"
            f"kubectl config set-credentials admin --token {token}\n"
            "kubectl config set-context test --cluster test --user admin\n"
            "kubectl config use-context test"
        )
        host.start("etcd --data-dir etcd", hosts.logs / "etcd.log")
        host.start(
            f"kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address {host.address} --secure-port {PORT}"
            " --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens --authorization-mode RBAC"
            " --service-account-key-file api.crt --service-account-signing-key-file api.key"
            " --service-account-issuer https://kubernetes --service-cluster-ip-range 10.96.0.0/24"
            " --disable-admission-plugins TaintNodesByCondition",
            hosts.logs / "kube-apiserver.log",
        )
        wait_until("kube-apiserver is ready", lambda: host.run("kubectl get --raw /readyz"), seconds=180)
        common = "--kubeconfig .kube/config --leader-elect=false --secure-port 0"
        host.start(
            f"kube-controller-manager {common} --root-ca-file api.crt --controllers {CONTROLLERS}", hosts.logs / "controllers.log"
        )
        host.start(f"kube-scheduler {common}", hosts.logs / "kube-scheduler.log")
        host.start("kubectl proxy --unix-socket api.socket", hosts.logs / "proxy.log")
        wait_until("the proxy listens", (host.home / "api.socket").exists)

    def request(self, method: str, path: str, given: Object | None = None) -> Object:
        """Costs far less than a start of kubectl. A relative path is one of the core objects in the namespace apus."""
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(str(self.host.home / "api.socket"))
            headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
            url = path if path.startswith("/") else f"/api/v1/namespaces/apus/{path}"
            connection.request(method, url, json.dumps(given) if given else None, headers)
            answer = connection.getresponse()
            text = answer.read().decode()
        require(answer.status < 300, f"{method} {path}: {text}")
        return dict(json.loads(text))

    def all(self, path: str) -> dict[str, Object]:
        return {item["metadata"]["name"]: item for item in self.request("GET", path)["items"]}

    def add_machine(self, name: str, region: str, zone: str) -> None:
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/region": region, "topology.kubernetes.io/zone": zone}
        status = {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "100"}}
        self.request("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "status": status})
