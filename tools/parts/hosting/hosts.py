"""Hosts on a network of their own. Each has its own processes, address, /etc/hosts, and copy of /etc, /usr and /var."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping

ROOT = pathlib.Path(__file__).resolve().parents[3]
ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
    "LANG": "C.UTF-8",
    "DEBIAN_FRONTEND": "noninteractive",
}
COPIED = ("etc", "usr", "var")


class Failure(Exception):
    """A check did not hold, or a command failed."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def run(*command: str | pathlib.Path, stdin: str = "", seconds: float = 600, environment: Mapping[str, str] | None = None) -> str:
    """Returns the standard output of a command that has to succeed."""
    shown = " ".join(map(str, command))
    try:
        done = subprocess.run(
            command, input=stdin, text=True, capture_output=True, timeout=seconds, env=environment, start_new_session=True
        )
    except subprocess.TimeoutExpired:
        raise Failure(f"{shown} did not end within {seconds} s") from None
    require(done.returncode == 0, f"{shown} ended with {done.returncode}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


def wait_until(what: str, condition: Callable[[], object], seconds: float = 90) -> None:
    """Waits for a true result. A Failure counts as false."""
    deadline, reason = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except Failure as failure:
            reason = f": {failure}"
        time.sleep(0.2)
    raise Failure(f"waited {seconds} s until {what}{reason}")


class Host:
    def __init__(self, name: str, directory: pathlib.Path, image: "Host | None") -> None:
        self.name, self.directory, self.address = name, directory, ""
        self.home = directory / "home"
        self.home.mkdir(parents=True)
        self.environment = dict(ENVIRONMENT, HOME=str(self.home))
        setup = [f"hostname {name[:63].rstrip('.-')}", "ip link set lo up", "mount -t tmpfs -o mode=755 run /run"]
        for top in COPIED:
            upper, work = directory / top, directory / f"{top}.work"
            upper.mkdir()
            work.mkdir()
            lower = f"{image.directory / top}:/{top}" if image else f"/{top}"
            setup.append(f"mount -t overlay -o lowerdir={lower},upperdir={upper},workdir={work} overlay /{top}")
        # The first process reaps orphans. It ends with this program, and takes all processes of the host with it.
        script = " && ".join([*setup, "echo up", "exec env --ignore-signal=CHLD cat"])
        self._first = subprocess.Popen(
            ["unshare", "--mount", "--net", "--uts", "--pid", "--fork", "--mount-proc", "sh", "-c", script],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,
        )
        self.pid = self._first.pid
        require(self._first.stdout and self._first.stdout.readline(), "this machine allows no namespaces or overlay mounts")

    def command(self, script: str, variables: Mapping[str, str] | None = None) -> list[str]:
        """The command line that runs a bash script on the host, as root."""
        namespaces = ["--mount", "--net", "--uts", f"--pid=/proc/{self.pid}/ns/pid_for_children"]
        environment = [f"{name}={value}" for name, value in {**self.environment, **(variables or {})}.items()]
        shell = ["bash", "--norc", "-euo", "pipefail", "-c", script]
        return ["nsenter", f"--target={self.pid}", *namespaces, "env", "-i", "-C", str(self.home), *environment, *shell]

    def run(self, script: str, variables: Mapping[str, str] | None = None, stdin: str = "", seconds: float = 180) -> str:
        return run(*self.command(script, variables), stdin=stdin, seconds=seconds)

    def start(self, script: str, log: pathlib.Path, variables: Mapping[str, str] | None = None) -> subprocess.Popen[bytes]:
        with log.open("a") as output:
            return subprocess.Popen(self.command(script, variables), stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def file(self, path: str) -> pathlib.Path:
        """A file of the host, as this program reaches it."""
        return pathlib.Path(f"/proc/{self.pid}/root{path}")

    def power_off(self) -> None:
        if self._first.returncode is None:
            self._first.communicate()


class Network:
    """Hosts on one bridge. No packet leaves it."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.logs = directory / "logs"
        self.logs.mkdir()
        self.hosts: list[Host] = []
        self.names: dict[str, Host] = {}
        self.aliases: dict[str, str] = {}
        self.switch = self.boot("switch")
        # Without a hardware address of its own the bridge borrows that of a port, and loses it with that host.
        self.switch.run("ip link add name wire address 02:00:00:00:00:01 type bridge")
        self.switch.run("ip address add 10.77.0.1/24 dev wire && ip link set wire up")
        self.switch.address = "10.77.0.1"

    def boot(self, name: str, image: Host | None = None) -> Host:
        """A host without an address. It starts with the files that its image had when that was powered off."""
        host = Host(name, self.directory / f"{name}.{len(self.hosts)}", image)
        self.hosts.append(host)
        return host

    def add(self, name: str, image: Host | None = None) -> Host:
        """A host at a new address. Its name moves there, if another host had it."""
        host = self.boot(name, image)
        number = len(self.hosts)
        host.address = f"10.77.0.{number}"
        port = f"port{number}"
        run("ip", "link", "add", port, "netns", str(self.switch.pid), "type", "veth", "peer", "eth0", "netns", str(host.pid))
        self.switch.run(f"ip link set {port} master wire up")
        host.run(f"ip address add {host.address}/24 dev eth0 && ip link set eth0 up")
        self.names[name] = host
        self.publish_names()
        return host

    def remove(self, host: Host) -> None:
        """Powers a host off. Its name resolves to nothing until a new host has it."""
        host.power_off()
        del self.names[host.name]
        self.publish_names()

    def publish_names(self) -> None:
        text = "127.0.0.1 localhost\n" + "".join(f"{host.address} {name}\n" for name, host in self.names.items())
        text += "".join(f"{address} {name}\n" for name, address in self.aliases.items())
        for host in self.names.values():
            host.file("/etc/resolv.conf").unlink(missing_ok=True)
            host.file("/etc/hosts.new").write_text(text)
            host.file("/etc/hosts.new").rename(host.file("/etc/hosts"))


@contextlib.contextmanager
def network(keeps: bool) -> Iterator[Network]:
    """A network in a temporary directory. A Failure ends the program with the ends of the logs."""
    # Not under /var, which the hosts overlay.
    directory = pathlib.Path(tempfile.mkdtemp(prefix="apus-hosts-", dir="/tmp"))
    directory.chmod(0o755)
    hosts: list[Host] = []
    try:
        made = Network(directory)
        hosts = made.hosts
        yield made
    except Failure as failure:
        for log in sorted(directory.glob("logs/*")):
            lines = [line[:300] for line in log.read_text(errors="replace").splitlines()[-8:]]
            print(f"--- {log.name}", *lines, sep="\n", file=sys.stderr)
        sys.exit(f"error: {failure}")
    finally:
        for host in hosts:
            host.power_off()
        if keeps:
            print(f"the files are in {directory}")
        else:
            shutil.rmtree(directory)


def become_root() -> None:
    """Runs this program again under sudo, unless it is root's."""
    if os.geteuid() != 0:
        if not shutil.which("sudo"):
            sys.exit("error: network namespaces need root")
        os.execvp("sudo", ["sudo", "env", f"PATH={os.environ['PATH']}", sys.executable, *sys.argv])


def image_with_package(hosts: Network, binary: pathlib.Path | None, installation: str) -> Host:
    """Builds the Debian package, and installs it on a host that others start from."""
    image = hosts.boot("image")
    options = ["--binary", str(binary)] if binary else []
    run(ROOT / "tools/package", "--only", "deb", "--out", image.home, *options, seconds=7200)
    image.run(installation)
    image.power_off()
    return image
