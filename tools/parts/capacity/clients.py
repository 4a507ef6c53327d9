"""Runs statements and pgbench against a local server."""

import re
import subprocess
import sys
import tempfile
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from parts.regression.client import Row, Session


@dataclass(frozen=True)
class Database:
    port: int
    name: str = "apus"

    def run(self, *statements: str) -> list[Row]:
        """The rows of the last statement."""
        with closing(Session(self.port, self.name, timeout=3600)) as session:
            for sql in statements:
                answer = session.run(sql)
                if answer.state:
                    sys.exit(f"error: {answer.state} {answer.message}: {sql}")
        return answer.rows

    def rate(self, scripts: dict[str, int], clients: int, seconds: int) -> float:
        """Transactions a second, of scripts with their weights."""
        with tempfile.TemporaryDirectory() as directory:
            report = self._pgbench(Path(directory), scripts, f"--client={clients}", f"--time={seconds}")
        return float(re.findall(r"^tps = ([\d.]+)", report, re.MULTILINE)[0])

    def percentile_99(self, script: str, seconds: int) -> float:
        """In milliseconds, at 100 statements a second. A statement that starts late counts from when it was due."""
        with tempfile.TemporaryDirectory() as name:
            directory = Path(name)
            self._pgbench(directory, {script: 1}, "--client=4", "--rate=100", f"--time={seconds}", "--log")
            lines = [line for log in directory.glob("pgbench_log.*") for line in log.read_text().splitlines()]
        microseconds = sorted(int(line.split()[2]) for line in lines)
        return microseconds[len(microseconds) * 99 // 100] / 1000

    def _pgbench(self, directory: Path, scripts: dict[str, int], *options: str) -> str:
        command = ["pgbench", "-h", "127.0.0.1", "-p", str(self.port), "-U", "apus", "-n", "-M", "prepared", "--max-tries=10"]
        for number, (text, weight) in enumerate(scripts.items()):
            (directory / f"{number}.sql").write_text(text)
            command.append(f"--file={number}.sql@{weight}")
        done = subprocess.run([*command, *options, self.name], cwd=directory, text=True, capture_output=True)
        if done.returncode != 0:
            sys.exit(f"error: {done.stderr[-2000:]}")
        return done.stdout
