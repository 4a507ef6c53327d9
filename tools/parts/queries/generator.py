"""Draws statements that combine the shapes of queries. Each has one right answer: every limit and frame follows a total order."""

import random
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .scope import NUMBERS, REFERENCES, RELATIONS, TEXTS, Source, Value, literal, sql_type
from .shop import TABLES, Shop

SHAPES = (
    "join outer-join loose-join subquery derived lateral with recursion function group grouping-sets window distinct distinct-on"
    " set-operation view limit lock write trap computed-key address"
).split()


def listed(values: Iterable[Value]) -> str:
    return ", ".join(value.sql for value in values)


@dataclass(frozen=True)
class Query:
    """Its columns are named c0, c1 and so on."""

    sql: str
    domains: list[str]
    is_ordered: bool = False

    def named(self, sql: str, alias: str) -> Source:
        columns = [Value(f"{alias}.c{place}", domain) for place, domain in enumerate(self.domains)]
        return Source(f"{sql} {alias}", columns, columns)


@dataclass(frozen=True)
class Statement:
    """It runs with the first arguments as literals, and then prepared, with each list of arguments."""

    template: str
    types: list[str]
    arguments: tuple[list[str], list[str]]
    is_ordered: bool
    shapes: frozenset[str]

    @property
    def sql(self) -> str:
        return re.sub(r"\$(\d+)", lambda found: self.arguments[0][int(found[1]) - 1], self.template)


