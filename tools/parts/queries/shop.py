"""A shop's database with skewed and correlated rows, which a seed makes the same on every server."""

import json
import random
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from parts.judging.bench import Failed
from parts.judging.definitions import TABLESPACES, by_value, placement
from parts.regression.client import Answer, Session

ROLE = "clerk"
START = datetime(2025, 1, 1)
WORDS = "order parcel late broken refund thanks colour size gift again wrong quick cheap heavy swift".split()
TABLES = {
    "orgs": "id int PRIMARY KEY, name text NOT NULL, plan text NOT NULL",
    "users": "id int PRIMARY KEY, org_id int NOT NULL, manager_id int, email text NOT NULL, country text NOT NULL,"
    " city text NOT NULL, score int, created_at timestamp NOT NULL",
    "products": "id int PRIMARY KEY, category text NOT NULL, sku text NOT NULL, price numeric(10,2) NOT NULL, attrs jsonb",
    "orders": "id bigint PRIMARY KEY, org_id int NOT NULL, user_id int NOT NULL, courier_id int, status text NOT NULL,"
    " total numeric(10,2) NOT NULL, grams int, placed_at timestamp NOT NULL, labels text[]",
    "items": "order_id bigint, line int, product_id int NOT NULL, quantity int NOT NULL, PRIMARY KEY (order_id, line)",
    "notes": "id int PRIMARY KEY, org_id int NOT NULL, order_id bigint, stars int, body text NOT NULL",
    "events": "id int, at timestamp, user_id int, kind text NOT NULL, amount int, PRIMARY KEY (id, at)",
}
# The two tables with keys of type bigint form one colocation group, and the others a second one.
DISTRIBUTED = {"orders": "id", "items": "order_id", "orgs": "id", "notes": "id"}
INDEXES = (
    "UNIQUE INDEX ON users (email)",
    "INDEX ON users (org_id)",
    "INDEX ON users (manager_id)",
    "INDEX ON users (country, city)",
    "INDEX ON users (upper(email))",
    "INDEX ON users (score DESC NULLS LAST)",
    "UNIQUE INDEX ON products (sku)",
    "INDEX ON products (category, price)",
    "INDEX ON products USING gin (attrs)",
    "INDEX ON orders (status)",
    "INDEX ON orders (user_id, placed_at)",
    "INDEX ON orders (org_id, id DESC) INCLUDE (total)",
    "INDEX ON orders (courier_id)",
    "INDEX ON orders (placed_at)",
    "INDEX ON orders (grams)",
    "INDEX ON orders (total) WHERE status = 'new'",
    "INDEX ON orders USING gin (labels)",
    "INDEX ON items (product_id)",
    "INDEX ON notes (order_id)",
    "INDEX ON notes (org_id, stars)",
    "INDEX ON notes USING gin (to_tsvector('english', body))",
    "INDEX ON events (user_id, at DESC)",
    "INDEX ON events (at)",
)
# Only generated queries use these.
SEARCH_INDEXES = (
    "INDEX ON users USING gist (email gist_trgm_ops)",
    "INDEX ON orders USING gist (tsrange(placed_at, placed_at + interval '2 hours'))",
)
VIEWS_AND_POLICIES = (
    "CREATE VIEW open_orders WITH (security_barrier) AS SELECT * FROM orders WHERE status <> 'delivered'",
    "CREATE VIEW user_totals AS SELECT user_id, count(*) AS orders, sum(total) AS spent, max(placed_at) AS last_at"
    " FROM orders GROUP BY user_id",
    "CREATE VIEW deliveries AS SELECT o.id, o.user_id, o.status, o.placed_at, c.city, coalesce(c.score, 0) AS score"
    " FROM orders o LEFT JOIN users c ON c.id = o.courier_id",
    "ALTER TABLE notes ENABLE ROW LEVEL SECURITY",
    "CREATE POLICY tenant ON notes USING (org_id = current_setting('shop.org')::int)",
    f"GRANT ALL ON ALL TABLES IN SCHEMA public TO {ROLE}",
)
# Makes regional tables. No generated statement can break these foreign keys.
REGIONAL = (
    "ALTER TABLE orders ADD FOREIGN KEY (user_id) REFERENCES users",
    "ALTER TABLE notes ADD FOREIGN KEY (order_id) REFERENCES orders",
    placement("users", by_value("country", ["country1", "country3"])),
    placement("orders", {"with": "user_id"}),
    placement("notes", {"with": "order_id"}),
    placement("items", by_value("line", [1])),
    placement("products", {"by": "writer", "in": TABLESPACES}),
    placement("orgs", by_value("id", range(1, 40, 2))),
    "ANALYZE",
)
LOGIN = f"SET ROLE {ROLE}; SET shop.org = 1; SET TimeZone = UTC"


