"""Generates integer expressions and conditions, some of which have effects."""

from collections.abc import Sequence

from .dice import Dice
from .text import either, optional


class Expressions:
    """`effects` is the chance that a value is more than arithmetic. Gaps in a sequence are open after a wait."""

    def __init__(self, dice: Dice, tables: Sequence[str], effects: float, may_draw: bool) -> None:
        self._dice, self._tables, self._effects, self._may_draw = dice, tables, effects, may_draw

    def around(self, plain: str) -> str:
        """Often `plain` itself, else an expression that is built on it."""
        if not self._dice.chance(self._effects):
            return plain
        return either(self._dice.one_of((3, "", lambda: self.call(plain)), (1, "conditionals", lambda: self._form(plain))), plain)

    def call(self, plain: str) -> str:
        dice = self._dice
        table = dice.choice(self._tables)
        return dice.one_of(
            (0.1, "", lambda: f"abs({plain})"),
            (8, "functions", lambda: self.effect(plain)),
            (1, "functions", lambda: f"draws({plain})"),
            (1, "functions", lambda: f"twice({self.effect(plain)})"),
            (0.7, "functions", lambda: f"bumps_{table}({plain})"),
            (1.5, "reading-functions", lambda: f"reads_{table}({plain})"),
            (1, "reading-functions", lambda: f"stable_{table}({plain})"),
            (1, "settings", lambda: f"sets({plain})"),
            (
                0.7,
                "settings",
                lambda: f"set_config('judge.n', coalesce({plain}, 0)::text, {dice.choice(['true', 'false'])})::int",
            ),
            (1.5, "settings", lambda: f"({plain} + current_setting('judge.n')::int) % 10"),
            (self._may_draw, "sequences", lambda: f"({dice.choice(['nextval', 'currval'])}('seq') % 10)::int"),
            (1, "subqueries functions", lambda: f"(SELECT {self.effect(plain)})"),
            (1, "subqueries", lambda: f"(SELECT count(*)::int FROM {table} AS q WHERE q.v < {plain})"),
        )

    def effect(self, plain: str) -> str:
        """A call that returns its argument."""
        if not self._dice.has("functions"):
            return plain
        return f"{self._dice.weighted({'noisy': 3, 'logs': 3, 'charges': 2, 'sql_logs': 1})}({plain})"

    def _form(self, plain: str) -> str:
        dice = self._dice
        first, second, low = self.call(plain), either(self.effect(plain), plain), dice.randrange(6)
        form = dice.choice(
            [
                f"CASE {first} WHEN {low} THEN 1 WHEN {low + 1} THEN 2 ELSE {second} END",
                f"CASE WHEN {first} > {low} THEN {second} ELSE {low} END",
                f"CASE WHEN {first} BETWEEN {low} AND {low + 3} THEN {plain} ELSE {low} END",
                f"CASE WHEN {first} IN ({low}, {low + 2}) THEN {low} ELSE {plain} END",
                f"coalesce(nullif({first}, {low}), {second})",
                f"coalesce({first}, {second})",
                f"greatest({first}, {second})",
            ]
        )
        return either(form, first)

    def condition(self, alias: str, keys: Sequence[int], is_narrow: bool) -> str:
        """A call stands last and beside a test that is never NULL, so it runs as often in any plan."""
        dice = self._dice
        key, low = dice.choice(keys), dice.randrange(8)
        simple = dice.weighted(
            {
                f"{alias}.id = {key}": 25 if is_narrow else 6,
                f"{alias}.id IN ({key}, {dice.randint(1, 9)})": 2,
                f"{alias}.id BETWEEN {low} AND {low + 3}": 2,
                f"{alias}.v > {low}": 1.5,
                f"{alias}.k = {low % 3}": 1,
                f"{alias}.u = {low + 1}": 1,
                f"{alias}.id > 0": 1,
            }
        )
        if ".u" not in simple and dice.chance(self._effects * 0.7):
            test = dice.choice([f"<> {low}", f"BETWEEN {low - 4} AND {low + 4}"] if dice.has("conditionals") else [f"<> {low}"])
            return simple + optional(f" AND {self.call(f'{alias}.v')} {test}")
        if dice.chance(0.15):
            return simple + optional(f" AND {alias}.v % 3 <> {low % 3}")
        return simple
