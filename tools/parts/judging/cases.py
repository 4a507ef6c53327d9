"""Generates cases: a few statements of one session, or of two that meet at the same rows."""

from dataclasses import replace

from .dice import Dice
from .model import ROLE, Case, Relation, Schema, Step
from .statements import Statements


def control(text: str, session: int = 0) -> Step:
    return Step("control", text, session)


def case(dice: Dice, schema: Schema) -> Case:
    return two_sessions(dice, schema) if dice.chance(0.2, "two-sessions") else one_session(dice, schema)


def isolation_level(dice: Dice) -> str:
    return dice.weighted({"READ COMMITTED": 6, "REPEATABLE READ": 2, "SERIALIZABLE": 1.5 * dice.has("serializable")})


def one_session(dice: Dice, schema: Schema) -> Case:
    statements, target = Statements(dice, schema), dice.choice(schema.relations)

    def statement() -> Step:
        return statements.any(target if dice.chance(0.6) else dice.choice(schema.relations))

    steps = [control(f"SET ROLE {ROLE}")] if dice.chance(0.7 if target.table.has_policies else 0.1, "policies") else []
    if dice.chance(0.6):
        return Case((*steps, *(statement() for _ in range(dice.choice([1, 1, 2])))))
    steps.append(control(f"BEGIN ISOLATION LEVEL {isolation_level(dice)}"))
    if dice.chance(0.25, "deferred"):
        steps.append(control("SET CONSTRAINTS ALL DEFERRED"))
    for _ in range(dice.randint(1, 3)):
        if dice.chance(0.35, "savepoints"):
            end = dice.choice(["ROLLBACK TO s", "ROLLBACK TO s", "RELEASE s"])
            steps += [control("SAVEPOINT s"), statement(), control(end)]
        else:
            steps.append(statement())
        if dice.chance(0.1, "deferred"):
            steps.append(control("SET CONSTRAINTS ALL IMMEDIATE"))
    return Case((*steps, control("COMMIT" if dice.chance(0.93) else "ROLLBACK")))


def two_sessions(dice: Dice, schema: Schema) -> Case:
    target, level = dice.choice(schema.relations), isolation_level(dice)
    name = target.table.name
    related = {
        name,
        *(side for each in schema.references if name in (each.child, each.parent) for side in (each.child, each.parent)),
    }
    keys = [row[0] or 0 for row in dice.sample(schema.rows[name], dice.choice([1, 1, 2]))]
    statements = Statements(dice, schema, contested=keys)

    def relation() -> Relation:
        return target if dice.chance(0.7) else dice.choice([each for each in schema.relations if each.table.name in related])

    # The query takes the snapshot. Apus would run a first statement again that loses a conflict.
    begin = f"BEGIN ISOLATION LEVEL {level}" + (
        "" if level == "READ COMMITTED" else f"; SELECT count(*) FROM {name} WHERE id = 0"
    )
    steps = [control(begin, 0), control(begin, 1)]
    turns = dice.weighted({(0, 1): 6, (0, 0, 1): 1, (0, 1, 0): 1, (0, 1, 0, 1): 2})
    writes = [replace(statements.any(relation()), session=session) for session in turns]
    if dice.chance(0.5):
        writes[0] = statements.holding(target)
    elif dice.chance(0.4):
        writes[1] = replace(writes[0], session=writes[1].session)
    end = control("COMMIT" if dice.chance(0.8) else "ROLLBACK", 0)
    return Case((*steps, *writes, end, control("COMMIT", 1)), level)
