"""The features that show or copy a table. Each prepares before the application's work, yields, and then checks."""

import os
import re
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing

from parts.hosting.hosts import Failure, require, run, wait_until
from parts.regression.servers import programs_of
from parts.web.scene import Subscriber, same

from . import application
from .trial import Database, Trial

Observer = Callable[[Trial], Iterator[None]]


def apus(trial: Trial, *arguments: str) -> None:
    run(os.environ["APUS_BINARY"], *arguments, "--port", str(trial.scene.port))


def replay(trial: Trial) -> Iterator[None]:
    """It comes first, as the other observers' connections do not outlast the restart."""
    gateway = Database(trial.scene.port + 1, trial.layout.name)
    with closing(gateway.session("clerk")) as ours, closing(trial.theirs.session("clerk")) as theirs:
        for sql in "BEGIN", *application.BLOCK:
            trial.compare((ours, theirs), sql)
        trial.restart()
        trial.compare((ours, theirs), "COMMIT")
    trial.check_copy(trial.ours)
    yield


def slot(trial: Trial) -> Iterator[None]:
    name = trial.layout.name

    def transactions(database: Database) -> list[Counter[str]]:
        rows = database.rows(f"SELECT data FROM pg_logical_slot_get_changes('{name}', NULL, NULL)", "feeder")
        database.rows(f"SELECT pg_drop_replication_slot('{name}')", "feeder")
        found: list[Counter[str]] = []
        for (line,) in rows:
            if str(line).startswith("BEGIN"):
                found.append(Counter())
            elif re.match(r"table public\.(notes|buyers)", str(line)):
                # A change of a partition or a child has that table's name, also in PostgreSQL.
                found[-1][re.sub(r"^table public\.notes_\w+", "table public.notes", str(line))] += 1
        return [changes for changes in found if changes]

    for database in trial.ours, trial.theirs:
        database.rows(f"SELECT pg_create_logical_replication_slot('{name}', 'test_decoding')", "feeder")
    yield
    same(transactions(trial.ours), transactions(trial.theirs), "the slot's transactions")


def live_changes(trial: Trial) -> Iterator[None]:
    """A subscriber applies its changes to the notes that it has read before, and so has to get those that it reads afterwards."""

    def notes(role: str) -> dict[int, object]:
        return {int(str(key)): body for key, body in trial.theirs.rows("SELECT id, body FROM notes", role)}

    trial.ours.rows("CREATE TABLE ends (id int PRIMARY KEY); GRANT SELECT ON ends, notes TO clerk, service_role", "keeper")
    trial.ours.rows("CREATE PUBLICATION supabase_realtime FOR TABLE notes, ends WITH (publish_via_partition_root)")
    readers = {"clerk": "clerk", "service_role": "keeper"}
    copies = {role: notes(twin) for role, twin in readers.items()}
    subscribers = {role: Subscriber(trial.scene, trial.scene.token(role)).join({"table": "*"}) for role in readers}
    yield
    trial.ours.rows("INSERT INTO ends VALUES (0)")
    for role, subscriber in subscribers.items():
        while (data := subscriber.next("postgres_changes")["data"])["table"] != "ends":
            if data["type"] == "DELETE":
                require(data["old_record"]["id"] in copies[role], f"{role} hears of a row that it has not seen: {data}")
                del copies[role][data["old_record"]["id"]]
            else:
                copies[role][data["record"]["id"]] = data["record"]["body"]
        same(copies[role], notes(readers[role]), f"the notes that {role} has followed")


def rest(trial: Trial) -> Iterator[None]:
    yield
    token = trial.scene.token("clerk")
    changed = trial.scene.http(
        "PATCH", "notes?id=in.(3,4,16)&select=id&order=id", token, {"mood": "busy"}, {"Prefer": "return=representation"}
    )
    wanted = trial.theirs.rows("UPDATE notes SET mood = 'busy' WHERE id IN (3, 4, 16) RETURNING id", "clerk")
    same(changed.json, [{"id": key} for key in sorted(int(str(key)) for (key,) in wanted)], "the changed notes")
    read = trial.scene.http("GET", "notes?select=id,buyer,...buyers(land),author,mood,edits,body&order=id", token)
    same(read.status, 200, read.body.decode())
    same([tuple(map(str, note.values())) for note in read.json], trial.theirs.views()["clerk"], "the notes over REST")


def dump(trial: Trial) -> Iterator[None]:
    """The owner dumps its schema, and loads it into another database."""
    yield
    programs = programs_of(trial.layout.dialect)
    script = run(programs / "pg_dump", "--no-publications", trial.ours.address("keeper"))
    copy = trial.create(f"{trial.layout.name}_loaded")
    run(programs / "psql", "-Xq", "-v", "ON_ERROR_STOP=1", copy.address("keeper"), stdin=script)
    trial.check_copy(copy)


def backup(trial: Trial) -> Iterator[None]:
    name = trial.layout.name
    place = str(trial.scene.home / f"backup-{name}")
    apus(trial, "backup", "create", "--to", place, "--only", name)
    yield
    apus(trial, "backup", "create", "--to", place, "--only", name)
    apus(trial, "restore", "--from", place, "--only", name, "--as", f"{name}_restored")
    trial.check_copy(trial.copy(f"{name}_restored"))


def branch(trial: Trial) -> Iterator[None]:
    name = trial.layout.name
    earlier = trial.theirs.views()
    trial.copy("apus").rows(f"CREATE DATABASE {name}_branch TEMPLATE {name}", "keeper")
    yield
    copy = trial.copy(f"{name}_branch")
    same(copy.views(), earlier, "what the roles see in the branch")
    copy.rows("DELETE FROM buyers", "keeper")
    trial.check_copy(trial.ours)


def as_of(trial: Trial) -> Iterator[None]:
    earlier = trial.theirs.views()
    [(moment,)] = trial.ours.rows("SELECT clock_timestamp()")
    yield
    same(trial.ours.views(f"AS OF SYSTEM TIME '{moment}'"), earlier, "what the roles see in the past")


def standby(trial: Trial) -> Iterator[None]:
    yield
    copy = Database(trial.standby_port, trial.layout.name)
    wanted = trial.theirs.views()
    wait_until("the standby shows each role its rows", lambda: copy.views() == wanted)


def job(trial: Trial) -> Iterator[None]:
    yield
    trial.ours.rows("CREATE EXTENSION pg_cron; GRANT USAGE ON SCHEMA cron TO clerk")
    for command in application.JOB, application.FAILING_JOB:
        trial.ours.rows(f"SELECT cron.schedule('1 second', '{command}')", "clerk")
    outcomes = "SELECT DISTINCT status FROM cron.job_run_details WHERE status IN ('failed', 'succeeded')"
    try:
        wait_until("one job has succeeded, and one has failed", lambda: len(trial.ours.rows(outcomes, "clerk")) == 2)
    except Failure as failure:
        raise Failure(f"{failure}: {trial.ours.rows('SELECT DISTINCT return_message FROM cron.job_run_details')}") from None
    finally:
        trial.ours.rows("SELECT cron.unschedule(jobid) FROM cron.job", "clerk")
    trial.theirs.rows(application.JOB, "clerk")
    same(trial.ours.rows("TABLE totals"), trial.theirs.rows("TABLE totals"), "the job's totals")


# In the order of their checks. The streams are read before REST writes again.
OBSERVERS: tuple[Observer, ...] = (replay, slot, live_changes, rest, dump, backup, branch, as_of, standby, job)
