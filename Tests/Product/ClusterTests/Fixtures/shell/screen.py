#!/usr/bin/env python3
"""Types into `apus sql` in tmux, and checks what its screen shows.

usage: screen.py APUS SQL_PORT
"""

import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

program, port = sys.argv[1:]
directory = tempfile.TemporaryDirectory()
home = Path(directory.name)
# The names and the value would set the terminal's title.
OBJECTS = r"""
CREATE TABLE birds (id int, wingspan int, weight int, "Ring Number" text, PRIMARY KEY (id HASH)) SPLIT INTO 2 TABLETS;
CREATE TABLE birdhouses (id int, wood text);
CREATE SCHEMA "Far Away";
CREATE TABLE "Far Away"."Zürich" (lake text);
CREATE TABLE U&"trap\001B]2;taken\0007" AS SELECT E'\x1b]2;taken\x07' AS bait;
"""


def sql(text: str, database: str = "screen") -> str:
    command = [program, "sql", "--port", port, "--database", database, "--csv", "-t", "-c", text]
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def tmux(*arguments: str) -> str:
    command = ["tmux", "-u", "-f", "/dev/null", "-S", str(home / "socket"), *arguments]
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def expect(pattern: str) -> str:
    deadline = time.monotonic() + 30
    while not re.search(pattern, screen := tmux("capture-pane", "-p", "-J").rstrip()):
        if time.monotonic() > deadline:
            sys.exit(f"not on the screen: {pattern!r}\n{screen}")
        time.sleep(0.02)
    return screen


def type_keys(keys: str) -> None:
    tmux("send-keys", "-H", *(f"{byte:x}" for byte in keys.encode()))


def afresh(keys: str) -> None:
    """Types into an empty line on an empty screen."""
    type_keys("\x05\x15\x0c")
    expect(r"\Ascreen=>\Z")
    type_keys(keys)


def completion() -> None:
    for keys, line in {
        "sel\t1 fr\tbirdh\t": "select 1 from birdhouses",
        "SEL\t* FROM bi\t": "SELECT * FROM bird",
        "select * from birds where wi\t": "select * from birds where wingspan",
        "select * from birds b join birdhouses h on h.w\t = b.r\t": 'h on h.wood = b."Ring Number"',
        "select x.we from birdhouses, public.birds as x\x01" + "\x06" * 11 + "\t": "select x.weight from birdhouses, "
        "public.birds as x",
        'select * from "Fa\t"Zü\twhere la\t': 'select * from "Far Away"."Zürich" where lake',
        "update birds set wei\t": "update birds set weight",
        "insert into birds (id, wi\t": "insert into birds (id, wingspan",
        "\\pass\tap\t": "\\password apus",
        "\\d+ far\tz\t": '\\d+ "Far Away"."Zürich"',
    }.items():
        afresh(keys)
        expect(re.escape(line) + r"\Z")
    afresh("select * from bird\t")
    expect(r"\nbirdhouses +birds *\nscreen=> select \* from bird\Z")
    afresh("")
    tmux("set-buffer", "select 6 as sel\tfrom birdh\t;\n")
    tmux("paste-buffer", "-p")
    expect(r'relation "birdh" does not exist(.|\n)*=>\Z')


def control_characters() -> None:
    for keys in ("table tra\t;", "\\d tra\t", "select bait::int from tra\t;", "copy tra\tto stdout;", "\\pset format csv \\dt"):
        afresh(keys + "\n")
        expect(r"\\x1B\]2;taken\\x07(.|\n)*=>\Z")
    afresh("\\pset format aligned\n")
    expect(r"aligned\.\s+screen=>\Z")
    if "taken" in tmux("display-message", "-p", "#{pane_title}"):
        sys.exit("a name has set the terminal's title")


def commands() -> None:
    afresh("\\d birds\n")
    expect(r'Sharding: hash, key \(id\) HASH; 2 tablets.*\nPlacement: *\n +tablespace "pg_default"(.|\n)*=>\Z')
    afresh("select 20 + 1 as edited\n\\e\n")
    expect(r" edited *\n-+\n +42 *\n(.|\n)*=>\Z")
    afresh("select 7 as watched \\watch 0.05\n")
    expect(r"(?s)(\(every 0\.05s\).*?watched.*?){2}")
    type_keys("\x03")
    expect(r"=>\Z")


def password() -> None:
    def change(*answers: str) -> str:
        afresh("\\password Screen_User\n")
        for prompt, answer in zip(('for user "screen_user":', "Enter it again:"), answers, strict=False):
            expect(prompt + r"\Z")
            type_keys(answer)
        if "pencil" in expect(r"=>\Z") + (home / "history").read_text():
            sys.exit("the password is on the screen or in the history")
        return sql("SELECT rolpassword FROM pg_authid WHERE rolname = 'screen_user'").strip()

    if change("pencil\x03") or change("pencil\n", "pencils\n"):
        sys.exit("a password was set that was not confirmed")
    if not change("pencil\n", "pencil\n").startswith("SCRAM-SHA-256$"):
        sys.exit("the password was not set")


sql("CREATE DATABASE screen", "apus")
try:
    sql(OBJECTS + "CREATE ROLE screen_user")
    variables = [f"APUS_HISTORY={home}/history", "PSQL_EDITOR=sed -i -e s/20/41/ -e s/$/\\;/", "LC_ALL=C.UTF-8"]
    shell = ["env", "--default-signal=INT", *variables, program, "sql", "--port", port, "--database", "screen"]
    tmux("new-session", "-d", "-x", "120", "-y", "40", *shell)
    try:
        expect(r"screen=>\Z")
        for part in (completion, control_characters, commands, password):
            part()
    finally:
        tmux("kill-server")
finally:
    sql("DROP DATABASE screen WITH (FORCE)", "apus")
    sql("DROP ROLE IF EXISTS screen_user", "apus")
    directory.cleanup()
