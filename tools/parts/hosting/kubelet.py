"""Plays the kubelet for one pod. It does what the pod's specification says, on a host with a new address."""

import base64
import json
import os
import pathlib
import shlex

from .control_plane import PORT, ControlPlane, Object
from .hosts import Host, Network, require, wait_until


class Pod:
    def __init__(self, name: str, hosts: Network, image: Host, plane: ControlPlane) -> None:
        self.name, self.hosts, self.plane = name, hosts, plane
        wait_until(f"{name} is scheduled", lambda: plane.get(f"pod {name}")["spec"].get("nodeName"))
        self.object = plane.get(f"pod {name}")
        self.spec: Object = self.object["spec"]
        self.container: Object = self.spec["containers"][0]
        domain = f"{self.spec['subdomain']}.{self.object['metadata']['namespace']}.svc.cluster.local"
        self.host = hosts.add(f"{self.spec['hostname']}.{domain}", image)
        self.object["status"]["podIP"] = self.host.address
        self.volumes = {volume["name"]: self._volume(volume) for volume in self.spec["volumes"]}
        for container in self.spec["initContainers"]:
            self.host.run(self._script(container, container["command"]))
        script = "echo $$ >container.pid; " + self._script(self.container, self.container["command"])
        self.process = self.host.start(script, hosts.logs / f"{name}.log")

    def _volume(self, volume: Object) -> pathlib.Path:
        claim = volume.get("persistentVolumeClaim")
        directory = self.hosts.directory / claim["claimName"] if claim else self.host.directory / f"volume-{volume['name']}"
        directory.mkdir(exist_ok=True)
        os.chown(directory, 0, self.spec["securityContext"]["fsGroup"])
        directory.chmod(0o2775)
        files: dict[str, bytes] = {}
        if secret := volume.get("secret"):
            files = {
                key: base64.b64decode(text) for key, text in self.plane.get(f"secret {secret['secretName']}")["data"].items()
            }
        for source in volume.get("projected", {}).get("sources", []):
            if token := source.get("serviceAccountToken"):
                files[token["path"]] = self.plane.kubectl(f"create token {self.spec['serviceAccountName']}").encode()
            else:
                data = self.plane.get(f"configmap {source['configMap']['name']}")["data"]
                files |= {key: text.encode() for key, text in data.items()}
        # As in a real pod, the files are links into a hidden directory.
        for key, content in files.items():
            (directory / "..data").mkdir(exist_ok=True)
            (directory / "..data" / key).write_bytes(content)
            (directory / "..data" / key).chmod((secret or volume["projected"])["defaultMode"])
            (directory / key).symlink_to(f"..data/{key}")
        return directory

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
        return f"exec unshare --mount sh -ec {shlex.quote('; '.join(steps))}"

    def await_ready(self) -> None:
        ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            page = self.container[probe]["httpGet"]
            self._await_page(f"http://{self.host.address}:{ports[page['port']]}{page['path']}")
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        self.plane.kubectl(f"patch pod {self.name} --subresource status -p {shlex.quote(json.dumps({'status': status}))}")

    def _await_page(self, url: str) -> None:
        wait_until(f"{self.name} answers {url}", lambda: self.plane.host.run(f"curl -sS --fail-with-body {url}"))

    def terminate(self) -> None:
        self.host.run(self._script(self.container, self.container["lifecycle"]["preStop"]["exec"]["command"]))
        self.host.run("kill -TERM $(cat container.pid)")
        status = self.process.wait(self.spec["terminationGracePeriodSeconds"])
        require(status == 0, f"{self.name} ended with {status}")

    def remove(self) -> None:
        """Ends the pod at once. The StatefulSet then makes a new one."""
        self.hosts.remove(self.host)
        self.process.wait()
        self.plane.kubectl(f"delete pod {self.name} --force --grace-period 0 --wait=false")