def must(session: Session, sql: str, copy_data: bytes = b"") -> Answer:
    answer = session.run(sql, copy_data)
    if answer.state:
        raise Failed(sql, answer)
    return answer


def copy(session: Session, table: str, rows: Iterable[tuple[object, ...]]) -> None:
    lines = ("\t".join("\\N" if value is None else str(value) for value in row) + "\n" for row in rows)
    must(session, f"COPY {table} FROM STDIN", "".join(lines).encode())


def moment(share_of_year: float) -> datetime:
    return START + timedelta(hours=int(share_of_year * 364 * 24))


@dataclass(frozen=True)
class Shop:
    seed: int
    orders: int
    indexes: tuple[str, ...] = INDEXES

    def count(self, table: str) -> int:
        """The greatest value of the table's first column."""
        return {"orgs": 40, "users": self.orders // 6, "products": self.orders // 20}.get(table, self.orders)

    def rows(self, table: str) -> Iterator[tuple[object, ...]]:
        chance = random.Random(f"{self.seed} {table}")

        def skewed(count: int) -> int:
            return 1 + int(count * chance.random() ** 4)

        def sometimes(value: object, share: float = 0.8) -> object:
            return value if chance.random() < share else None

        def org_of(user: int) -> int:
            return 1 if user % 3 == 1 else 1 + user % 40

        for number in range(1, self.count(table) + 1):
            age = number / self.count(table)
            user = skewed(self.count("users"))
            match table:
                case "orgs":
                    yield number, f"org{number}", "free" if number % 8 else "paid"
                case "users":
                    city = skewed(100)
                    place = (f"country{1 + city // 10}", f"city{city}")
                    manager = number // 8 or None
                    yield (
                        number,
                        org_of(number),
                        manager,
                        f"user{number}@example.org",
                        *place,
                        sometimes(skewed(500)),
                        moment(age),
                    )
                case "products":
                    attributes = json.dumps({"stocked": True, "brand": f"brand{skewed(80)}", "sizes": [skewed(9), skewed(9)]})
                    yield number, f"category{skewed(30)}", f"sku{number}", skewed(50000) / 100, sometimes(attributes, 0.95)
                case "orders":
                    status = "new" if age > 0.99 else "paid" if age > 0.95 else "delivered" if number % 997 else "lost"
                    courier = sometimes(chance.randint(1, self.count("users")))
                    figures = (chance.randrange(50000) / 100, sometimes(chance.randrange(2000)))
                    yield number, org_of(user), user, courier, status, *figures, moment(age), f"{{boxed,label{skewed(300)}}}"
                case "items":
                    for line in range(skewed(5) if number % 50 else 0):
                        yield number, line + 1, skewed(self.count("products")), skewed(10)
                case "notes":
                    body = " ".join(WORDS[skewed(len(WORDS)) - 1] for _ in range(5)) + f" case{number}"
                    yield number, org_of(user), sometimes(chance.randint(1, self.orders)), sometimes(skewed(5)), body
                case "events":
                    yield number, moment(age), sometimes(user, 0.95), f"kind{skewed(12)}", sometimes(skewed(500))

    def load(self, session: Session, tablespaces: tuple[str, ...] = (), is_distributed: bool = False) -> None:
        """With tablespaces, which need Apus, the tables and partitions alternate between them, and have three tablets each."""

        def place(number: int) -> str:
            return f" TABLESPACE {tablespaces[number % len(tablespaces)]}" if tablespaces else ""

        must(session, "CREATE EXTENSION pg_trgm")
        for number, (table, columns) in enumerate(TABLES.items()):
            if table == "events":
                must(session, f"CREATE TABLE events ({columns}) PARTITION BY RANGE (at)")
                for part in range(4):
                    bounds = f"FOR VALUES FROM ('{moment(part / 4)}') TO ('{moment((part + 1) / 4)}')" if part < 3 else "DEFAULT"
                    must(session, f"CREATE TABLE events_{part} PARTITION OF events {bounds}{place(part)}")
            else:
                split = f" SPLIT AT VALUES (({self.count(table) // 9}), ({self.count(table) // 2}))" if tablespaces else ""
                must(session, f"CREATE TABLE {table} ({columns}){place(number)}{split}")
            if is_distributed and table in DISTRIBUTED:
                must(session, f"SELECT create_distributed_table('{table}', '{DISTRIBUTED[table]}', shard_count => 3)")
            copy(session, table, self.rows(table))
        for sql in (*(f"CREATE {index}" for index in self.indexes), *VIEWS_AND_POLICIES, f"VACUUM ANALYZE {', '.join(TABLES)}"):
            must(session, sql)
