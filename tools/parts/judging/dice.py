"""Seeded choices, and the features that a run may leave out."""

import random
from collections.abc import Callable, Mapping
from typing import TypeVar

T = TypeVar("T")

FEATURES = """
    triggers transition-tables trigger-depth foreign-keys unique deferred checks generated sequences partitions
    policies views key-changes no-primary-key upserts joins returning with merge copy locks savepoints blocks
    functions reading-functions settings subqueries conditionals two-sessions serializable call-order
""".split()


class Dice(random.Random):
    without: frozenset[str] = frozenset()

    @classmethod
    def seeded(cls, seed: str, without: frozenset[str]) -> "Dice":
        dice = cls(seed)
        dice.without = without
        return dice

    def has(self, feature: str) -> bool:
        assert feature in FEATURES, feature
        return feature not in self.without

    def chance(self, probability: float, *features: str) -> bool:
        return self.random() < probability and all(map(self.has, features))

    def weighted(self, weights: Mapping[T, float]) -> T:
        return self.choices(list(weights), list(weights.values()))[0]

    def one_of(self, *options: tuple[float, str, Callable[[], T]]) -> T:
        """Each option is a weight, the features that it needs, and what makes it."""
        return self.weighted({make: weight for weight, needs, make in options if all(map(self.has, needs.split()))})()
