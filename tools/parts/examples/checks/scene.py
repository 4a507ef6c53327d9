"""What a check works with: the page's cluster, its scratch directory, and further clusters."""

import re
import subprocess
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from parts.examples.psql import SECONDS_MAX, SUCCESS, Answer, Psql
from parts.hosting.hosts import require, wait_until

STEP = re.compile(r"(?P<session>\w+)(?P<waits> waits)?: (?P<sql>.*?)(?: -- (?P<state>\w{5}))?")


class Session(Psql):
    def expect(self, sql: str, state: str = SUCCESS) -> str:
        return ending(sql, self.run(f"{sql};"), state)

    def value(self, query: str) -> str:
        return self.run(f"{query} \\g (format=unaligned tuples_only)").output.strip()

    def await_waiters(self, count: int) -> None:
        query = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
        wait_until(f"{count} sessions wait for locks", lambda: self.value(query) == str(count))

    def start(self, sql: str) -> Future[Answer]:
        return ThreadPoolExecutor(1).submit(self.run, f"{sql};")


def ending(sql: str, answer: Answer, state: str) -> str:
    require(answer.state == state, f"{sql} ends with {answer.state}, and not with {state}\n{answer.output}")
    return answer.output


@dataclass
class Scene:
    home: Path
    environment: dict[str, str]
    cleanup: ExitStack

    def shell(self, script: str, *texts: str, status: int = 0) -> str:
        """The script has to end with this status, and to print each of the texts."""
        command = ["timeout", str(SECONDS_MAX), "bash", "-ec", f"exec 2>&1; {script}"]
        done = subprocess.run(command, cwd=self.home, env=self.environment, stdout=subprocess.PIPE, text=True)
        missing = [text for text in texts if text not in done.stdout]
        require(done.returncode == status, f"{script} ends with status {done.returncode}\n{done.stdout}")
        require(not missing, f"{script} does not print {missing}\n{done.stdout}")
        return done.stdout

    def start_cluster(self, port: int, options: str = "--nodes 1", variables: str = "") -> None:
        self.cleanup.callback(self.shell, f"cluster/destroy --dir .apus/{port}")
        self.shell(f"{variables} cluster/start --no-build --dir .apus/{port} --sql-port {port} {options}")

    def session(self, port: int = 5433) -> Session:
        session = Session(self.home, self.environment, ("-p", str(port)))
        self.cleanup.callback(session.close)
        return session

    def play(self, story: str) -> None:
        """Runs lines such as `a: SQL -- 40001` in the sessions that they name, in a schema of their own.

        After `a waits: SQL`, the story goes on once that statement waits for a lock. Its end is checked last.
        """
        steps = [found for line in story.strip().splitlines() if (found := STEP.fullmatch(line.strip()))]
        require(len(steps) == len(story.strip().splitlines()), f"a line is no step\n{story}")
        watcher = self.session()
        watcher.expect("DROP SCHEMA IF EXISTS story CASCADE; CREATE SCHEMA story")
        sessions = {name: self.session() for name in {step["session"] for step in steps}}
        for session in sessions.values():
            session.expect("SET search_path = story")
        waiting = []
        for step in steps:
            if step["waits"]:
                waiting.append((step, sessions[step["session"]].start(step["sql"])))
                watcher.await_waiters(len(waiting))
            else:
                sessions[step["session"]].expect(step["sql"], step["state"] or SUCCESS)
        for step, answer in waiting:
            ending(step["sql"], answer.result(), step["state"] or SUCCESS)
        for session in sessions.values():
            session.expect("ROLLBACK")
        watcher.expect("DROP SCHEMA story CASCADE")
