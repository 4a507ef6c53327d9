"""Generated SQL that carries its own simplifications.

`⟦full¦simple⟧` renders as `full`, and the shrinker may replace it with `simple`. These groups nest.
`«text»` renders only where tables are split over tablets, and `⟪text⟫` only where they are distributed.
"""

import re
from collections.abc import Iterator
from enum import Enum, auto
from functools import lru_cache


class Sharding(Enum):
    NONE = auto()
    SPLIT = auto()
    DISTRIBUTED = auto()
    REGIONAL = auto()


def either(full: str, simple: str) -> str:
    return f"⟦{full}¦{simple}⟧"


def optional(text: str) -> str:
    return either(text, "") if text else ""


def listed(items: list[str], separator: str = ", ") -> str:
    """A list that can shrink to any one of its items."""
    first, *rest = items
    if not rest:
        return first
    return either(optional(first + separator) + listed(rest, separator), first)


def when_split(text: str) -> str:
    return f"«{text}»"


def when_distributed(text: str) -> str:
    return f"⟪{text}⟫"


def render(text: str, sharding: Sharding = Sharding.NONE) -> str:
    count = 1
    while count:
        text, count = re.subn("⟦([^⟦⟧¦]*)¦[^⟦⟧¦]*⟧", r"\1", text)
    text = re.sub("⟪(.*?)⟫", r"\1" if sharding == Sharding.DISTRIBUTED else "", text)
    return re.sub("«(.*?)»", r"\1" if sharding == Sharding.SPLIT else "", text)


def simplifications(text: str) -> Iterator[str]:
    """The text with one group replaced, from left to right and outer groups first."""
    hidden: list[tuple[int, int]] = []  # the simple halves, which do not render
    for start in (found.start() for found in re.finditer("⟦", text)):
        if any(middle < start < end for middle, end in hidden):
            continue
        depth = middle = 0
        for found in re.compile("[⟦¦⟧]").finditer(text, start):
            depth += {"⟦": 1, "⟧": -1, "¦": 0}[found[0]]
            if found[0] == "¦" and depth == 1:
                middle = found.start()
            elif depth == 0:
                hidden.append((middle, found.end()))
                yield text[:start] + text[middle + 1 : found.start()] + text[found.end() :]
                break


def simplest(text: str) -> str:
    while (simpler := next(simplifications(text), None)) is not None:
        text = simpler
    return text


@lru_cache(maxsize=4096)
def words(text: str) -> frozenset[str]:
    return frozenset(re.findall(r"\w+", render(text)))
