"""A real Kubernetes control plane without machines: etcd, kube-apiserver, the controller manager and the scheduler."""

import json
import pathlib
import secrets
from typing import Any

from .hosts import Network, wait_until

PORT = 6443
# The controller of machines stays off: it would taint those that have no kubelet.
CONTROLLERS = "statefulset,disruption,serviceaccount,persistentvolume-binder,pvc-protection,root-ca-cert-publisher"

Object = dict[str, Any]


class ControlPlane:
    def __init__(self, hosts: Network, programs: pathlib.Path) -> None:
        self.host = host = hosts.switch
        host.environment["PATH"] += f":{programs}"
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
        wait_until("kube-apiserver is ready", lambda: self.kubectl("get --raw /readyz"), seconds=180)
        common = "--kubeconfig .kube/config --leader-elect=false --secure-port 0"
        host.start(
            f"kube-controller-manager {common} --root-ca-file api.crt --controllers {CONTROLLERS}", hosts.logs / "controllers.log"
        )
        host.start(f"kube-scheduler {common}", hosts.logs / "kube-scheduler.log")

    def kubectl(self, arguments: str, given: Object | None = None) -> str:
        return self.host.run(f"kubectl -n apus {arguments}", stdin=json.dumps(given))

    def get(self, what: str) -> Object:
        return dict(json.loads(self.kubectl(f"get {what} -o json")))

    def add_machine(self, name: str, region: str, zone: str) -> None:
        """A machine, and a volume that any claim can bind."""
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/region": region, "topology.kubernetes.io/zone": zone}
        status = {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "100"}}
        volume = {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": f"/{name}"}}
        items = [
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status},
            {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": volume},
        ]
        self.kubectl("create -f -", {"apiVersion": "v1", "kind": "List", "items": items})
