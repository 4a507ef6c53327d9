"""Random spatial values as SQL. Coordinates lie on a coarse grid half of the time, so that shapes touch and coincide."""

import math
import random
from collections.abc import Callable

Vertex = tuple[float, ...]
KINDS = ("POINT", "LINESTRING", "POLYGON", "MULTIPOINT", "MULTILINESTRING", "MULTIPOLYGON", "GEOMETRYCOLLECTION")
# The poles, both sides of the antimeridian, the origin, and a city.
PLACES = ((0.0, 88.0), (120.0, -88.0), (179.0, 10.0), (-179.5, -45.0), (0.0, 0.0), (13.4, 52.5))


def text(path: list[Vertex]) -> str:
    return "(" + ",".join(" ".join(repr(number) for number in vertex) for vertex in path) + ")"


class Values:
    """The values of one case. They lie near each other, and have the same dimensions."""

    def __init__(self, draw: random.Random) -> None:
        self.draw = draw
        self.is_coarse = draw.random() < 0.5
        self.mark = draw.choices(("", "Z", "M", "ZM"), (12, 2, 1, 1))[0]
        self.place = draw.choice(PLACES)
        self.is_on_globe = False

    def number(self, low: float = -4, high: float = 4) -> float:
        number = self.draw.uniform(low, high)
        return float(round(number)) if self.is_coarse else round(number, 6)

    def vertex(self, x: float, y: float) -> Vertex:
        if not self.is_on_globe:
            return (x, y, *(self.number() for _ in self.mark))
        # So many degrees from the place, on a map that is true around it.
        angle = math.radians(math.hypot(x, y))
        bearing = math.atan2(x, y)
        start = math.radians(self.place[1])
        sine = math.sin(start) * math.cos(angle) + math.cos(start) * math.sin(angle) * math.cos(bearing)
        turn = math.atan2(math.sin(bearing) * math.sin(angle) * math.cos(start), math.cos(angle) - math.sin(start) * sine)
        return (round(math.remainder(self.place[0] + math.degrees(turn), 360), 7), round(math.degrees(math.asin(sine)), 7))

    def path(self, count: int) -> list[Vertex]:
        return [self.vertex(self.number(), self.number()) for _ in range(count)]

    def rings(self, may_be_invalid: bool, shift: float) -> list[list[Vertex]]:
        if may_be_invalid and self.draw.random() < 0.2:
            return [self.path(self.draw.randint(3, 6))]
        x = self.number(-2, 2) + shift
        y = self.number(-2, 2)
        turn = self.draw.choice((1, -1))
        corners = [(1, 1), (1, -1), (-1, -1), (-1, 1)][::turn]
        outer = [self.vertex(x + a * self.number(2, 3), y + b * self.number(2, 3)) for a, b in corners]
        hole = [self.vertex(x + a, y + b) for a, b in corners[: self.draw.randint(3, 4)]]
        return [outer, hole] if self.draw.random() < 0.4 else [outer]

    def body(self, kind: str, may_be_invalid: bool, shift: float = 0) -> str:
        if kind == "POLYGON":
            return "(" + ",".join(text([*ring, ring[0]]) for ring in self.rings(may_be_invalid, shift)) + ")"
        if kind in KINDS[:2]:
            return text(self.path(1 if kind == "POINT" else self.draw.randint(2, 5)))
        count = range(self.draw.randint(1, 3))
        if kind == "GEOMETRYCOLLECTION":
            return "(" + ",".join(self.shape(KINDS[:3], may_be_invalid, may_be_empty=False) for _ in count) + ")"
        return "(" + ",".join(self.body(kind.removeprefix("MULTI"), may_be_invalid, 11 * place) for place in count) + ")"

    def shape(self, kinds: tuple[str, ...], may_be_invalid: bool, may_be_empty: bool = True) -> str:
        kind = self.draw.choice(kinds)
        mark = "" if self.is_on_globe else self.mark
        is_empty = may_be_empty and self.draw.random() < 0.06
        return f"{kind} {mark} {'EMPTY' if is_empty else self.body(kind, may_be_invalid)}"

    def cube(self) -> str:
        axes = range(self.draw.choice((1, 2, 3, 3, 3, 4)))
        corners = [", ".join(str(self.number()) for _ in axes) for _ in range(self.draw.randint(1, 2))]
        return ",".join(f"({corner})" for corner in corners)

    def __getitem__(self, name: str) -> str:
        """The SQL for a placeholder of a template."""
        self.is_on_globe = name.startswith("globe")
        shapes = {"shape": KINDS, "plain": KINDS[:6], "point": KINDS[:1], "line": KINDS[1:2], "area": KINDS[2:6:3]}
        if (kinds := shapes.get(name.removeprefix("globe_"))) is not None:
            wkt = self.shape(kinds, may_be_invalid=not self.is_on_globe)
            return f"'{wkt}'::geography" if self.is_on_globe else f"'{wkt}'::geometry"
        makers: dict[str, Callable[[], object]] = {
            "number": self.number,
            "size": lambda: self.number(0.5, 3) or 1,
            "fraction": lambda: self.draw.choice((0, 1, 0.5, round(self.draw.random(), 3))),
            "index": lambda: self.draw.randint(-2, 4),
            "digits": lambda: self.draw.randint(0, 12),
            "metres": lambda: self.draw.randint(1, 500_000),
            "cube": lambda: f"'{self.cube()}'::cube",
            "box": lambda: f"box '{self.number()},{self.number()},{self.number()},{self.number()}'",
            "spot": lambda: f"point({self.number()},{self.number()})",
            "earth": lambda: f"ll_to_earth({self.number(-90, 90)},{self.number(-180, 180)})",
        }
        return f"({makers[name]()})"
