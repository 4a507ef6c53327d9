"""What all trials do: run a program with only the settings that it needs, and talk to it on loopback."""

import json
import os
import signal
import subprocess
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from parts.hosting.hosts import Failure, require, wait_until
from parts.hosting.site import Site


def database(site: Site, name: str, options: str = "") -> str:
    """Creates a database and its owner, who is no superuser. Returns its address."""
    site.sql(f"CREATE ROLE {name} LOGIN")
    site.sql(f"CREATE DATABASE {name} OWNER {name} {options}")
    return f"postgresql://{name}@127.0.0.1:{site.port}/{name}"


def start(site: Site, log: str, *command: str | Path, **variables: str) -> subprocess.Popen[bytes]:
    environment = {"PATH": os.environ["PATH"], "HOME": str(site.home), "LANG": "C.UTF-8", **variables}
    return site.spawn(log, environment, *command)


def finish(site: Site, log: str, *command: str | Path, **variables: str) -> str:
    """Runs a command that has to succeed, and returns its log."""
    site.await_success(log, start(site, log, *command, **variables))
    return (site.home / f"{log}.log").read_text()


def require_equal(found: object, expected: object, what: str) -> None:
    require(found == expected, f"{what}: {found!r} instead of {expected!r}")


@contextmanager
def serving(site: Site, log: str, answers: Callable[[], object], *command: str | Path, **variables: str) -> Iterator[None]:
    """Runs a server from its first answer to the end of the block."""
    process = start(site, log, *command, **variables)
    wait_until(f"{log} answers", lambda: process.poll() is not None or answers(), 900)
    require(process.poll() is None, f"{log} has ended\n{(site.home / f'{log}.log').read_text()[-3000:]}")
    yield
    os.killpg(process.pid, signal.SIGTERM)
    process.wait(120)


class Browser:
    """An HTTP client that keeps cookies, for the program's port of a site."""

    def __init__(self, site: Site) -> None:
        self.port = site.port + 10
        self.headers = {"Content-Type": "application/json"}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

    def text(self, path: str, body: object = None, method: str | None = None) -> str:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data, self.headers, method=method)
        try:
            with self.opener.open(request, timeout=180) as response:
                return str(response.read().decode())
        except urllib.error.HTTPError as error:
            raise Failure(f"{path}: {error.code} {error.read().decode()[:600]}") from None
        except OSError as error:
            raise Failure(f"{path}: {error!r}") from None

    def ask(self, path: str, body: object = None, method: str | None = None) -> Any:
        return json.loads(self.text(path, body, method))
