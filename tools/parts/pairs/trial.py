"""One layout's run of the application, beside the same run on plain tables in PostgreSQL."""

import os
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from parts.clusters import LocalCluster
from parts.hosting.hosts import Failure, require
from parts.regression.client import Lost, Row, Session
from parts.web.scene import PATIENCE, Scene, same

from . import application
from .layouts import HOLDERS, PLAIN, Layout


@dataclass(frozen=True)
class Database:
    port: int
    name: str

    def session(self, role: str) -> Session:
        return Session(self.port, self.name, PATIENCE, role)

    def rows(self, sql: str, role: str = "apus") -> list[Row]:
        """The rows of statements that have to succeed."""
        try:
            with closing(self.session(role)) as session:
                answer = session.run(sql)
        except Lost as lost:
            raise Failure(f"{role} in {self.name}: {lost}") from None
        require(answer.state is None, f"{answer.state} {answer.message}, for {role} in {self.name}: {sql}")
        return answer.rows

    def views(self, past: str = "") -> dict[str, list[Row]]:
        return {role: self.rows(application.VIEW.format(past=past), role) for role in application.READERS}

    def address(self, role: str) -> str:
        return f"postgresql://{role}@127.0.0.1:{self.port}/{self.name}"


@dataclass
class Trial:
    scene: Scene
    layout: Layout
    reference_port: int
    standby_port: int
    marks: dict[str, str] = field(init=False)

    def __post_init__(self) -> None:
        # They have nothing in common, so a compressed block holds each of them in full.
        self.marks = {land: sha256(f"{self.layout.name} {land}".encode()).hexdigest()[:16] + "-" for land in ("de", "us")}
        self.holders: dict[str, set[int]] = {land: set() for land in self.marks}
        self.ours = self.copy(self.layout.name)
        self.theirs = Database(self.reference_port, self.layout.name)

    def copy(self, name: str) -> Database:
        return Database(self.scene.port, name)

    def create(self, name: str) -> Database:
        """An empty database in Apus, with the layout's dialect."""
        self.scene.sql(f"CREATE DATABASE {name} OWNER keeper TABLESPACE west")
        self.scene.sql(f"ALTER DATABASE {name} SET apus.postgres_version = {self.layout.dialect}")
        return self.copy(name)

    def install(self) -> None:
        self.create(self.layout.name)
        Database(self.reference_port, "postgres").rows(f"CREATE DATABASE {self.layout.name} OWNER keeper")
        for database, layout in (self.ours, self.layout), (self.theirs, PLAIN):
            first_rows = application.FIRST_ROWS.format(old=layout.old_notes, **self.marks)
            for sql in application.CODE, *layout.steps, application.RIGHTS, first_rows:
                database.rows(sql, "keeper")

    def restart(self) -> None:
        """Kills the leader of the west's tablets. It comes back with the API on this layout's database."""
        os.environ["APUS_API_DATABASE"] = self.layout.name
        for verb in "kill", "start":
            LocalCluster(self.scene.directory).operate(1, verb)

    def compare(self, sessions: tuple[Session, Session], template: str) -> None:
        sql = template.format(**self.marks)
        ours, theirs = (session.run(sql) for session in sessions)
        same((ours.state, ours.tags, ours.rows), (theirs.state, theirs.tags, theirs.rows), f"{sql} ({ours.message})")

    def work(self) -> None:
        for role, template in application.WORK:
            with closing(self.ours.session(role)) as ours, closing(self.theirs.session(role)) as theirs:
                self.compare((ours, theirs), template)
        self.check_copy(self.ours)

    def check_copy(self, copy: Database) -> None:
        same(copy.views(), self.theirs.views(), f"what the roles see in {copy.name}")

    def check_disks(self) -> None:
        """Only its holder may have a planted value. It must have had it, which shows that the search finds it."""
        for node in 1, 2, 3:
            for data in contents(self.scene.directory / f"node{node}"):
                for land, mark in self.marks.items():
                    if mark.encode() in data:
                        self.holders[land].add(node)
        wanted = {"de": {HOLDERS["west"]}, "us": {HOLDERS[self.layout.us_tablespace]}}
        same(self.holders, wanted, "the nodes whose files have had the planted values")


def contents(directory: Path) -> Iterator[bytes]:
    for path in directory.rglob("*"):
        try:
            # The reserve only holds disk space.
            if path.is_file() and path.name != "reserve":
                yield path.read_bytes()
        except FileNotFoundError:
            continue
