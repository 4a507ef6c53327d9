"""Generates single statements."""

from dataclasses import replace

from .dice import Dice
from .expressions import Expressions
from .model import COLUMNS, Relation, Schema, Step, Values, literal
from .text import either, listed, optional

LOCKS = ("UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE")


class Statements:
    """With `contested`, statements of two sessions keep to a few keys, and use no sequence and change no primary key."""

    def __init__(self, dice: Dice, schema: Schema, contested: list[int] | None = None) -> None:
        self._dice, self._schema, self._contested = dice, schema, contested
        self._values = Expressions(dice, list(schema.rows), dice.choice([0, 0, 0.1, 0.3]), may_draw=not contested)

    def any(self, target: Relation) -> Step:
        is_alone = not self._contested
        may_copy = is_alone and (not target.is_view or target.has_instead_triggers)
        return self._dice.one_of(
            (11, "", lambda: self._returning(self._write(target))),
            (2.5 * (not target.is_view), "merge", lambda: self._merge(target)),
            (2, "with", lambda: self._with(target)),
            (0.8 * may_copy, "copy", lambda: self._copy(target)),
            (0.7 * is_alone, "blocks", lambda: self._block(target)),
            (0.7, "", lambda: self._select(target, "")),
            (0.5 if is_alone else 2.5, "locks", lambda: self._select(target, self._lock())),
        )

    def holding(self, target: Relation) -> Step:
        """Takes the contested rows, and seldom fails."""
        dice, where = self._dice, f"WHERE t.id IN ({', '.join(map(str, self._keys(target)))})"
        change = dice.choice(["v = (t.v + 1) % 10", "v = (t.v + 5) % 10", "d = t.d + 1", "u = t.u + 10", "r = NULL"])
        return dice.one_of(
            (5, "", lambda: Step("update", f"UPDATE {target.name} AS t SET {change} {where}")),
            (1, "", lambda: Step("delete", f"DELETE FROM {target.name} AS t {where}")),
            (1, "locks", lambda: Step("lock", f"SELECT id FROM {target.name} AS t {where} FOR {dice.choice(LOCKS)}")),
        )

    def _write(self, target: Relation) -> Step:
        return self._dice.one_of(
            (3, "", lambda: Step("insert", self._insert(target, 0.08))),
            (3 * (not target.has_instead_triggers), "upserts", lambda: self._upsert(target)),
            (4, "", lambda: self._update(target)),
            (1.3, "joins", lambda: self._joined(target, is_update=True)),
            (1.7, "", lambda: Step("delete", f"DELETE FROM {target.name} AS t WHERE {self._where(target)}")),
            (0.6, "joins", lambda: self._joined(target, is_update=False)),
        )

    # Rows and values

    def _keys(self, target: Relation) -> list[int]:
        rows = self._schema.rows[target.table.name]
        if target.is_partition:
            rows = (
                tuple(row for row in rows if ((row[0] or 0) < 4 if target.table.partition_key == "id" else row[1] == 0)) or rows
            )
        return self._contested or [row[0] or 0 for row in rows]

    def _reference(self, target: Relation) -> tuple[int | None, int]:
        """Values for `r` and `k`, which mostly have a parent."""
        dice = self._dice
        for each in self._schema.references:
            if each.child == target.table.name and dice.chance(0.75):
                parents = self._schema.rows[each.parent]
                contested = [row for row in parents if row[0] in (self._contested or [])]
                parent = dice.choice(contested or parents)
                return parent[COLUMNS.index(each.key[0])], parent[1] or 0
        return dice.randint(1, 12) if dice.chance(0.25) else None, dice.randrange(3)

    def _new_rows(self, target: Relation, conflicts: float) -> list[Values]:
        dice, old = self._dice, self._schema.rows[target.table.name]
        taken = [row for row in old if row[0] in self._keys(target)] or list(old)
        free = [9, 10] if self._contested else [id for id in range(15) if all(id != row[0] for row in old)]
        count = dice.choice([1, 1, 1, 2] if self._contested else [1, 1, 2, 3, 4])
        taken = dice.sample(taken, len(taken))
        rows: list[Values] = []
        for id in dice.sample(free, count):
            r, k = self._reference(target)
            row = [id, k, dice.choice([None, id + 10, id + 10, id + 10]), r, dice.randrange(10), 0]
            if target.is_partition and dice.chance(0.9):
                row[:2] = [-id, k] if target.table.partition_key == "id" else [id, 0]
            if taken and dice.chance(conflicts):
                same = taken.pop()
                for column in dice.choice([(0, 1), (0, 1, 2), (0, 1, 2), (1, 2)]):
                    row[column] = same[column]
            elif rows and dice.chance(0.05):
                row[:3] = rows[0][:3]
            rows.append(tuple(row))
        if count > 1 and dice.chance(0.1):
            rows[0] = (*rows[0][:3], rows[-1][0], *rows[0][4:])  # refers to a later row
        return rows

    def _value(self, value: int | None) -> str:
        return "NULL" if value is None else self._values.around(str(value))

    def _source(self, rows: list[Values]) -> str:
        listing = listed([f"({', '.join('NULL::int' if value is None else str(value) for value in row)})" for row in rows])
        return f"(VALUES {listing}) AS s ({', '.join(COLUMNS)})"

    def _where(self, target: Relation) -> str:
        dice = self._dice
        if dice.chance(0.1, "subqueries"):
            other = dice.choice([target.table.name, *self._schema.rows])
            lock = optional(self._lock()) if dice.chance(0.5, "locks") else ""
            order = f"ORDER BY q.v{dice.choice(['', ' DESC'])}, q.id, q.k LIMIT {dice.randint(1, 2)}"
            # An array runs once. A join may run a locking subquery again, which then skips the rows just changed.
            return dice.choice(
                [
                    f"t.id = ANY (ARRAY(SELECT q.id FROM {other} AS q {order}{lock}))",
                    f"t.id IN (SELECT q.r FROM {other} AS q WHERE q.v < 5)",
                    f"NOT EXISTS (SELECT FROM {other} AS q WHERE q.r = t.id)",
                ]
            )
        return self._values.condition("t", self._keys(target), is_narrow=bool(self._contested))

    def _assignments(self, target: Relation, source: str | None = None) -> str:
        dice = self._dice
        may_move = dice.has("key-changes") and not self._contested
        weights = {"v": 6, "u": 2.5, "r": 2, "d": 0.7, "id": 1.7 if may_move else 0.3, "k": 1.2 * may_move}
        columns = sorted({dice.weighted(weights) for _ in range(dice.choice([1, 1, 2, 3]))}, key=COLUMNS.index)
        values = []
        for column in columns:
            choices = {
                "id": ["t.id + 10", "t.id + 10", "t.id + 1", "t.id - 1", "t.id", "9 - t.id"] if may_move else ["t.id"],
                "k": ["(t.k + 1) % 3", "(t.k + 1) % 3", str(dice.randrange(4))],
                "u": ["t.u + 10", "t.u + 10", "t.u + 1", "t.u - 1", "t.u", "NULL", str(dice.randint(1, 14))],
                "r": [literal(self._reference(target)[0])] * 3 + ["t.r", "DEFAULT"],
                "v": ["t.v + 1", "(t.v + 3) % 10", str(dice.randrange(10))],
                "d": ["t.d + 1", "t.v", "t.u" if self._contested else "DEFAULT"],
            }[column]
            if source and (may_move or column != "id"):
                choices += [f"{source}.{column}"] * 4 + [f"(t.v + {source}.v) % 10"] * 3 * (column == "v")
            value = dice.choice(choices)
            is_bare = value in ("NULL", "DEFAULT") or (column == "id" and not may_move)
            values.append(value if is_bare else self._values.around(value))
        single = listed([f"{column} = {value}" for column, value in zip(columns, values, strict=True)])
        if len(columns) > 1 and not {"NULL", "DEFAULT"} & set(values) and dice.chance(0.2, "subqueries"):
            return either(f"({', '.join(columns)}) = ({dice.choice(['', 'SELECT '])}{', '.join(values)})", single)
        return single

    def _returning(self, step: Step) -> Step:
        if not self._dice.chance(0.45, "returning"):
            return step
        return replace(step, text=step.text + optional(f" RETURNING t.*{optional(', ' + self._values.around('t.v'))}"))

    # Statements

    def _insert(self, target: Relation, conflicts: float) -> str:
        dice = self._dice
        omitted = {column for column, chance in (("id", 0.1), ("r", 0.1), ("d", 0.6)) if dice.chance(chance)}
        if self._contested or target.has_instead_triggers:
            omitted = set()
        columns = [column for column in COLUMNS if column not in omitted]
        head = f"INSERT INTO {target.name} AS t ({', '.join(columns)})"
        rows = self._new_rows(target, conflicts)
        if dice.chance(0.65):
            values = [[self._value(row[COLUMNS.index(column)]) for column in columns] for row in rows]
            return f"{head} VALUES " + listed([f"({', '.join(row)})" for row in values])
        outputs = {column: f"s.{column}" for column in columns}
        source, order = self._source(rows), ""
        if not self._contested and dice.chance(0.4):
            source, order = f"{dice.choice(list(self._schema.rows))} AS s", f" ORDER BY s.id{dice.choice(['', ' DESC'])}, s.k"
            if not dice.chance(conflicts):
                outputs |= {column: f"s.{column} + 10" for column in ("id", "u") if column in outputs}
            outputs |= {"r": literal(self._reference(target)[0])} if "r" in outputs else {}
        output = ", ".join(value if value == "NULL" else self._values.around(value) for value in outputs.values())
        where = f"s.v <> {dice.randrange(10)}" if order else f"{self._values.around('s.v')} <> {dice.randrange(10)}"
        limit = optional(f" LIMIT {dice.randint(1, 3)}") if order and dice.chance(0.6) else ""
        return f"{head} SELECT {output} FROM {source} WHERE {either(where, 'true')}{order}{limit}"

    def _upsert(self, target: Relation) -> Step:
        dice = self._dice
        arbiters = [each for each in target.table.arbiters if target.name == target.table.name or "CONSTRAINT" not in each]
        arbiter = dice.choice(arbiters) if arbiters else None
        if not arbiter or dice.chance(0.25):
            action = f"{arbiter} DO NOTHING" if arbiter and dice.chance(0.5) else "DO NOTHING"
        else:
            condition = f" WHERE {self._values.around('t.v')} {dice.choice(['<>', '<', '>='])} excluded.v"
            action = f"{arbiter} DO UPDATE SET {self._assignments(target, 'excluded')}"
            action += optional(condition) if dice.chance(0.3) else ""
        return Step("upsert", f"{self._insert(target, 0.55)} ON CONFLICT {action}")

    def _update(self, target: Relation) -> Step:
        return Step("update", f"UPDATE {target.name} AS t SET {self._assignments(target)} WHERE {self._where(target)}")

    def _joined(self, target: Relation, is_update: bool) -> Step:
        dice = self._dice
        key, has_effect = dice.choice(self._keys(target)), dice.chance(0.25, "functions")
        if has_effect:
            source, on = f"{self._values.effect(str(dice.randrange(10)))} AS s (v)", f"t.id = {key}"
        elif dice.chance(0.5):
            source, on = self._source(self._new_rows(target, 0.85)), "t.id = s.id"
        else:
            source = f"{dice.choice(list(self._schema.rows))} AS s"
            on = f"{dice.choice(['t.id', 't.id', 't.r'])} = s.id" + optional(f" AND s.id {dice.choice(['=', '<='])} {key}")
        if not is_update:
            return Step("delete using", f"DELETE FROM {target.name} AS t USING {source} WHERE {on}", needs_rows=has_effect)
        assignments = "v = (t.v + s.v) % 10" if has_effect else self._assignments(target, "s")
        text = f"UPDATE {target.name} AS t SET {assignments} FROM {source} WHERE {on}"
        return Step("update from", text, needs_rows=has_effect)

    def _merge(self, target: Relation) -> Step:
        dice = self._dice
        source = self._source(self._new_rows(target, 0.6))
        if not self._contested and dice.chance(0.25):
            source = f"(SELECT * FROM {dice.choice(list(self._schema.rows))} WHERE v > {dice.randrange(8)}) AS s"
        columns = COLUMNS if self._contested or dice.chance(0.5) else COLUMNS[:-1]
        insert = f"INSERT ({', '.join(columns)}) VALUES ({', '.join(self._values.around(f's.{each}') for each in columns)})"
        clauses = []
        for side, count in (("MATCHED", dice.choice([0, 1, 1, 2, 3])), ("NOT MATCHED", dice.choice([0, 1, 1, 2]))):
            for number in range(count):
                if side == "MATCHED":
                    action = dice.weighted({f"UPDATE SET {self._assignments(target, 's')}": 5, "DELETE": 2, "DO NOTHING": 1})
                else:
                    action = insert if dice.chance(0.85) else "DO NOTHING"
                value = self._values.around("t.v" if side == "MATCHED" else "s.v")
                condition = f" AND {value} > {dice.randrange(8)}" if number < count - 1 or dice.chance(0.2) else ""
                clauses.append(f"WHEN {side}{condition} THEN {action}")
        actions = listed(clauses or [f"WHEN NOT MATCHED THEN {insert}"], " ")
        return Step("merge", f"MERGE INTO {target.name} AS t USING {source} ON t.id = s.id {actions}")

    def _with(self, target: Relation) -> Step:
        dice = self._dice
        first = self._write(target)
        head = f"WITH w AS ({first.text} RETURNING t.*)"
        others = [each for each in self._schema.relations if each.table is not target.table]
        other = dice.choice(others)
        outputs = ", ".join(self._values.around(each) for each in ("s.id + 10", "s.k", "s.u + 10", "s.id", "s.v", "s.d"))
        moved = f"({', '.join(COLUMNS)}) SELECT {outputs.replace('s.id,', 'NULL,') if dice.chance(0.6) else outputs} FROM w AS s"
        second = self._write(other)
        # PostgreSQL leaves it open what two parts do to the same row, so they write other tables, or new rows.
        text = dice.one_of(
            (3, "", lambda: f"{head} SELECT s.*, {self._values.around('s.v')} FROM w AS s"),
            (1, "", lambda: f"{head} SELECT (SELECT count(*) FROM w), count(*), sum(v) FROM {target.name}"),
            (3, "", lambda: f"{head} INSERT INTO {other.name} {moved}"),
            (1, "", lambda: f"{head} INSERT INTO {target.name} {moved} ORDER BY s.id, s.k"),
            (1, "", lambda: f"{head} INSERT INTO log SELECT 'with', {self._values.around('s.id')} FROM w AS s"),
            (2, "", lambda: f"{head} UPDATE {other.name} AS t SET v = (t.v + 1) % 10 WHERE t.id = ANY (ARRAY(SELECT id FROM w))"),
            (2 * (not second.needs_rows), "", lambda: f"{head} {second.text}"),
        )
        if first.needs_rows:
            key = dice.choice(self._keys(target))
            source = f"WITH s AS MATERIALIZED (SELECT {self._values.call(str(key))} AS v)"
            text = f"{source} UPDATE {target.name} AS t SET v = {self._values.around('s.v')} FROM s WHERE t.id = {key}"
            return Step("with", text, needs_rows=True)
        return Step("with", either(text, first.text))

    def _copy(self, target: Relation) -> Step:
        count = self._dice.choice([5, 6])
        rows = [",".join("" if value is None else str(value) for value in row[:count]) for row in self._new_rows(target, 0.08)]
        text = f"COPY {target.name} ({', '.join(COLUMNS[:count])}) FROM STDIN (FORMAT csv)"
        text += optional(f" WHERE v <> {self._dice.randrange(10)}") if self._dice.chance(0.2) else ""
        return Step("copy", text, copy_data=listed([f"{row}\n" for row in rows], ""))

    def _block(self, target: Relation) -> Step:
        """Statements inside of PL/pgSQL. The handler closes the gap that a failed statement leaves in the sequence."""
        steps = [step for step in (self._write(target), self._write(target)) if not step.needs_rows] or [self._update(target)]
        count = "GET DIAGNOSTICS n = ROW_COUNT; INSERT INTO log VALUES ('count', n);"
        body = listed([f"{step.text}; {optional(count)}" for step in steps], "\n  ")
        handler = "\nEXCEPTION WHEN OTHERS THEN PERFORM setval('seq', 500); RAISE NOTICE 'caught';"
        handler += " INSERT INTO log VALUES (SQLSTATE, 0); IF SQLSTATE = '0A000' THEN RAISE; END IF;"
        return Step("block", f"DO $$ DECLARE n int; BEGIN\n  {body}{optional(handler)} END $$")

    def _lock(self) -> str:
        return f" FOR {self._dice.choice(LOCKS)}" + optional(self._dice.choice(["", "", "", " SKIP LOCKED", " NOWAIT"]))

    def _select(self, target: Relation, lock: str) -> Step:
        dice = self._dice
        order = f"ORDER BY {dice.choice(['', 't.v, ', 't.u DESC, '])}t.id, t.k"
        # With a limit, the plan decides for how many rows a condition runs.
        if dice.chance(0.4):
            tail = f"t.v <> {dice.randrange(10)} {order} LIMIT {dice.randint(1, 2)}"
        else:
            tail = f"{self._where(target)} {order}"
        text = f"SELECT t.*{optional(', ' + self._values.around('t.v'))} FROM {target.name} AS t WHERE {tail}{lock}"
        return Step("lock" if lock else "select", text)
