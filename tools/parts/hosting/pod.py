"""One pod. It does what its specification says, on a host with a new address."""

import base64
import os
import pathlib
import shlex
import subprocess
import tempfile
import time

from .control_plane import PORT, ControlPlane, Object
from .hosts import Host, Network


class Pod:
    def __init__(self, given: Object, hosts: Network, image: Host, plane: ControlPlane) -> None:
        self.object, self.hosts, self.plane = given, hosts, plane
        self.name: str = given["metadata"]["name"]
        self.spec: Object = given["spec"]
        self.container: Object = self.spec["containers"][0]
        self.log = hosts.logs / f"{self.name}.log"
        self.contents: dict[str, dict[str, bytes]] = {}
        self.volumes = {volume["name"]: self._volume(volume) for volume in self.spec["volumes"]}
        domain = f".{self.spec['subdomain']}.apus.svc.cluster.local" if "subdomain" in self.spec else ""
        self.host = hosts.add(self.name + domain, image)
        self.host.environment = image.environment
        given["status"]["podIP"] = self.host.address
        self.process: subprocess.Popen[bytes] | None = None
        self.is_ready = self.is_ending = False
        self.next_probe = 0.0

    def _volume(self, volume: Object) -> pathlib.Path:
        if claim := volume.get("persistentVolumeClaim"):
            name = self.plane.request("GET", f"persistentvolumeclaims/{claim['claimName']}")["spec"]["volumeName"]
        else:
            name = f"{self.object['metadata']['uid']}-{volume['name']}"
        directory = self.hosts.directory / str(name)
        directory.mkdir(exist_ok=True)
        os.chown(directory, 0, self.spec["securityContext"]["fsGroup"])
        directory.chmod(0o2775)
        files: dict[str, bytes] = {}
        for source in volume.get("projected", {}).get("sources", []):
            if token := source.get("serviceAccountToken"):
                path = f"serviceaccounts/{self.spec['serviceAccountName']}/token"
                answer = self.plane.request("POST", path, {"spec": {"expirationSeconds": 86400}})
                files[token["path"]] = answer["status"]["token"].encode()
            elif "configMap" in source:
                data = self.plane.request("GET", f"configmaps/{source['configMap']['name']}")["data"]
                files |= {key: text.encode() for key, text in data.items()}
        if files:
            self._fill(directory, files, volume["projected"]["defaultMode"])
        return directory

    def _fill(self, directory: pathlib.Path, files: dict[str, bytes], mode: int) -> None:
        """As in a real pod, the files are links into a hidden directory, which is replaced as a whole."""
        if self.contents.get(directory.name) == files:
            return
        self.contents[directory.name] = files
        hidden = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=directory))
        hidden.chmod(0o2755)
        for key, content in files.items():
            (hidden / key).write_bytes(content)
            (hidden / key).chmod(mode)
            if not (directory / key).is_symlink():
                (directory / key).symlink_to(f"..data/{key}")
        (directory / "..new").symlink_to(hidden.name)
        (directory / "..new").rename(directory / "..data")

    def _script(self, container: Object, command: list[str]) -> str:
        """Runs a command with the container's mounts, variables and user."""
        variables = {"KUBERNETES_SERVICE_HOST": self.plane.host.address, "KUBERNETES_SERVICE_PORT": str(PORT)}
        for variable in container.get("env", []):
            if "value" in variable:
                variables[variable["name"]] = variable["value"]
            else:
                part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
                variables[variable["name"]] = self.object[part][field]
        steps = []
        for mount in container["volumeMounts"]:
            mode = "ro" if mount.get("readOnly") else "rw"
            steps.append(f"mount --mkdir --bind -o {mode} {self.volumes[mount['name']]} {mount['mountPath']}")
        if container["securityContext"]["readOnlyRootFilesystem"]:
            steps += [f"mount -o remount,bind,ro {top}" for top in ("/", "/etc", "/usr", "/var", "/run")]
        user = self.spec["securityContext"]
        setpriv = f"setpriv --reuid {user['runAsUser']} --regid {user['runAsGroup']} --groups {user['fsGroup']} --no-new-privs"
        steps.append(
            f"exec env -C / {shlex.join(f'{name}={value}' for name, value in variables.items())} {setpriv} {shlex.join(command)}"
        )
        return f"unshare --mount sh -ec {shlex.quote('; '.join(steps))}"

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def tend(self, secrets: dict[str, Object]) -> None:
        """Updates the mounted secrets, starts the container if it does not run, and probes it."""
        for volume in self.spec["volumes"]:
            if (secret := volume.get("secret")) and secret["secretName"] in secrets:
                files = {key: base64.b64decode(text) for key, text in secrets[secret["secretName"]]["data"].items()}
                self._fill(self.volumes[volume["name"]], files, secret["defaultMode"])
        if not self.is_running:
            steps = [self._script(container, container["command"]) for container in self.spec.get("initContainers", [])]
            steps += ["echo $$ >container.pid", "exec setsid " + self._script(self.container, self.container["command"])]
            self.process = self.host.start("; ".join(steps), self.log)
            self.is_ready = False
        elif not self.is_ready or time.monotonic() > self.next_probe:
            self.next_probe = time.monotonic() + 5
            ports = {port["name"]: port["containerPort"] for port in self.container.get("ports", [])}
            pages = [probe["httpGet"] for name, probe in self.container.items() if name.endswith("Probe")]
            urls = " ".join(f"http://{self.host.address}:{ports[page['port']]}{page['path']}" for page in pages)
            self.is_ready = not urls or "failed" not in self.plane.host.run(f"curl -sf -m 5 --fail-early {urls} || echo failed")

    def terminate(self) -> None:
        self.is_ready = False
        self.is_ending = True
        hook = self.container.get("lifecycle", {}).get("preStop", {}).get("exec", {}).get("command", ["true"])
        self.host.start(f"{self._script(self.container, hook)}; kill -TERM $(cat container.pid)", self.log)

    def kill(self) -> None:
        """Ends the container, with the processes that it has started."""
        self.host.run("kill -KILL -- -$(<container.pid) || true")
