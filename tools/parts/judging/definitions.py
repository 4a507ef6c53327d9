"""Generates a schema and its rows."""

import json
from collections.abc import Iterable

from .dice import Dice
from .model import COLUMNS, ROLE, Part, Reference, Relation, Schema, Table, Values
from .text import either, optional, when_distributed, when_split
from .triggers import Triggers

ACTIONS = {"NO ACTION": 2, "RESTRICT": 1, "CASCADE": 4, "SET NULL": 2, "SET DEFAULT": 1}
TABLESPACES = ("judge_b", "judge_c")
ROW_COUNT = 6


def function(name: str, body: str, volatility: str = "") -> Part:
    return Part(name, f"CREATE FUNCTION {name}(x int) RETURNS int LANGUAGE plpgsql{volatility} AS $$ BEGIN {body} END $$")


def sql_function(name: str, body: str) -> Part:
    return Part(name, f"CREATE FUNCTION {name}(x int) RETURNS int LANGUAGE sql AS $$ {body} $$")


def tablespace(number: int) -> str:
    return f" TABLESPACE {TABLESPACES[number % 2]}"


def placement(table: str, rule: dict[str, object]) -> str:
    return f"ALTER TABLE {table} SET (placement = '{json.dumps(rule)}')"


def by_value(column: str, values: Iterable[object]) -> dict[str, object]:
    return {"by": column, TABLESPACES[0]: list(values), "otherwise": TABLESPACES[1]}


def placements(schema: Schema) -> list[str]:
    """Makes each table regional that can be. One that refers to another such table follows it."""
    rules: dict[str, dict[str, object]] = {}
    for table in schema.rows:
        if schema.has(f"{table}_deferrable") or any(each.name == table and each.table.partition_key for each in schema.relations):
            continue
        keys = [
            each.columns for each in schema.references if each.child == table and each.parent in rules and schema.has(each.name)
        ]
        rules[table] = {"with": keys[0]} if keys else by_value("v" if table == "t1" else "id", range(5))
    return [placement(table, rule) for table, rule in rules.items()]


