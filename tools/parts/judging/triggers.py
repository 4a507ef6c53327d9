"""Generates triggers and their functions."""

from dataclasses import replace

from .dice import Dice
from .model import COLUMNS, Part, Relation, Schema, Table
from .text import listed, optional

EVENTS = ("INSERT", "UPDATE", "DELETE")
ID = "coalesce(NEW.id, OLD.id)"
PAYLOAD = "coalesce(NEW.v, OLD.v)"
RETURN = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW;"


def function(name: str, statements: list[str], end: str) -> Part:
    body = "".join(optional(f"  {each}\n") for each in statements)
    return Part(name, f"CREATE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN\n{body}  {end} END $$")


class Triggers:
    def __init__(self, dice: Dice, tables: list[Table]) -> None:
        self._dice, self._tables = dice, tables
        self._numbers = dice.sample(range(10, 100), 90)  # triggers fire in the order of their names

    def on_table(self, table: Table) -> list[Part]:
        dice, name = self._dice, f"tg{self._numbers.pop()}"
        timing, is_for_row = dice.choice(["BEFORE", "AFTER"]), dice.chance(0.75)
        events = dice.sample(EVENTS, dice.randint(1, 3))
        kind = clause = ""
        statements = self._reports(name, table, "OLD.id, OLD.v, NEW.id, NEW.u, NEW.r, NEW.v" if is_for_row else "")
        if timing == "AFTER" and not (is_for_row and table.partition_key) and dice.chance(0.4, "transition-tables"):
            events = events[:1]
            sides = {"INSERT": ["new"], "UPDATE": ["old", "new"], "DELETE": ["old"]}[events[0]]
            clause = " REFERENCING " + " ".join(f"{side.upper()} TABLE AS {side}_rows" for side in sides)
            statements += [f"INSERT INTO log SELECT '{name} {side}', id * 100 + v FROM {side}_rows;" for side in sides]
        elif timing == "AFTER" and is_for_row and dice.chance(0.3, "deferred"):
            kind, clause = "CONSTRAINT ", optional(f" DEFERRABLE INITIALLY {dice.choice(['DEFERRED', 'DEFERRED', 'IMMEDIATE'])}")
        if is_for_row and timing == "BEFORE":
            changes = self._changes()
            # A trigger that only assigns and branches can run as part of its statement.
            statements = changes if changes and dice.chance(0.4) else statements + changes
        if dice.chance(0.3):
            statements.append(self._write(is_for_row, may_be_deferred=bool(kind)))
        if is_for_row and dice.chance(0.08):
            statements.append(f"IF {PAYLOAD} = {dice.randrange(10)} THEN RAISE EXCEPTION 'refused'; END IF;")
        condition = optional(f" WHEN ({self._condition(events)})") if is_for_row and dice.chance(0.3) else ""
        if "UPDATE" in events and "REFERENCING" not in clause and dice.chance(0.25):
            events[events.index("UPDATE")] += optional(f" OF {', '.join(dice.sample(COLUMNS, 2))}")
        text = (
            f"CREATE {kind}TRIGGER {name} {timing} {listed(events, ' OR ')} ON {table.name}{clause}"
            f" FOR EACH {'ROW' if is_for_row else 'STATEMENT'}{condition} EXECUTE FUNCTION {name}_f()"
        )
        return [
            function(f"{name}_f", statements, RETURN if is_for_row and timing == "BEFORE" else "RETURN NULL;"),
            Part(name, text),
        ]

    def on_view(self, view: Relation) -> list[Part]:
        dice, name, table = self._dice, f"tg{self._numbers.pop()}", view.table.name
        new, found = ", ".join(f"NEW.{column}" for column in COLUMNS), "id = OLD.id AND k = OLD.k"
        statements = [
            *self._reports(name, view.table, "OLD.id, OLD.v, NEW.id, NEW.v"),
            *self._changes(),
            f"IF TG_OP = 'INSERT' THEN INSERT INTO {table} ({', '.join(COLUMNS)}) VALUES ({new}); END IF;",
            f"IF TG_OP = 'UPDATE' THEN UPDATE {table} SET u = NEW.u, r = NEW.r, v = NEW.v WHERE {found}; END IF;",
            f"IF TG_OP = 'DELETE' THEN DELETE FROM {table} WHERE {found}; END IF;",
        ]
        on = f"INSERT OR UPDATE OR DELETE ON {view.name} FOR EACH"
        # The view's other uses are not valid without this trigger, so it has the view's name.
        parts = [
            function(f"{name}_f", statements, RETURN),
            Part(view.name, f"CREATE TRIGGER {name} INSTEAD OF {on} ROW EXECUTE FUNCTION {name}_f()"),
        ]
        if dice.chance(0.5):
            name, timing = f"tg{self._numbers.pop()}", dice.choice(["BEFORE", "AFTER"])
            parts.append(function(f"{name}_f", self._reports(name, view.table, ""), "RETURN NULL;"))
            parts.append(Part(name, f"CREATE TRIGGER {name} {timing} {on} STATEMENT EXECUTE FUNCTION {name}_f()"))
        return parts

    def _reports(self, name: str, table: Table, fields: str) -> list[str]:
        """Statements that make the call visible: a notice shows its order, and the log whether its effect stays."""
        dice = self._dice
        shown = ["TG_OP", *fields.replace(",", "").split()]
        if dice.chance(0.15, "trigger-depth"):
            shown.append("pg_trigger_depth()")
        if dice.chance(0.3, "policies"):
            shown.append("current_user")
        statements = [f"RAISE NOTICE '{name}{' %' * len(shown)}', {', '.join(shown)};"]
        if dice.chance(0.5):
            statements.append(f"INSERT INTO log VALUES ('{name} ' || TG_OP, {ID if fields else 0});")
        if dice.chance(0.25):
            seen = dice.choice([table, *self._tables]).name
            statements.append(f"INSERT INTO log SELECT '{name} sees', count(*) * 100 + sum(v) FROM {seen};")
        return statements

    def _changes(self) -> list[str]:
        dice = self._dice
        changes = []
        if dice.chance(0.5):
            change = dice.one_of(
                (5, "", lambda: "NEW.v := (NEW.v + 1) % 10"),
                (2, "", lambda: "NEW.u := NEW.u + 1"),
                (1, "", lambda: f"NEW.r := nullif(NEW.r, {dice.randint(1, 8)})"),
                (1, "key-changes", lambda: "NEW.id := NEW.id + NEW.v / 8"),
                (1, "settings", lambda: "NEW.d := current_setting('judge.n')::int"),
            )
            changes.append(f"IF TG_OP <> 'DELETE' THEN {change}; END IF;")
        if dice.chance(0.3):
            changes.append(f"IF {PAYLOAD} % 4 = {dice.randrange(4)} THEN RETURN NULL; END IF;")
        return changes

    def _write(self, is_for_row: bool, may_be_deferred: bool) -> str:
        dice = self._dice
        table = dice.choice(self._tables).name
        key = dice.choice([ID, f"{ID} + 1", "coalesce(NEW.r, OLD.r)"]) if is_for_row else str(dice.randint(1, 8))
        write = dice.weighted(
            {
                f"UPDATE {table} SET v = (v + 1) % 10 WHERE id = {key}": 4,
                f"UPDATE {table} SET r = NULL WHERE id = {key}": 1,
                f"DELETE FROM {table} WHERE id = {key}": 1,
                f"INSERT INTO {table} VALUES (coalesce({key}, 0) + 10, 0, NULL, NULL, 1, 0) ON CONFLICT DO NOTHING": 2,
            }
        )
        # The setting ends the recursion. The events that a deferred trigger causes run after it has returned, so it writes once.
        end = "" if may_be_deferred else " PERFORM set_config('judge.inside', 'no', true);"
        return (
            f"IF current_setting('judge.inside') = 'no' THEN PERFORM set_config('judge.inside', 'yes', true);\n"
            f"    {write};\n   {end} END IF;"
        )

    def _condition(self, events: list[str]) -> str:
        dice = self._dice
        if events == ["UPDATE"]:
            return dice.choice(["OLD.v <> NEW.v", "OLD.u IS DISTINCT FROM NEW.u", "OLD.id = NEW.id"])
        if "INSERT" in events and "DELETE" in events:
            return "noisy(1) > 0" if dice.has("functions") else "true"
        value = "OLD.v" if "DELETE" in events else "NEW.v"
        return f"{f'noisy({value})' if dice.chance(0.3, 'functions') else value} % 2 = {dice.randrange(2)}"


def with_empty_triggers(schema: Schema, dice: Dice) -> Schema:
    parts = [function("idle", [], RETURN), function("busy_idle", ["PERFORM 1;"], RETURN)]
    kinds = [(timing, level) for timing in ("BEFORE", "AFTER") for level in ("ROW", "STATEMENT")]
    for table in schema.rows:
        for timing, level in [kinds[0], *dice.sample(kinds[1:], dice.randint(0, 2))] if dice.chance(0.8) else kinds[1:]:
            name = f"idle_{timing}_{level}_{table}".lower()
            text = f"CREATE TRIGGER {name} {timing} {listed(list(EVENTS), ' OR ')} ON {table} FOR EACH {level}"
            parts.append(Part(name, f"{text} EXECUTE FUNCTION {dice.choice(['idle', 'busy_idle'])}()"))
    return replace(schema, parts=(*schema.parts, *parts))
