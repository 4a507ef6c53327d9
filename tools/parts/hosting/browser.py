"""Headless Chromium, driven through ChromeDriver by the W3C WebDriver protocol."""

import base64
import json
import os
import signal
import subprocess
import urllib.error
import urllib.request
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from parts.hosting.hosts import Failure, wait_until

ENTER, LEFT = "\ue007", "\ue012"


class Browser:
    def __init__(self, stack: ExitStack, port: int, home: Path) -> None:
        driver = subprocess.Popen(["chromedriver", f"--port={port}", "--silent"], start_new_session=True)
        stack.callback(driver.wait)
        stack.callback(os.killpg, driver.pid, signal.SIGKILL)
        self.address = f"http://127.0.0.1:{port}"
        wait_until("ChromeDriver listens", lambda: self.call("GET", "/status"))
        switches = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", f"--user-data-dir={home}"]
        # The browser looks up no name, so it reaches only this machine.
        switches += ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
        wanted = {"acceptInsecureCerts": True, "goog:loggingPrefs": {"browser": "ALL"}, "goog:chromeOptions": {"args": switches}}
        self.address += "/session/" + self.call("POST", "/session", capabilities={"alwaysMatch": wanted})["sessionId"]

    def call(self, method: str, path: str, **values: object) -> Any:
        body = json.dumps(values).encode() if method == "POST" else None
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(urllib.request.Request(self.address + path, body, method=method), timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise Failure(f"{path}: {json.load(error)['value']['message']}") from None
        except urllib.error.URLError as error:
            raise Failure(f"{path}: {error.reason}") from None

    def open(self, address: str) -> None:
        self.call("POST", "/url", url=address)

    def evaluate(self, expression: str, *arguments: object) -> Any:
        return self.call("POST", "/execute/sync", script=f"return {expression}", args=arguments)

    def text(self, selector: str = "body") -> str:
        """What a reader sees of the first element that matches; empty where there is none."""
        return str(self.evaluate("document.querySelector(arguments[0])?.innerText ?? ''", selector))

    def element(self, using: str, value: str) -> str:
        return "/element/" + str(next(iter(self.call("POST", "/element", using=using, value=value).values())))

    def click(self, text: str) -> None:
        """Follows the first link with this text in it, once there is one."""
        wait_until(f"a link has {text!r}", lambda: not self.call("POST", self.element("partial link text", text) + "/click"), 60)

    def type(self, selector: str, keys: str) -> None:
        self.call("POST", self.element("css selector", selector) + "/value", text=keys)

    def emulate(self, width: int, height: int, scheme: str) -> None:
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("POST", "/goog/cdp/execute", cmd="Emulation.setDeviceMetricsOverride", params=metrics)
        media = {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
        self.call("POST", "/goog/cdp/execute", cmd="Emulation.setEmulatedMedia", params=media)

    def screenshot(self) -> bytes:
        return base64.b64decode(self.call("GET", "/screenshot"))

    def complaints(self) -> list[str]:
        """Exceptions and breaches of the page's policy since the last call. A request that has failed is none."""
        return [line["message"] for line in self.call("POST", "/se/log", type="browser") if line["source"] != "network"]