class Definitions:
    def __init__(self, dice: Dice) -> None:
        self._dice = dice
        self._parts: list[Part] = []
        self._relations: list[Relation] = []
        self._references: list[Reference] = []
        self._rows: dict[str, list[dict[str, int | None]]] = {}

    def schema(self) -> Schema:
        dice = self._dice
        self._common()
        tables = [self._table(number) for number in range(1, 4)]
        triggers = Triggers(dice, tables)
        for number, table in enumerate(tables):
            if dice.chance(0.8 if number else 0.4, "foreign-keys"):
                self._foreign_key(table, dice.choice([*tables[:number], *tables[: number + 1]]))
            if dice.chance(0.25, "policies"):
                self._policies(table)
            if dice.chance(0.4, "views"):
                self._view(table, triggers)
            self._table_functions(table.name)
            for _ in range(dice.choice([0, 0, 1, 2, 3, 4]) if dice.has("triggers") else 0):
                self._parts += triggers.on_table(table)
        self._parts.append(Part("table_rights", f"GRANT ALL ON ALL TABLES IN SCHEMA judge TO {ROLE}"))
        self._parts.append(Part("sequence_rights", f"GRANT ALL ON SEQUENCE seq TO {ROLE}"))
        rows: dict[str, tuple[Values, ...]] = {
            name: tuple(tuple(row[column] for column in COLUMNS) for row in rows) for name, rows in self._rows.items()
        }
        return Schema(tuple(self._parts), tuple(self._relations), tuple(self._references), rows)

    def _common(self) -> None:
        self._parts += [
            Part("seq", "CREATE SEQUENCE seq CACHE 1"),
            Part("log", f"CREATE TABLE log (what text, x int){when_split(tablespace(0))}"),
            Part("counter", f"CREATE TABLE counter (n int){when_split(tablespace(1))}"),
            function("noisy", "RAISE NOTICE 'noisy %', x; RETURN x;"),
            function("logs", "RAISE NOTICE 'logs %', x; INSERT INTO log VALUES ('logs', x); RETURN x;"),
            function("charges", "UPDATE counter SET n = n + 1; RETURN x;"),
            function("draws", "UPDATE counter SET n = n + 1 RETURNING n % 10 INTO x; RETURN x;"),
            function("sets", "PERFORM set_config('judge.n', coalesce(x, 0)::text, true); RETURN x;"),
            sql_function("sql_logs", "INSERT INTO log VALUES ('sql_logs', $1) RETURNING log.x"),
            sql_function("twice", "SELECT (x + x) % 10"),
        ]

    def _table_functions(self, table: str) -> None:
        total = f"RETURN (SELECT (count(*) + coalesce(sum(v), 0) + x) % 10 FROM {table});"
        self._parts += [
            function(f"reads_{table}", total),
            function(f"stable_{table}", total, " STABLE"),
            function(f"bumps_{table}", f"UPDATE {table} SET v = (v + 1) % 10 WHERE id = x; RETURN x;"),
        ]

    def _table(self, number: int) -> Table:
        dice = self._dice
        table = Table(f"t{number}")
        if dice.chance(0.25, "partitions"):
            table.partition_key = dice.choice(["id", "k"])
        if not dice.chance(0.15, "no-primary-key"):
            table.primary_key = ("id", "k") if table.partition_key == "k" or dice.chance(0.15) else ("id",)
            table.arbiters += [f"({', '.join(table.primary_key)})", f"ON CONSTRAINT {table.name}_pkey"]
            table.referable.append(table.primary_key)
        columns = self._columns()
        key = f", PRIMARY KEY ({', '.join(table.primary_key)})" if table.primary_key else ""
        text = f"CREATE TABLE {table.name} ({', '.join(columns)}{key})"
        self._relations.append(Relation(table.name, table))
        if table.partition_key:
            self._parts.append(Part(table.name, f"{text} PARTITION BY RANGE ({table.partition_key})"))
            self._partitions(table, columns)
        else:
            split = " SPLIT AT VALUES ((5))" if table.primary_key else ""
            group = when_distributed(f"; SELECT create_distributed_table('{table.name}', 'id', shard_count => 3)")
            self._parts.append(Part(table.name, text + when_split(tablespace(number) + split) + group))
        self._keys(table, number)
        if dice.chance(0.35, "checks"):
            check = either("noisy(v) < 11", "v < 11") if dice.chance(0.3, "functions") else dice.choice(["v < 10", "u <> 13"])
            self._parts.append(Part(f"{table.name}_check", f"ALTER TABLE {table.name} ADD CHECK ({check})"))
        ids, values = sorted(dice.sample(range(1, 9), ROW_COUNT)), dice.sample(range(1, 10), ROW_COUNT)
        self._rows[table.name] = [
            {"id": id, "k": dice.randrange(3), "u": None if dice.chance(0.1) else u, "r": None, "v": dice.randrange(10), "d": 0}
            for id, u in zip(ids, values, strict=True)
        ]
        return table

    def _columns(self) -> list[str]:
        dice = self._dice
        default = dice.one_of(
            (3, "", lambda: "7"),
            (2, "sequences", lambda: "nextval('seq')"),
            (1, "functions", lambda: f"{dice.choice(['noisy', 'logs', 'draws'])}(7)"),
            (1, "settings", lambda: "current_setting('judge.n')::int"),
        )
        serial = " DEFAULT " + (either("nextval('seq')", "20") if dice.chance(0.5, "sequences") else "20")
        generated = optional(" GENERATED ALWAYS AS (v * 2 + k) STORED") if dice.chance(0.35, "generated") else ""
        return [
            f"id int NOT NULL{serial}",
            "k int NOT NULL DEFAULT 0",
            "u int",
            f"r int{optional(f' DEFAULT {dice.randint(1, 8)}') if dice.chance(0.5) else ''}",
            "v int NOT NULL DEFAULT 1",
            f"d int{optional(f' DEFAULT {default}')}",
            f"g int{generated}",
        ]

    def _partitions(self, table: Table, columns: list[str]) -> None:
        bounds = ["MINVALUE", "4", "7", "MAXVALUE"] if table.partition_key == "id" else ["0", "1", "2", "3"]
        for number in range(3):
            name, values = f"{table.name}_p{number}", f"FOR VALUES FROM ({bounds[number]}) TO ({bounds[number + 1]})"
            place = when_split(tablespace(number))
            text = f"CREATE TABLE {name} PARTITION OF {table.name} {values}{place}"
            if number == 1 and "GENERATED" not in columns[-1] and self._dice.chance(0.4):
                key = f", PRIMARY KEY ({', '.join(table.primary_key)})" if table.primary_key else ""
                plain = [column.split(" DEFAULT")[0].rstrip("⟦") for column in reversed(columns)]
                attach = f"ALTER TABLE {table.name} ATTACH PARTITION {name} {values}"
                text = either(f"CREATE TABLE {name} ({', '.join(plain)}{key}){place}; {attach}", text)
            elif number == 0:
                self._relations.append(Relation(name, table, is_partition=True))
            self._parts.append(Part(table.name, text))

    def _keys(self, table: Table, number: int) -> None:
        dice = self._dice
        tail = f", {table.partition_key}" if table.partition_key else ""
        place = "" if table.partition_key else when_split(tablespace(number + 1) + " SPLIT AT VALUES ((5))")
        kinds = {"plain": 5, "partial": 1.5, "expression": 1.5, "pair": 2, "deferrable": 1.5 * dice.has("deferred")}
        count = dice.choice([0, 1, 1, 2]) if dice.has("unique") else 0
        for kind in sorted({dice.weighted(kinds) for _ in range(count)}):
            name = f"{table.name}_{kind}"
            if kind == "deferrable":
                space = "" if table.partition_key else when_split(" USING INDEX" + tablespace(number + 1))
                timing = dice.choice(["IMMEDIATE", "DEFERRED"])
                text = f"ALTER TABLE {table.name} ADD CONSTRAINT {name} UNIQUE (u{tail}){space} DEFERRABLE INITIALLY {timing}"
                self._parts.append(Part(name, text))
                # ON CONFLICT cannot use such a key, nor another one on its columns.
                continue
            key = {"expression": f"((u % 10){tail})", "pair": "(id, k)"}.get(kind, f"(u{tail})")
            predicate = " WHERE v < 6" if kind == "partial" else ""
            self._parts.append(Part(name, f"CREATE UNIQUE INDEX {name} ON {table.name} {key}{place}{predicate}"))
            table.arbiters.append(key + predicate)
            if kind == "pair" or (kind == "plain" and not tail):
                table.referable.append(("id", "k") if kind == "pair" else ("u",))
        if dice.chance(0.3):
            name = f"{table.name}_index"
            self._parts.append(Part(name, f"CREATE INDEX {name} ON {table.name} ({dice.choice(['r', 'v', 'u, v'])}){place}"))

    def _foreign_key(self, child: Table, parent: Table) -> None:
        dice = self._dice
        if not parent.referable:
            return
        key = dice.choice(parent.referable)
        columns = ("r", "k")[: len(key)]
        on_update, on_delete = dice.weighted(ACTIONS), dice.weighted(ACTIONS)
        if len(key) > 1:
            on_update = "CASCADE" if on_update == "SET NULL" else on_update
            on_delete += " (r)" if on_delete.startswith("SET") else ""
        timing = f" DEFERRABLE INITIALLY {dice.choice(['DEFERRED', 'IMMEDIATE'])}" if dice.chance(0.3, "deferred") else ""
        name = f"{child.name}_reference"
        text = (
            f"ALTER TABLE {child.name} ADD CONSTRAINT {name} FOREIGN KEY ({', '.join(columns)})"
            f" REFERENCES {parent.name} ({', '.join(key)})"
            f"{optional(f' ON UPDATE {on_update}')}{optional(f' ON DELETE {on_delete}')}{optional(timing)}"
        )
        self._parts.append(Part(name, text))
        self._references.append(Reference(name, child.name, columns, parent.name, key))
        for row in self._rows[child.name]:
            fitting = [each for each in self._rows[parent.name] if len(key) == 1 or each["k"] == row["k"]]
            if fitting and dice.chance(0.7):
                row["r"] = dice.choice(fitting)[key[0]]

    def _policies(self, table: Table) -> None:
        dice, name = self._dice, table.name
        table.has_policies = True

        def condition() -> str:
            return dice.one_of(
                (4, "", lambda: f"v <> {dice.randrange(10)}"),
                (2, "", lambda: f"id % 5 <> {dice.randrange(5)}"),
                (1, "settings", lambda: "v <> current_setting('judge.n')::int"),
                (1, "subqueries", lambda: "v <> (SELECT n FROM counter)"),
            )

        policies = [f"USING ({condition()})" + (optional(f" WITH CHECK ({condition()})") if dice.chance(0.5) else "")]
        for command in dice.sample(["SELECT", "INSERT", "UPDATE", "DELETE"], dice.randint(0, 2)):
            check = "noisy(v) <> 4" if command == "INSERT" and dice.chance(0.5, "functions") else condition()
            policies.append(f"AS RESTRICTIVE FOR {command} {'WITH CHECK' if command == 'INSERT' else 'USING'} ({check})")
        self._parts.append(Part(f"{name}_security", f"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY"))
        for number, policy in enumerate(policies):
            self._parts.append(Part(f"{name}_policy{number}", f"CREATE POLICY {name}_policy{number} ON {name} {policy}"))

    def _view(self, table: Table, triggers: Triggers) -> None:
        dice = self._dice
        if dice.chance(0.4, "triggers"):
            view = Relation(f"{table.name}_instead", table, is_view=True, has_instead_triggers=True)
            self._parts.append(Part(view.name, f"CREATE VIEW {view.name} AS SELECT * FROM {table.name}"))
            self._parts += triggers.on_view(view)
            self._relations.append(view)
            return
        below = table.name
        for level in range(dice.randint(1, 2)):
            name = f"{table.name}_view{level}"
            check = dice.choice(["", " WITH LOCAL CHECK OPTION", " WITH CASCADED CHECK OPTION"])
            options = optional(" WITH (security_invoker)") if dice.chance(0.3, "policies") else ""
            query = f"SELECT * FROM {below} WHERE v <> {dice.randrange(10)}"
            self._parts.append(Part(name, f"CREATE VIEW {name}{options} AS {query}{optional(check)}"))
            below = name
        self._relations.append(Relation(below, table, is_view=True))