class Generator:
    """Makes one statement. A method's `depth` is the number of queries that may still nest."""

    def __init__(self, shop: Shop, case: int, without: frozenset[str]) -> None:
        self.shop = shop
        self.without = without
        self.chance = random.Random(f"{shop.seed} {case}")
        self.shapes: set[str] = set()
        self.parameters: list[str] = []
        self.common: list[tuple[str, Query]] = []
        self.aliases = 0

    def takes(self, shape: str, share: float) -> bool:
        assert shape in SHAPES, shape
        if self.chance.random() >= share or shape in self.without:
            return False
        self.shapes.add(shape)
        return True

    def pick(self, *texts: str) -> str:
        return self.chance.choice(texts)

    def some(self, values: Sequence[Value], most: int) -> list[Value]:
        return self.chance.sample(values, self.chance.randint(1, min(most, len(values))))

    def alias(self) -> str:
        self.aliases += 1
        return f"t{self.aliases}"

    def parameter(self, domain: str) -> str:
        self.parameters.append(domain)
        return f"${len(self.parameters)}"

    def pair(self, left: Sequence[Value], right: Sequence[Value]) -> tuple[Value, Value] | None:
        """Two columns of one domain, most often a reference and its key."""
        pairs = [(a, b) for a in left for b in right if a.domain == b.domain]
        weights = [
            (20 if a.domain in REFERENCES[1:] else 1) * (8 if a.sql.endswith(".id") or b.sql.endswith(".id") else 1)
            for a, b in pairs
        ]
        return self.chance.choices(pairs, weights)[0] if pairs else None

    def link(self, left: Sequence[Value], right: Sequence[Value], may_be_loose: bool = True) -> str:
        if not (pair := self.pair(left, right)):
            return "true"
        a, b = pair
        if not may_be_loose or not self.takes("loose-join", 0.1):
            return f"{b.sql} = {a.sql}"
        other = self.chance.choice([column for column in left if column.domain == a.domain])
        forms = [f"({b.sql} = {a.sql} OR {b.sql} = {other.sql})", f"{b.sql} IS NOT DISTINCT FROM {a.sql}"]
        twin = self.chance.choice([column for column in right if column.domain == b.domain])
        forms += [f"{a.sql} IN ({b.sql}, {twin.sql})", f"{b.sql}::text = {a.sql}::text"]
        if a.domain == "labels":
            forms = [f"{b.sql} @> ARRAY[{a.sql}[2]]", f"{b.sql} @> {a.sql}", f"{b.sql} && {a.sql}[2:]"]
        if a.domain in NUMBERS:
            forms += [f"{b.sql} - 1 = {a.sql}", f"{b.sql}::text::numeric = {a.sql} * 2"]
            forms += [f"{b.sql} BETWEEN {a.sql} AND {a.sql} + 2", f"{b.sql} = ANY (ARRAY[{a.sql}, {other.sql} + 1])"]
        if a.domain == "time":
            forms = [f"{b.sql} >= {a.sql} AND {b.sql} < {a.sql} + interval '3 hours'"]
            forms += [f"tsrange({b.sql}, {b.sql} + interval '2 hours') @> {a.sql}"]
        return self.pick(*forms)

    def comparison(self, value: Value) -> str:
        forms = ["# = ?", "# = ?", "# = ?", "# IN (?, ?, ?)", "# <> ?", "# IS NULL", "# IS NOT NULL", "coalesce(#, ?) = ?"]
        if value.domain == "labels":
            forms = ["# @> ?", "# && ?"]
        elif value.domain in TEXTS:
            forms += ["upper(#) = upper(?)", "# LIKE left(?, 6) || '%'"]
        else:
            forms += ["# < ?", "# <= ?", "# > ?", "# >= ?", "# BETWEEN ? AND ?", "# = ANY (ARRAY[?, ?])"] * 2
        return re.sub(r"\?", lambda _: self.parameter(value.domain), self.pick(*forms)).replace("#", value.sql)

    def condition(self, columns: Sequence[Value], depth: int) -> str:
        value = self.chance.choice(columns)
        if self.chance.random() < 0.15:
            form = self.pick("({} OR {})", "({} OR {})", "NOT ({} OR {})", "NOT ({} AND {})")
            return form.format(self.condition(columns, depth), self.condition(columns, 0))
        if self.chance.random() < 0.03:
            twin = self.chance.choice([column for column in columns if column.domain == value.domain])
            return f"{self.parameter(value.domain)} {self.pick('IN', 'IN', 'NOT IN')} ({value.sql}, {twin.sql})"
        if value.domain in REFERENCES and self.takes("subquery", 0.06):
            return self.permission(value, columns)
        if not depth or not self.takes("subquery", 0.25):
            return self.comparison(value)
        match self.pick("exists", "in", "scalar"):
            case "exists":
                return f"{self.pick('', '', 'NOT ')}EXISTS ({self.query(depth - 1, columns).sql})"
            case "in":
                inner = self.query(depth - 1, columns if self.chance.random() < 0.2 else (), [value.domain])
                return f"{value.sql} {self.pick('IN', 'IN', 'IN', 'NOT IN', '>= ALL', '< ANY')} ({inner.sql})"
        return f"{value.sql} {self.pick('=', '=', '>', '<=')} {self.scalar(columns, depth, value.domain).sql}"

    def permission(self, value: Value, columns: Sequence[Value]) -> str:
        """A reference among those of a plain subquery, or another condition."""
        source = self.relation([value.domain])
        key = self.chance.choice([column for column in source.columns if column.domain == value.domain])
        rows = f"FROM {source.sql} WHERE {self.comparison(self.chance.choice(source.columns))}"
        test = self.pick(f"{value.sql} IN (SELECT {key.sql} {rows})", f"EXISTS (SELECT {rows} AND {key.sql} = {value.sql})")
        return f"({self.pick('', '', '', 'NOT ')}{test} OR {self.condition(columns, 0)})"

    def where(self, columns: Sequence[Value], outer: Sequence[Value], depth: int) -> str:
        count = self.chance.choice([0, 0, 1] if outer else [0, 1, 1, 1, 2])
        conditions = ([self.link(outer, columns)] if outer else []) + [self.condition(columns, depth) for _ in range(count)]
        return " WHERE " + " AND ".join(conditions) if conditions else ""

    def scalar(self, outer: Sequence[Value], depth: int, domain: str | None = None) -> Value:
        users = [column for column in outer if column.domain == "users"]
        if users and domain in (None, "users") and self.takes("recursion", 0.05):
            name = self.alias()
            rows = self.recursion(name, self.chance.choice(users).sql).sql
            return Value(f"(WITH RECURSIVE {name} AS ({rows}) SELECT max(c0) FROM {name} WHERE c2 = 1)", "users")
        source = self.relation([domain] if domain else [column.domain for column in outer])
        value = self.chance.choice([column for column in source.columns if domain in (None, column.domain)])
        rest = f"FROM {source.sql}{self.where(source.columns, outer if self.chance.random() < 0.8 else (), depth - 1)}"
        if self.takes("limit", 0.4):
            return Value(f"(SELECT {value.sql} {rest} ORDER BY {self.order(source)} LIMIT 1)", value.domain)
        value = Value(f"{self.pick('min', 'max')}({value.sql})", domain) if domain else self.aggregate(source.columns)
        return Value(f"(SELECT {value.sql} {rest})", value.domain)

    def aggregate(self, columns: Sequence[Value], is_window: bool = False) -> Value:
        value = self.chance.choice(columns)
        forms = [("count(*)", "number"), ("count(#)", "number"), ("min(#)", value.domain), ("max(#)", value.domain)]
        if value.domain in NUMBERS:
            forms += [("sum(#)", "money" if value.domain == "money" else "number")] * 2
        if not is_window:
            forms.append(("count(DISTINCT #)", "number"))
        form, domain = self.chance.choice(forms)
        only = f" FILTER (WHERE {self.condition(columns, 0)})" if self.chance.random() < 0.1 else ""
        return Value(form.replace("#", value.sql) + only, domain)

    def window(self, source: Source) -> Value:
        value = self.chance.choice(source.columns)
        partition = self.pick("", f"PARTITION BY {self.chance.choice(source.columns).sql} ")
        order = self.order(source)
        match self.pick("rank", "row_number", "lag", "lead", "whole", "frame"):
            case "rank":
                return Value(f"{self.pick('rank', 'dense_rank')}() OVER ({partition}ORDER BY {value.sql})", "number")
            case "row_number":
                return Value(f"row_number() OVER ({partition}ORDER BY {order})", "number")
            case "lag" | "lead" as name:
                return Value(f"{name}({value.sql}) OVER ({partition}ORDER BY {order})", value.domain)
            case "frame":
                partition += f"ORDER BY {order}{self.pick('', ' ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING')}"
        value = self.aggregate(source.columns, is_window=True)
        return Value(f"{value.sql} OVER ({partition})", value.domain)

    def order(self, source: Source) -> str:
        first = self.some(source.columns, 2) if self.chance.random() < 0.7 else []
        keys = [value.sql + self.pick("", "", " DESC", " DESC", " DESC NULLS LAST", " NULLS FIRST") for value in first]
        for value in first[:1]:
            if value.domain == "email" and self.chance.random() < 0.5:
                keys[0] = f"{value.sql} {self.pick('<->', '<->', '<->>')} {self.parameter('email')}, {keys[0]}"
        direction = self.pick("", " DESC")
        return ", ".join(keys + [value.sql + direction for value in source.identity if value not in first])

    def limit(self) -> str:
        return f" LIMIT {self.pick('1', '3', '10', '10', '50', '700')}{self.pick('', '', '', ' OFFSET 2', ' OFFSET 40')}"

    def relation(self, domains: Sequence[str] = ()) -> Source:
        """A table or a view with a column of one of the domains; of a reference, if they have one."""
        wanted = set(domains) & set(REFERENCES[1:]) or set(domains)
        alias = self.alias()
        sources = {name: Source.of(name, alias) for name in RELATIONS}
        names = [name for name in sources if not wanted or any(column.domain in wanted for column in sources[name].columns)]
        views = [name for name in names if name not in TABLES]
        return sources[self.pick(*(views if views and self.takes("view", 0.15) else [name for name in names if name in TABLES]))]

    def recursion(self, name: str, user: str) -> Query:
        """The managers of a user, or the users below one."""
        first = f"SELECT id AS c0, manager_id AS c1, 0 AS c2 FROM users WHERE id = {user}"
        step = f"SELECT id, manager_id, c2 + 1 FROM users JOIN {name} ON {self.pick('id = c1', 'manager_id = c0')}"
        return Query(f"{first} {self.pick('UNION', 'UNION ALL')} {step}", ["users", "users", "number"])

    def by_expression(self, domains: Sequence[str]) -> Source:
        """Groups, a window or the first rows by a computed key, with a condition on that key."""
        source = self.relation(domains)
        value = self.chance.choice([column for column in source.columns if column.domain in NUMBERS])
        key = self.pick("# / 3", "# % 7", "coalesce(#, 0) + 1", "#::int / 10").replace("#", value.sql)
        rows = f"FROM {source.sql}"
        sql = self.pick(
            f"SELECT min({value.sql}) AS c0, {key} AS c1, count(*) AS c2 {rows} GROUP BY 2",
            f"SELECT {value.sql} AS c0, {key} AS c1, count(*) OVER (PARTITION BY {key}) AS c2 {rows}",
            f"SELECT DISTINCT ON ({key}) {value.sql} AS c0, {key} AS c1, 1 AS c2 {rows} ORDER BY {key}, {value.sql}",
        )
        tested = self.pick("c1", "c1", "c0", key.replace(value.sql, "c0"))
        outer = f"SELECT c0, c2 AS c1 FROM ({sql}) keyed WHERE {self.comparison(Value(f'({tested})', 'number'))}"
        return Query(outer, [value.domain, "number"]).named(f"({outer})", self.alias())

    def by_address(self) -> Source:
        table = self.pick("items", "items", "orders")
        inner = Source.of(table, self.alias())
        addresses = f"ARRAY(SELECT ctid FROM {inner.sql} WHERE {self.condition(inner.columns, 0)})"
        outer = Source.of(table, alias := self.alias())
        return Source(f"(SELECT * FROM {table} WHERE ctid = ANY ({addresses})) {alias}", outer.columns, outer.identity)

    def entry(self, depth: int, domains: Sequence[str]) -> Source:
        references = [domain for domain in domains if domain in REFERENCES] or list(domains)
        wanted = [self.pick(*references), "", ""] if references else None
        if depth and self.takes("derived", 0.15):
            inner = self.query(depth - 1, (), wanted)
            return inner.named(f"({inner.sql})", self.alias())
        if depth and self.takes("computed-key", 0.04):
            return self.by_expression(domains)
        if depth and (not domains or "orders" in domains) and self.takes("address", 0.02):
            return self.by_address()
        if depth and self.takes("with", 0.25 if self.common else 0.08):
            if not self.common or self.chance.random() < 0.3:
                self.common.append((self.alias(), self.query(depth - 1, (), wanted)))
            name, inner = self.common[-1]
            return inner.named(name, self.alias())
        if (not domains or "users" in domains) and self.takes("recursion", 0.02):
            name = self.alias()
            self.common.append((name, self.recursion(name, self.parameter("users"))))
            return self.common[-1][1].named(name, self.alias())
        if not domains and self.takes("function", 0.04):
            domain = self.pick("users", "orders", "time")
            first = self.parameter(domain)
            rest = "interval '3 days', interval '3 hours'" if domain == "time" else "30"
            column = Value(self.alias(), domain)
            return Source(f"generate_series({first}, {first} + {rest}) {column.sql}", [column], [column])
        return self.relation(domains)

    def source(self, depth: int, domains: Sequence[str], joins: int = 4) -> Source:
        left = self.entry(depth, domains)
        for _ in range(joins):
            if not self.takes("join", 0.45 if depth else 0.2):
                break
            kind = self.pick("LEFT ", "LEFT ", "LEFT ", "RIGHT ", "FULL ") if self.takes("outer-join", 0.4) else ""
            if depth and kind in ("", "LEFT ") and self.takes("lateral", 0.2):
                inner = self.query(depth - 1, left.columns)
                right = inner.named(f"LATERAL ({inner.sql})", self.alias())
                on = "true"
            else:
                # A join on the right side needs no brackets: its ON comes first.
                right = self.source(depth, [column.domain for column in left.columns], int(self.chance.random() < 0.2))
                if depth and kind != "FULL " and self.takes("subquery", 0.06):
                    on = f"{right.columns[0].sql} = {self.scalar(left.columns, depth, right.columns[0].domain).sql}"
                else:
                    on = self.link(left.columns, right.columns, may_be_loose=kind != "FULL ")
                if on != "true" and self.chance.random() < 0.2:
                    on += " AND " + self.condition(left.columns + right.columns, depth)
            left = Source(
                f"{left.sql} {kind}JOIN {right.sql} ON {on}", left.columns + right.columns, left.identity + right.identity
            )
        return left

    def grouped(self, source: Source, first: list[Value], depth: int) -> Source:
        keys = first or (self.some(source.columns, 2) if self.chance.random() < 0.7 else [])
        aggregates = [self.aggregate(source.columns) for _ in range(2)]
        clause = f" GROUP BY {listed(keys)}" if keys else ""
        if keys and self.takes("grouping-sets", 0.1):
            clause = f" GROUP BY {self.pick('ROLLUP', 'CUBE')} ({listed(keys)})"
            # PostgreSQL 15 drops a sort key that a condition has fixed, though a grouping set gives it NULL.
            # It keeps a key that is an expression.
            keys = [Value(f"coalesce({key.sql})", key.domain) for key in keys]
        if not keys or self.chance.random() < 0.25:
            bound = self.scalar(keys, depth, "number").sql if depth and self.takes("subquery", 0.2) else self.pick("0", "0", "2")
            clause += f" HAVING count(*) >= {bound}"
        return Source(source.sql + clause, keys + aggregates, keys + aggregates)

    def select(self, depth: int, outer: Sequence[Value], wanted: list[str] | None) -> Query:
        source = self.source(depth, wanted[:1] if wanted else [column.domain for column in outer])
        source = Source(source.sql + self.where(source.columns, outer, depth), source.columns, source.identity)
        plain = source.columns
        if self.takes("group", 0.25):
            source = self.grouped(source, [column for column in plain if wanted and column.domain == wanted[0]][:1], depth)
        computed = []
        if self.takes("window", 0.12):
            computed.append(self.window(source))
        if depth and self.takes("subquery", 0.15):
            computed.append(self.scalar([column for column in source.columns if column in plain], depth))
        if self.chance.random() < 0.15:
            value = self.chance.choice(source.columns)
            case = f"CASE WHEN {self.condition(source.columns, 0)} THEN {value.sql} ELSE {self.parameter(value.domain)} END"
            computed.append(Value(case, value.domain))
        outputs = self.some(source.columns, 3) + computed
        if wanted:
            outputs = [
                self.chance.choice(
                    [value for value in source.columns + computed * 5 if domain in ("", value.domain)]
                    or [Value(f"NULL::{sql_type(domain)}", domain)]
                )
                for domain in wanted
            ]
        is_limited = self.takes("limit", 0.45)
        distinct = ""
        # A window tells equal rows apart.
        windows = [value for value in computed if " OVER " in value.sql]
        order = self.order(Source("", source.columns + computed, source.identity + windows))
        if self.takes("distinct-on", 0.07):
            key = self.chance.choice(source.columns).sql
            distinct = f"DISTINCT ON ({key}) "
            order = f"{key}, {order}"
        elif self.takes("distinct", 0.08):
            distinct = "DISTINCT "
            order = self.order_by_place(len(outputs))
        elif not is_limited and self.chance.random() < 0.8:
            order = ""
        names = ", ".join(f"{value.sql} AS c{place}" for place, value in enumerate(outputs))
        sql = f"SELECT {distinct}{names} FROM {source.sql}{order and ' ORDER BY '}{order}{self.limit() if is_limited else ''}"
        table, alias, *_ = source.sql.split()
        can_lock = source.columns == plain and not distinct and not windows and not re.search("RIGHT|FULL", source.sql)
        if can_lock and is_limited and table in TABLES and "set-operation" not in self.shapes and self.takes("lock", 0.1):
            sql += f" FOR {self.pick('UPDATE', 'SHARE', 'NO KEY UPDATE')} OF {alias}{self.pick('', ' SKIP LOCKED')}"
        return Query(sql, [value.domain for value in outputs], is_ordered=bool(order))

    def order_by_place(self, count: int) -> str:
        places = [Value(str(place + 1), "") for place in range(count)]
        return self.order(Source("", places, places))

    def query(self, depth: int, outer: Sequence[Value] = (), wanted: list[str] | None = None) -> Query:
        """`wanted` has the domain of each column; an empty one stands for any."""
        if not self.takes("set-operation", 0.08):
            return self.select(depth, outer, wanted)
        first = self.select(max(depth - 1, 0), outer, wanted)
        second = self.query(max(depth - 1, 0), outer, first.domains)
        sql = f"({first.sql}) {self.pick('UNION', 'UNION', 'INTERSECT', 'EXCEPT')}{self.pick('', ' ALL')} ({second.sql})"
        if self.takes("limit", 0.5):
            return Query(
                f"{sql} ORDER BY {self.order_by_place(len(first.domains))}{self.limit()}", first.domains, is_ordered=True
            )
        return Query(sql, first.domains)

    def write(self, depth: int) -> Query:
        # A lock skips the rows that its own statement has changed, so the order of evaluation would show.
        self.without |= {"lock"}
        rows = f"SELECT DISTINCT c0 FROM ({self.query(depth, (), ['orders']).sql}) q ORDER BY 1 LIMIT 30"
        sql = self.pick(
            f"UPDATE orders SET grams = grams + 1 WHERE id IN ({rows}) RETURNING id, grams",
            f"UPDATE orders SET status = 'lost' FROM ({rows}) r WHERE id = r.c0 RETURNING id, total",
            f"DELETE FROM items USING ({rows}) r WHERE order_id = r.c0 RETURNING order_id, line",
            f"INSERT INTO items SELECT c0, 2, 1, 1 FROM ({rows}) r WHERE c0 > 0 ON CONFLICT DO NOTHING RETURNING order_id",
        )
        return Query(sql, [])

    def statement(self) -> Statement:
        depth = self.chance.choice([0, 1, 1, 1, 2])
        query = self.write(depth) if self.takes("write", 0.06) else self.query(depth)
        common = ", ".join(f"{name} AS {self.pick('', '', 'MATERIALIZED ')}({inner.sql})" for name, inner in self.common)
        start = f"WITH {'RECURSIVE ' if 'recursion' in self.shapes else ''}{common} " if common else ""
        first = [literal(domain, self.shop, self.chance) for domain in self.parameters]
        second = [
            "NULL" if self.chance.random() < 0.03 else literal(domain, self.shop, self.chance) for domain in self.parameters
        ]
        types = [sql_type(domain) for domain in self.parameters]
        return Statement(start + query.sql, types, (first, second), query.is_ordered, frozenset(self.shapes))
