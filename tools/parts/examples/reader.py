"""Does what a page says, as its reader would. It uses the default ports, so it runs only in a network namespace."""

import os
import re
import shlex
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path

from parts.hosting.hosts import ROOT, Failure, require, run
from parts.keyvalue.client import Lost
from parts.regression.servers import postgresql

from .checks.scene import Scene
from .page import Block, Check, File, Page, Refusal
from .psql import SECONDS_MAX, SUCCESS, Psql, statements

# redis-cli prints as on a terminal, unless the example takes its output.
REDIS_CLI = """#!/bin/bash
[ ! /dev/stdout -ef /dev/stderr ] || set -- --no-raw "$@"
[ -z "$PGSSLROOTCERT" ] ||
  set -- --tls --cacert "$PGSSLROOTCERT" --user apus --no-auth-warning --pass "$(<"$HOME/.apus/certs/password")" "$@"
exec /usr/bin/redis-cli -p 6433 "$@"
"""


def report(page: Page, line: int, message: str) -> None:
    lines = [text[:200] for text in message.rstrip().splitlines()]
    shown = lines if len(lines) <= 40 else [*lines[:20], "…", *lines[-20:]]
    print(f"{page.path.name}:{line}: " + "\n    ".join(shown), flush=True)


def plain(line: str) -> str:
    """Without the spaces and dashes that align columns."""
    return re.sub("--+", "--", " ".join(line.split()))


def shows(shown: str, printed: str) -> bool:
    pattern = ".*".join(re.escape(piece.strip()) for piece in plain(shown).split("…"))
    return re.fullmatch(pattern, plain(printed)) is not None


def require_errors_shown(block: Block, output: str) -> None:
    """redis-cli, and psql with a script, end with status 0 after an error."""
    shown = [line for line in block.output.code.splitlines() if line.strip(" …")] if block.output else []
    for error in re.findall(r"(?m)^.*(?:\(error\) |ERROR:  ).*", output):
        require(any(shows(line, error) for line in shown), f"the example prints an error that the page does not show\n{error}")


