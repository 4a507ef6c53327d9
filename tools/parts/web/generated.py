"""Sends random REST requests to Apus, and runs the SQL that each stands for on PostgreSQL, under the same role and claims."""

import json
import random
from collections import Counter
from contextlib import closing
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from parts.hosting.hosts import Failure, require
from parts.regression import servers
from parts.regression.client import Session
from parts.web.scene import ANN, BOB, Scene

SCHEMA = f"""
CREATE TABLE teams (id int PRIMARY KEY, name text NOT NULL, budget numeric(8, 2) CHECK (budget >= 0), secret text);
CREATE TABLE people (
  id int PRIMARY KEY, team_id int REFERENCES teams, boss_id int REFERENCES people, name text UNIQUE, "odd ""name" text,
  born date, tags text[] DEFAULT '{{}}', data jsonb, is_active bool DEFAULT true, owner uuid DEFAULT auth.uid());
CREATE TABLE skills (id int PRIMARY KEY, name text);
CREATE TABLE abilities (person_id int REFERENCES people ON DELETE CASCADE, skill_id int REFERENCES skills,
  PRIMARY KEY (person_id, skill_id));
CREATE VIEW crews WITH (security_invoker) AS SELECT id, name FROM teams;
INSERT INTO teams SELECT n, 'team ' || n % 4, n * 10.5, 's' || n FROM generate_series(1, 6) n;
INSERT INTO people SELECT n, nullif(n % 7, 0), nullif(n / 3, 0), CASE WHEN n % 9 > 0 THEN 'p' || n END,
  (ARRAY['a,b', 'it''s', 'x"y', 'back\\slash', 'é', '(', NULL])[1 + n % 7], date '2000-01-01' + n * 40,
  ARRAY['t' || n % 3, 't' || n % 5], jsonb_build_object('k', n % 4, 'list', jsonb_build_array(n, 'x')), nullif(n % 3, 2) = 1,
  (CASE WHEN n % 2 = 0 THEN '{ANN}' ELSE '{BOB}' END)::uuid FROM generate_series(1, 40) n;
INSERT INTO skills SELECT n, 'skill ' || n FROM generate_series(1, 5) n;
INSERT INTO abilities SELECT p, s FROM generate_series(1, 40) p, generate_series(1, 5) s WHERE (p + s * s) % 4 = 0;
ALTER TABLE people ENABLE ROW LEVEL SECURITY;
CREATE POLICY seen ON people FOR SELECT USING (is_active OR owner = auth.uid());
CREATE POLICY own ON people TO authenticated USING (owner = auth.uid());
GRANT SELECT ON people, skills, crews TO anon;
GRANT SELECT (id, name, budget) ON teams TO anon;
GRANT SELECT, UPDATE (budget) ON teams TO authenticated;
GRANT ALL ON people, skills, abilities, crews TO authenticated;
GRANT ALL ON teams, people, skills, abilities, crews TO service_role
"""
REFERENCE_ROLES = """
CREATE ROLE anon; CREATE ROLE authenticated; CREATE ROLE service_role BYPASSRLS;
CREATE SCHEMA auth; GRANT USAGE ON SCHEMA auth TO PUBLIC;
CREATE FUNCTION auth.uid() RETURNS uuid LANGUAGE sql STABLE RETURN (current_setting('request.jwt.claims')::jsonb ->> 'sub')::uuid
"""
TEXTS = ["p1", "p12", "team 1", "skill 2", "a,b", "it's", 'x"y', "back\\slash", "é", "(", "", "'); DROP TABLE teams; --", "$1"]
VALUES: dict[str, list[Any]] = {
    "int": [1, 2, 3, 5, 8, 13, 21, 34, 41, 42],
    "text": TEXTS,
    "numeric": [10.5, 31.5, 0, -1],
    "date": ["2001-01-01", "2002-06-30", "2003-02-28"],
    "bool": [True, False],
    "text[]": [["t1"], ["t0", "t2"], []],
    "jsonb": [{"k": 1}, {"k": 2, "list": []}],
    "uuid": [ANN, BOB],
}
COLUMNS = {
    "teams": {"id": "int", "name": "text", "budget": "numeric", "secret": "text"},
    "crews": {"id": "int", "name": "text"},
    "skills": {"id": "int", "name": "text"},
    "people": {"id": "int", "team_id": "int", "boss_id": "int", "name": "text", 'odd "name': "text", "born": "date"}
    | {"tags": "text[]", "data": "jsonb", "is_active": "bool", "owner": "uuid"},
}
THROUGH = "EXISTS (SELECT FROM abilities a WHERE a.person_id = {person}.id AND a.skill_id = {skill}.id)"
# How a request names it, its table, how its rows belong to a row, and whether there is one at most.
EMBEDDINGS = {
    "teams": [("people", "people", "{inner}.team_id = {outer}.id", False)],
    "crews": [("people", "people", "{inner}.team_id = {outer}.id", False)],
    "skills": [("people", "people", THROUGH.format(person="{inner}", skill="{outer}"), False)],
    "people": [
        ("teams", "teams", "{inner}.id = {outer}.team_id", True),
        ("crews!team_id", "crews", "{inner}.id = {outer}.team_id", True),
        ("boss_id", "people", "{inner}.id = {outer}.boss_id", True),
        ("people!boss_id", "people", "{inner}.boss_id = {outer}.id", False),
        ("skills", "skills", THROUGH.format(person="{outer}", skill="{inner}"), False),
    ],
}
COMPARISONS = {"eq": "=", "neq": "<>", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "isdistinct": "IS DISTINCT FROM"}


