"""Debezium's embedded engine, without Kafka. It writes its events to a file, which gives the tables again."""

import json
import os
import signal
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any

from parts.hosting.hosts import ROOT, require, run, wait_until
from parts.hosting.site import NODES, Site, install

from .common import start

# Each batch begins a line, as a kill may have torn the last one. While the file `halt` exists, the program stops behind the
# 1,000th event of the table that the file names.
PROGRAM = """
import json, os, sys, time
from pydbzengine import BasePythonChangeHandler, DebeziumJsonEngine

class Handler(BasePythonChangeHandler):
    count = 0

    def handleJsonBatch(self, records):
        if self.count >= 1000:
            os.rename("halt", "halted")
            time.sleep(3600)
        with open("events", "a") as events:
            events.write("".join(f"\\n[{record.key()},{record.value()}]" for record in records) + "\\n")
        if os.path.exists("halt"):
            table = open("halt").read()
            self.count += sum(str(record.destination()) == f"apus.public.{table}" for record in records)

DebeziumJsonEngine(json.loads(sys.argv[1]), Handler(), jvm_opts=["-Xmx1g", "-XX:TieredStopAtLevel=1"]).run()
"""
# Debezium takes one address. It gets the first node that answers.
PROXY = """
listen apus
  bind 127.0.0.1:{port}
  balance first
  option redispatch 1
  retries 5
  timeout connect 2s
  timeout client 1h
  timeout server 1h
"""

Row = dict[str, Any]


def install_debezium() -> Path:
    run(ROOT / "tools/install-dependencies", "openjdk-17-jre-headless", "haproxy")
    return install("debezium", ("pydbzengine==3.6.3.0",))


class Debezium:
    def __init__(self, site: Site, programs: Path, publication: str) -> None:
        self.site, self.programs = site, programs
        self.tables: defaultdict[str, dict[str, Row]] = defaultdict(dict)
        self.offset = 0
        port = site.port + 12
        nodes = "".join(f"  server node{node} 127.0.0.1:{site.port + node - 1} check inter 200 fall 1 rise 1\n" for node in NODES)
        (site.home / "haproxy.cfg").write_text(PROXY.format(port=port) + nodes)
        start(site, "haproxy", "/usr/sbin/haproxy", "-f", "haproxy.cfg")
        self.settings = {
            "name": "apus",
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            "database.hostname": "127.0.0.1",
            "database.port": port,
            "database.user": "apus",
            "database.dbname": "apus",
            "topic.prefix": "apus",
            "plugin.name": "pgoutput",
            "publication.name": publication,
            "publication.autocreate.mode": "disabled",
            "offset.storage": "org.apache.kafka.connect.storage.FileOffsetBackingStore",
            "offset.storage.file.filename": "offsets",
            "offset.flush.interval.ms": 0,
            "max.batch.size": 200,
            "poll.interval.ms": 20,
            "retriable.restart.connector.wait.ms": 1000,
            "slot.retry.delay.ms": 1000,
            "slot.max.retries": 60,
            "tombstones.on.delete": "false",
            "converter.schemas.enable": "false",
        }
        (site.home / "events").touch()
        self.process = self.start()

    def start(self) -> subprocess.Popen[bytes]:
        return start(self.site, "debezium", self.programs / "python", "-c", PROGRAM, json.dumps(self.settings))

    def kill_and_start(self) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.process = self.start()

    def halt_within(self, table: str) -> None:
        """Has it stop amid the next large transaction of a table."""
        (self.site.home / "halt.new").write_text(table)
        (self.site.home / "halt.new").rename(self.site.home / "halt")

    def await_halt(self) -> None:
        wait_until("Debezium is within a transaction", (self.site.home / "halted").exists, 180)

    def rows(self, table: str) -> list[Row]:
        """As the events so far leave them. Events may come twice, in their order."""
        require(self.process.poll() is None, f"Debezium has ended\n{(self.site.home / 'debezium.log').read_text()[-3000:]}")
        with (self.site.home / "events").open("rb") as events:
            events.seek(self.offset)
            lines = events.read().rpartition(b"\n")[0]
        self.offset += len(lines)
        for line in lines.splitlines():
            try:
                key, event = json.loads(line)
            except ValueError:
                continue
            rows = self.tables[event["source"]["table"]]
            if event["op"] == "d":
                rows.pop(json.dumps(key), None)
            else:
                rows[json.dumps(key)] = event["after"]
        return list(self.tables[table].values())