class Reader:
    def __init__(self, page: Page, directory: Path, binary: Path) -> None:
        self.page = page
        self.directory = directory
        self.home = directory / "home"
        self.has_failed = False
        self.session: Psql | None = None
        self.environment = {
            "PATH": f"{directory / 'bin'}:{os.environ['PATH']}",
            "HOME": str(self.home),
            "LANG": "C.UTF-8",
            "APUS_BINARY": str(binary),
            "PGHOST": "127.0.0.1",
            "PGPORT": "5433",
            "PGUSER": "apus",
            "PGDATABASE": "apus",
        }
        self.login = self.environment  # that of the SQL session, which the examples' variables do not change
        shutil.copytree(ROOT / "cluster", self.home / "cluster")
        # The copy of cluster/start neither installs nor builds.
        self.write_program(self.home / "tools/install-dependencies", "#!/bin/sh\n")
        (self.home / "cluster/build.sh").write_text("build_with_progress() { :; }\n")
        self.write_program(directory / "bin/redis-cli", REDIS_CLI)
        (directory / "bin/apus").symlink_to(binary)

    @staticmethod
    def write_program(path: Path, text: str) -> None:
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def fail(self, line: int, message: str) -> None:
        report(self.page, line, message)
        self.has_failed = True

    def follow(self) -> None:
        with ExitStack() as stack:
            if self.page.has_postgres:
                stack.enter_context(postgresql(self.directory, 5432, "-c wal_level=logical"))
                run("psql", "-X", "postgresql://apus@127.0.0.1:5432/postgres", "-c", "CREATE ROLE postgres SUPERUSER LOGIN")
            start = f"cluster/start --no-build {self.page.cluster_options}\n. cluster/lib.sh\nload_cluster"
            if self.run_program(Block(1, "sh", start)) is None:
                return
            self.login = self.environment
            for step in self.page.steps:
                try:
                    self.take(step)
                except (Failure, Lost) as failure:
                    self.fail(step.line, str(failure))

    def take(self, step: Block | File | Refusal | Check) -> None:
        if isinstance(step, File):
            (self.home / step.name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / step.name).write_text(step.text)
        elif isinstance(step, Refusal):
            self.expect_refusal(step)
        elif isinstance(step, Check):
            with ExitStack() as cleanup:
                step.run(Scene(self.home, self.login, cleanup))
        elif (output := self.run_sql(step) if step.language == "sql" else self.run_program(step)) is not None:
            if step.output:
                self.compare(step.output, output)
            if step.language == "sh":
                require_errors_shown(step, output)

    def connect(self) -> Psql:
        """The page's session. An example may have stopped its node."""
        if not self.session or not self.session.is_connected():
            self.session = Psql(self.home, self.login)
        return self.session

    def run_sql(self, block: Block) -> str | None:
        """Returns the output, or reports the first statement that ends otherwise than it should."""
        session = self.connect()
        output = ""
        for statement in statements(block.code):
            try:
                answer = session.run(statement.text)
                require(answer.state == statement.state, f"{mismatch(statement.state, answer.state)}\n{answer.output}")
            except Failure as failure:
                self.fail(block.line + statement.offset, str(failure))
                self.connect().run("ROLLBACK;")
                return None
            output += answer.output
        return output

    def expect_refusal(self, refusal: Refusal) -> None:
        """Tries it in a transaction, which leaves nothing behind, and else without one, which some statements need."""
        texts = [statement.text for statement in statements(refusal.sql)]
        if not any(re.match(r"(?i)(begin|start|commit)\b", text) for text in texts):
            if not self.fault_of_refusal(["BEGIN;", *texts], refusal.state):
                return
        if fault := self.fault_of_refusal(texts, refusal.state):
            self.fail(refusal.line, fault)

    def fault_of_refusal(self, texts: list[str], state: str) -> str | None:
        session = self.connect()
        fault = None
        for number, text in enumerate(texts, 1):
            expected = state if number == len(texts) else SUCCESS
            answer = session.run(text)
            if answer.state != expected:
                fault = f"{mismatch(expected, answer.state)}\n{text}\n{answer.output}"
                break
        session.run("ROLLBACK;")
        return fault

    def run_program(self, block: Block) -> str | None:
        """Returns the output, or reports the failure. Exported variables hold for the later blocks."""
        log = self.directory / f"output-{block.line}"
        variables = self.directory / "variables"
        last_line = self.directory / "last-line"
        last_line.write_text(str(block.line))
        # The interpreter's line numbers are those of the page.
        code = "\n" * (block.line - 1) + block.code
        if block.language == "sh":
            traps = {"EXIT": f"env -0 >{shlex.quote(str(variables))}", "ERR": f"echo $LINENO >{shlex.quote(str(last_line))}"}
            command = ["bash", "-ec", "".join(f"trap {shlex.quote(text)} {name}; " for name, text in traps.items()) + code]
        else:
            command = ["python3", "-uc", code]
        # A file, since a process in the background would keep a pipe open.
        with log.open("a") as file:
            status = subprocess.call(
                ["timeout", "-v", "-k", "5", str(SECONDS_MAX), *command],
                cwd=self.home,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
            )
        output = log.read_text(errors="replace")
        if status != 0:
            self.fail(int(last_line.read_text()), f"the example ends with status {status}\n{output}")
            return None
        self.environment = dict(entry.split("=", 1) for entry in variables.read_text().split("\0") if entry)
        return output

    def compare(self, shown: Block, output: str) -> None:
        missing = []
        for number, line in enumerate(shown.code.splitlines(), shown.line):
            if line.strip() and not any(shows(line, printed) for printed in output.splitlines()):
                missing.append((number, line.strip()))
        if missing:
            self.fail(missing[0][0], f"the output lacks `{'`, `'.join(line for _, line in missing)}`; it is:\n{output}")


def mismatch(expected: str, found: str) -> str:
    outcome = "succeeds" if found == SUCCESS else f"fails with {found}"
    return f"the statement {outcome}" + ("" if expected == SUCCESS else f", but should fail with {expected}")
