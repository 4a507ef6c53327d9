"""What the generators make: a schema with its rows, and cases that each begin with those rows."""

from dataclasses import dataclass, field, replace

from .text import words

# Every table and view has these integer columns: a key, a partition key, a unique value, a reference, a payload,
# and one with a default. A table also has `g`, which may be generated.
COLUMNS = ("id", "k", "u", "r", "v", "d")
ROLE = "judge_user"
Values = tuple[int | None, ...]


def literal(value: int | None) -> str:
    return "NULL" if value is None else str(value)


@dataclass(frozen=True)
class Part:
    """One definition. The parts that mention its name depend on it."""

    name: str
    text: str


@dataclass
class Table:
    name: str
    primary_key: tuple[str, ...] = ()
    partition_key: str | None = None
    arbiters: list[str] = field(default_factory=list)  # the targets that ON CONFLICT can name
    referable: list[tuple[str, ...]] = field(default_factory=list)
    has_policies: bool = False


@dataclass(frozen=True)
class Relation:
    """A target of statements: a table, its first partition, or a view of it."""

    name: str
    table: Table
    is_partition: bool = False
    is_view: bool = False
    has_instead_triggers: bool = False


@dataclass(frozen=True)
class Reference:
    name: str
    child: str
    columns: tuple[str, ...]
    parent: str
    key: tuple[str, ...]


@dataclass(frozen=True)
class Schema:
    parts: tuple[Part, ...]
    relations: tuple[Relation, ...]
    references: tuple[Reference, ...]
    rows: dict[str, tuple[Values, ...]]

    def has(self, name: str) -> bool:
        return any(part.name == name for part in self.parts)

    @property
    def indexed(self) -> list[str]:
        """The tables with an index beside their primary key."""
        indexes = [part.text for part in self.parts if words(part.text) & {"INDEX", "UNIQUE"}]
        return [table for table in self.rows if any(table in words(text) for text in indexes)]

    def without(self, names: set[str]) -> "Schema":
        while more := {part.name for part in self.parts if words(part.text) & names} - names:
            names = names | more
        parts = tuple(part for part in self.parts if part.name not in names)
        return replace(self, parts=parts, rows={name: rows for name, rows in self.rows.items() if name not in names})

    def is_sound(self) -> bool:
        """Whether the rows keep the foreign keys. The servers do not check this as they load them."""

        def keys(table: str, columns: tuple[str, ...]) -> set[Values]:
            return {tuple(row[COLUMNS.index(column)] for column in columns) for row in self.rows[table]}

        return all(
            None in value
            for each in self.references
            if self.has(each.name)
            for value in keys(each.child, each.columns) - keys(each.parent, each.key)
        )


@dataclass(frozen=True)
class Step:
    kind: str  # such as "upsert"; "control" for BEGIN, SET and their like
    text: str
    session: int = 0
    copy_data: str = ""
    # A join need not read a source with effects if the result is empty, so such a result is not judged.
    needs_rows: bool = False

    @property
    def is_control(self) -> bool:
        return self.kind == "control"


@dataclass(frozen=True)
class Case:
    steps: tuple[Step, ...]
    isolation: str | None = None  # of a case with two sessions

    @property
    def size(self) -> int:
        return sum(not step.is_control for step in self.steps)