def identifier(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def quoted(text: str) -> str:
    return text if text.replace("_", "").isalnum() else '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def text_of(value: object, kind: str) -> str:
    if isinstance(value, list) and kind == "text[]":
        return "{" + ",".join(value) + "}"
    return value if isinstance(value, str) else json.dumps(value)


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


@dataclass
class Level:
    """A query in both forms."""

    alias: str
    select: list[str] = field(default_factory=list)
    parameters: list[tuple[str, str]] = field(default_factory=list)
    outputs: list[str] = field(default_factory=list)
    conditions: list[str] = field(default_factory=list)
    page: str = ""

    def rows(self, source: str) -> str:
        return f"FROM {source} {self.alias} WHERE {' AND '.join(self.conditions) or 'true'}"

    def json(self, source: str, is_one: bool = False) -> str:
        value = "row_to_json(q)" if is_one else "coalesce(json_agg(q), '[]')"
        return f"(SELECT {value} FROM (SELECT {', '.join(self.outputs)} {self.rows(source)} {self.page}) q)"


class Generator:
    def __init__(self, draw: random.Random) -> None:
        self.draw = draw
        self.count = 0

    def test(self, table: str, alias: str, is_in_list: bool) -> tuple[str, str, str]:
        """A field, its test, and the SQL of both."""
        draw = self.draw
        name, kind = draw.choice(list(COLUMNS[table].items()))
        shown = quoted(name)
        sql = f"{alias}.{identifier(name)}"
        if kind == "jsonb" and draw.random() < 0.7:
            path, steps = draw.choice([("->>k", "->>'k'"), ("->list->>0", "->'list'->>0"), ("->list->>-1", "->'list'->>-1")])
            shown += path
            sql = f"({sql}{steps})"
            kind = "text"
        values = [text_of(value, kind) for value in draw.choices(VALUES[kind], k=3)]
        wrap = quoted if is_in_list else str
        operators = COMPARISONS | ({"cs": "@>", "cd": "<@"} if kind in ("text[]", "jsonb") else {})
        operator = draw.choice([*operators, "is", *(["in"] * 2 if kind != "text[]" else []), *(["ilike"] * 2 * (kind == "text"))])
        if operator == "is":
            word = draw.choice(["null", "not_null", *(["true", "unknown"] if kind == "bool" else [])])
            test, condition = f"is.{word}", f"{sql} IS {word.replace('_', ' ')}"
        elif operator == "in":
            test, condition = f"in.({','.join(map(quoted, values))})", f"{sql} IN ({', '.join(map(literal, values))})"
        elif operator == "ilike":
            test, condition = f"ilike.{wrap(values[0][:2].upper() + '*')}", f"{sql} ILIKE {literal(values[0][:2].upper() + '%')}"
        else:
            test, condition = f"{operator}.{wrap(values[0])}", f"{sql} {operators[operator]} {literal(values[0])}"
        return (shown, f"not.{test}", f"NOT ({condition})") if draw.random() < 0.25 else (shown, test, condition)

    def tree(self, table: str, alias: str, depth: int) -> tuple[str, str, str]:
        """The name of a group, its list, and its SQL."""
        word = self.draw.choice(["or", "or", "and", "not.and"])
        parts = []
        for _ in range(self.draw.randint(1, 3)):
            is_group = depth < 2 and self.draw.random() < 0.25
            name, rest, sql = self.tree(table, alias, depth + 1) if is_group else self.test(table, alias, True)
            parts.append((name + rest if is_group else f"{name}.{rest}", sql))
        joined = f" {word.removeprefix('not.')} ".join(sql for _, sql in parts)
        return word, f"({','.join(text for text, _ in parts)})", f"{'NOT ' * word.startswith('not')}({joined})"

    def filter(self, table: str, level: Level, count: int) -> None:
        for _ in range(count):
            is_tree = self.draw.random() < 0.3
            name, value, sql = self.tree(table, level.alias, 0) if is_tree else self.test(table, level.alias, False)
            level.parameters.append((name, value))
            level.conditions.append(sql)

    def columns(self, table: str) -> Level:
        self.count += 1
        level = Level(f"r{self.count}")
        if self.draw.random() < 0.15:
            level.select.append("*")
            level.outputs.append(f"{level.alias}.*")
            return level
        for name in self.draw.sample(list(COLUMNS[table]), 2):
            label = self.draw.choice([name, name, f"{name} o'k", f'"{name}"; --'])
            cast = self.draw.choice(["", "", "", "::text"])
            level.select.append(f"{quoted(label)}:{quoted(name)}{cast}")
            level.outputs.append(f"{level.alias}.{identifier(name)}{cast} AS {identifier(label)}")
        return level

    def level(self, table: str, depth: int, is_one: bool = False) -> Level:
        draw = self.draw
        level = self.columns(table)
        self.filter(table, level, draw.choice([0, 0, 1, 1, 2]))
        for _ in range(draw.choice([0, 1, 1, 2]) if depth < 2 else 0):
            name, other, link, is_to_one = draw.choice(EMBEDDINGS[table])
            inner = self.level(other, depth + 1, is_to_one)
            inner.conditions.append(link.format(inner=inner.alias, outer=level.alias))
            label = f"e{inner.alias}"
            mode = draw.choice(["", "", "!inner", "is.null", "not.is.null"])
            level.select.append(f"{label}:{name}{mode * (mode == '!inner')}({','.join(inner.select)})")
            level.parameters += [(f"{label}.{key}", value) for key, value in inner.parameters]
            level.outputs.append(f"{inner.json(other, is_to_one)} AS {label}")
            if "null" in mode:
                level.parameters.append((label, mode))
            if mode:
                level.conditions.append(f"{'NOT ' * (mode == 'is.null')}EXISTS (SELECT {inner.rows(other)} {inner.page})")
        if not is_one:
            name = draw.choice([name for name, kind in COLUMNS[table].items() if kind in ("int", "date", "bool", "numeric")])
            way = draw.choice(["", ".desc", ".asc.nullsfirst", ".desc.nullslast"])
            level.parameters.append(("order", f"{name}{way},id"))
            level.page = f"ORDER BY {level.alias}.{name}{way.replace('.', ' ').replace('nulls', 'nulls ')}, {level.alias}.id"
            for word in ("limit", "offset"):
                if draw.random() < 0.3:
                    level.parameters.append((word, str(number := draw.randint(0, 4))))
                    level.page += f" {word} {number}"
        return level

    def read(self) -> tuple[str, str, object, list[str], str]:
        """The method, the path, the body, the preferences, and SQL that yields the body and the count."""
        table = self.draw.choice(list(COLUMNS))
        level = self.level(table, 0)
        counts = self.draw.random() < 0.3 and "offset" not in level.page
        total = f"(SELECT count(*) {level.rows(table)})::text" if counts else "'*'"
        return "GET", self.path(table, level), None, ["count=exact"] * counts, f"SELECT {level.json(table)}, {total}"

    def write(self) -> tuple[str, str, object, list[str], str]:
        draw = self.draw
        table = draw.choice(["people", "people", "people", "teams", "crews"])
        level = self.columns(table)
        method = draw.choice(["POST", "POST", "PATCH", "PATCH", "DELETE"])
        others = draw.sample([name for name in COLUMNS[table] if name != "id"], 1)
        row = {name: draw.choice([*VALUES[COLUMNS[table][name]], None]) for name in ["id"] * (method == "POST") + others}
        texts = {
            identifier(name): "NULL" if value is None else literal(text_of(value, COLUMNS[table][name]))
            for name, value in row.items()
        }
        preferences = ["count=exact"]
        target = f"{table} AS {level.alias}"
        if method == "POST":
            sql = f"INSERT INTO {target} ({', '.join(texts)}) VALUES ({', '.join(texts.values())})"
            if resolution := draw.choice(["", "merge", "ignore"]):
                preferences.append(f"resolution={resolution}-duplicates")
                action = "UPDATE SET " + ", ".join(f"{name} = excluded.{name}" for name in texts)
                sql += f" ON CONFLICT (id) DO {action if resolution == 'merge' else 'NOTHING'}"
        else:
            self.filter(table, level, 1)
            # With several rows, their order would decide which of two errors comes.
            level.parameters.append(("id", f"eq.{(key := draw.randint(1, 42))}"))
            sql = f"UPDATE {target} SET " + ", ".join(f"{name} = {text}" for name, text in texts.items())
            sql = f"{sql if method == 'PATCH' else f'DELETE FROM {target}'} WHERE {level.conditions[0]} AND id = {key}"
        if draw.random() < 0.6:
            preferences.append("return=representation")
            sql = f"WITH q AS ({sql} RETURNING {', '.join(level.outputs)}) SELECT coalesce(json_agg(q), '[]'), count(*) FROM q"
        else:
            sql = f"WITH q AS ({sql} RETURNING 1) SELECT 'null', count(*) FROM q"
        return method, self.path(table, level), None if method == "DELETE" else row, preferences, sql

    @staticmethod
    def path(table: str, level: Level) -> str:
        pairs = [("select", ",".join(level.select)), *level.parameters]
        return table + "?" + "&".join(f"{quote(name, safe='')}={quote(value, safe='')}" for name, value in pairs)


def judge(scene: Scene, seed: int, count: int) -> None:
    scene.home.chmod(0o755)
    scene.sql(SCHEMA)
    draw = random.Random(seed)
    generator = Generator(draw)
    outcomes: Counter[str] = Counter()
    differences = []
    callers = [("anon", None), ("authenticated", ANN), ("authenticated", BOB), ("service_role", None)]
    with (
        servers.postgresql(scene.home, scene.port + 10),
        closing(Session(scene.port + 10, "postgres", 300)) as reference,
        closing(scene.connection(2)) as connection,
    ):
        made = reference.run(f"{REFERENCE_ROLES}; {SCHEMA}")
        require(not made.state, made.message)
        for _ in range(count):
            role, user = draw.choice(callers)
            method, path, body, preferences, sql = generator.read() if draw.random() < 0.7 else generator.write()
            reply = scene.http(method, path, scene.token(role, user), body, {"Prefer": ",".join(preferences)}, connection)
            claims = literal(json.dumps({"sub": user}))
            answer = reference.run(f"SET LOCAL ROLE {role}; SET LOCAL request.jwt.claims = {claims}; {sql}")
            wanted = answer.state or (json.loads(answer.rows[0][0] or ""), answer.rows[0][1])
            found = reply.json["code"] if reply.status >= 300 else (reply.json, reply.headers["content-range"].split("/")[1])
            outcomes[answer.state or ("rows" if wanted[0] else "no rows")] += 1
            if found != wanted:
                differences.append(
                    f"{role} {method} {path} {body} {preferences}\n{sql}\nApus: {reply.body[:600]!r}\nSQL: {wanted}"
                )
                if method != "GET":
                    break
    print(f"generated requests: {dict(outcomes.most_common())}")
    if differences:
        raise Failure(f"{len(differences)} requests of seed {seed} differ, such as\n{min(differences, key=len)}")
