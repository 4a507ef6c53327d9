"""Plays the kubelets, the storage driver and the DNS for the namespace apus."""

import contextlib
import shutil
import threading
from collections.abc import Callable, Iterator

from .control_plane import ControlPlane, Object
from .hosts import Failure, Host, Network
from .pod import Pod


@contextlib.contextmanager
def repeating(action: Callable[[], None], seconds: float) -> Iterator[None]:
    """Repeats an action in the background. An exception ends that, and is raised at the end of the block."""
    is_over = threading.Event()
    errors: list[Exception] = []

    def repeat() -> None:
        try:
            while not is_over.wait(seconds):
                action()
        except Exception as error:
            errors.append(error)
            raise

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
    if errors:
        raise errors[0]


class Kubelet:
    def __init__(self, hosts: Network, plane: ControlPlane, pull: Callable[[Object], Host | None]) -> None:
        """`pull` returns the image of a container."""
        self.hosts, self.plane, self.pull = hosts, plane, pull
        self.pods: dict[str, Pod] = {}
        self.unclean_ends: list[str] = []
        self.stuck: set[str] = set()
        # The store cannot grow a volume to these sizes.
        self.impossible_sizes: set[str] = set()
        # Whether a file system grows only in a new pod, and for each waiting claim the pod that had it mounted.
        self.grows_at_mount = False
        self.mounted: dict[str, Pod | None] = {}
        self.lock = threading.Lock()
        metadata = {"name": "directories", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
        driver = {"provisioner": "example.com/test", "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True}
        plane.request("POST", "/apis/storage.k8s.io/v1/storageclasses", {"metadata": metadata, **driver})

    def ready(self, labels: dict[str, str]) -> list[Pod]:
        pods = [pod for _, pod in sorted(self.pods.items()) if pod.is_ready]
        return [pod for pod in pods if labels.items() <= pod.object["metadata"]["labels"].items()]

    def power_off(self, *names: str, loses_data: bool = False) -> None:
        """Ends pods at once. Their StatefulSets then make new ones."""
        with self.lock:
            for name in names:
                volumes = self.pods[name].volumes
                self._remove(name)
                if loses_data:
                    shutil.rmtree(volumes["data"])

    def step(self) -> None:
        try:
            with self.lock:
                for name, claim in self.plane.all("persistentvolumeclaims").items():
                    self._provide(name, claim)
                secrets = self.plane.all("secrets")
                for name, pod in self.plane.all("pods").items():
                    if "nodeName" in pod["spec"]:
                        self._tend(name, pod, secrets)
                self._publish_services()
        except Failure as failure:
            # An object may have changed since it was listed.
            with (self.hosts.logs / "kubelet.log").open("a") as log:
                print(failure, file=log)

    def _provide(self, name: str, claim: Object) -> None:
        capacity = claim["spec"]["resources"]["requests"]
        uid = claim["metadata"]["uid"]
        if claim["status"]["phase"] == "Bound":
            if claim["status"]["capacity"] != capacity and capacity["storage"] not in self.impossible_sizes:
                self._grow(name, capacity)
        elif (
            "volume.kubernetes.io/selected-node" in claim["metadata"].get("annotations", {}) and "volumeName" not in claim["spec"]
        ):
            spec = {key: claim["spec"][key] for key in ("accessModes", "storageClassName")}
            spec |= {"capacity": capacity, "hostPath": {"path": f"/{uid}"}}
            spec |= {"claimRef": {"namespace": "apus", "name": name, "uid": uid}}
            self.plane.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": uid}, "spec": spec})

    def _grow(self, name: str, capacity: Object) -> None:
        pod = self.pods.get(f"{name}-0")
        status: Object = {"capacity": capacity, "conditions": None}
        if self.grows_at_mount and self.mounted.setdefault(name, pod) is pod:
            # An old time spares the minutes for which the operator leaves the growth to the kubelet.
            pending = {"type": "FileSystemResizePending", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}
            status = {"conditions": [pending]}
        self.plane.request("PATCH", f"persistentvolumeclaims/{name}/status", {"status": status})

    def _tend(self, name: str, given: Object, secrets: dict[str, Object]) -> None:
        pod = self.pods.get(name)
        if "deletionTimestamp" in given["metadata"]:
            if not pod or not pod.is_running:
                if pod and pod.is_ending and pod.process and pod.process.returncode:
                    self.unclean_ends.append(name)
                self._remove(name)
            elif not pod.is_ending:
                pod.terminate()
            return
        if not pod:
            if name in self.stuck or not (image := self.pull(given["spec"]["containers"][0])):
                return
            pod = self.pods[name] = Pod(given, self.hosts, image, self.plane)
        pod.tend(secrets)
        if not any(item["type"] == "Ready" and item["status"] == str(pod.is_ready) for item in given["status"]["conditions"]):
            status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(pod.is_ready)}]}
            self.plane.request("PATCH", f"pods/{name}/status", {"status": status})

    def _remove(self, name: str) -> None:
        if pod := self.pods.pop(name, None):
            pod.is_ending = True
            self.hosts.remove(pod.host)
        self.plane.request("DELETE", f"pods/{name}?gracePeriodSeconds=0")

    def _publish_services(self) -> None:
        """The name of a service leads to the last of its ready pods."""
        aliases = {
            f"{name}.apus.svc{domain}": pod.host.address
            for name, service in self.plane.all("services").items()
            for pod in self.ready(service["spec"]["selector"])
            for domain in ("", ".cluster.local")
        }
        if aliases != self.hosts.aliases:
            self.hosts.aliases = aliases
            self.hosts.publish_names()
