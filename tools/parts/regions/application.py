"""A shop with accounts and orders in each region, and one price list for all."""

import hashlib
from dataclasses import dataclass
from enum import Enum

REGIONS = ("eu", "us", "ap")
ACCOUNTS = 300
# The numbers of executions begin above all ids that are loaded.
FIRST_NUMBER = 10_000


class Use(Enum):
    """What a statement does to a table, with the words of `apus placement explain --without` that stop it."""

    READ = ("reads and writes",)
    UPDATE = (*READ, "writes", "writes, and reads by the index")
    INSERT = (*UPDATE, "inserts, and changes of the reference", "inserts, and changes of the global key")
    SUPPLY = (*INSERT, "writes that give the key a value")
    DELETE = (*UPDATE, "deletes, and changes of the key")


@dataclass(frozen=True)
class Statement:
    """Its texts may have {r} and {other} for regions, {own} for an id that no other statement uses, and {n} for a new number."""

    name: str
    sql: str
    uses: dict[str, Use]
    # None where there is no target.
    waits_max: int | None = 0
    # Yields the numbers of its executions that have committed.
    stored: str | None = None
    database: str = "apus"
    # Follows in a message of its own.
    ending: str | None = None

    def filled(self, text: str, region: str, number: int = 0) -> str:
        place = REGIONS.index(region)
        own = STATEMENTS.index(self) * len(REGIONS) + place + 1
        other = REGIONS[(place + 1) % len(REGIONS)]
        return text.format(r=region, other=other, own=own, n=number, place=place + 1, planted=planted(region))

    def stops(self, region: str, forecast: set[tuple[str, str]]) -> bool:
        return any((self.filled(table, region), words) in forecast for table, use in self.uses.items() for words in use.value)


def planted(region: str) -> str:
    """A value that only this region's rows have. Compression cannot shorten its first occurrence in a block."""
    return hashlib.sha256(region.encode()).hexdigest()[:20]


PARTITIONED = {
    "accounts": "id int, email text, name text, balance int DEFAULT 0, PRIMARY KEY (id, region), UNIQUE (email) WITH (global)",
    "orders": "id int, account int, note text, total int DEFAULT 0, PRIMARY KEY (id, region), "
    "FOREIGN KEY (account, region) REFERENCES accounts ON UPDATE CASCADE ON DELETE CASCADE",
    "lines": "id int, item int REFERENCES prices, quantity int, PRIMARY KEY (id, item, region), "
    "FOREIGN KEY (id, region) REFERENCES orders ON UPDATE CASCADE ON DELETE CASCADE",
    "events": "id bigserial, number int, note text, PRIMARY KEY (id, region)",
}


def schema() -> list[str]:
    """Needs a tablespace with the name of each region."""
    sql = [
        "CREATE TABLE prices (item int PRIMARY KEY, cents int)",
        "SELECT create_reference_table('prices')",
        f"INSERT INTO prices SELECT g, g FROM generate_series(1, {ACCOUNTS}) g",
        "CREATE TABLE coupons (id int PRIMARY KEY, code int) TABLESPACE eu",
        "CREATE INDEX ON coupons (code) TABLESPACE us",
        "CREATE TABLE gifts (id int PRIMARY KEY, coupon int REFERENCES coupons) TABLESPACE ap",
        "INSERT INTO coupons VALUES (1, 1)",
    ]
    for table, columns in PARTITIONED.items():
        parts = [f"CREATE TABLE {table}_{r} PARTITION OF {table} FOR VALUES IN ('{r}') TABLESPACE {r}" for r in REGIONS]
        sql += [f"CREATE TABLE {table} (region text, {columns}) PARTITION BY LIST (region)", *parts]
    return [
        *sql,
        "CREATE INDEX ON orders (account)",
        "CREATE FUNCTION price_of(wanted int) RETURNS int STABLE LANGUAGE plpgsql AS "
        "'BEGIN RETURN (SELECT cents FROM prices WHERE item = wanted); END'",
        "CREATE FUNCTION spent(r text, who int) RETURNS bigint STABLE LANGUAGE plpgsql AS "
        "'BEGIN RETURN (SELECT sum(total) FROM orders WHERE region = r AND account = who); END'",
        "CREATE FUNCTION add_line() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE orders "
        "SET total = total + NEW.quantity * price_of(NEW.item) WHERE region = NEW.region AND id = NEW.id; RETURN NULL; END'",
        "CREATE TRIGGER totals AFTER INSERT ON lines FOR EACH ROW WHEN (NEW.quantity > 1) EXECUTE FUNCTION add_line()",
        *(f"CREATE DATABASE jobs_{r} TABLESPACE {r}" for r in REGIONS),
    ]


def rows(region: str) -> list[str]:
    """The account with a negative id moves, so it has no planted value."""
    value = planted(region)
    mover = -REGIONS.index(region) - 1
    series = f"FROM generate_series(1, {ACCOUNTS}) g"
    return [
        f"INSERT INTO accounts SELECT '{region}', g, g || '@{value}', '{value}' {series}",
        f"INSERT INTO orders SELECT '{region}', g, g, '{value}' {series}",
        f"INSERT INTO lines SELECT '{region}', g, g, 1 {series}",
        f"INSERT INTO accounts VALUES ('{region}', {mover}, 'mover@{region}')",
        f"INSERT INTO orders VALUES ('{region}', {mover}, {mover})",
    ]


JOBS = ["CREATE TABLE jobs (id int PRIMARY KEY)", "SELECT pg_advisory_xact_lock(0)"]

# Each query finds the rows that break its rule.
INVARIANTS = {
    "an email has two accounts": "SELECT email FROM accounts GROUP BY email HAVING count(*) > 1",
    "an order has no account": "SELECT region, account FROM orders EXCEPT SELECT region, id FROM accounts",
    "a line has no order": "SELECT region, id FROM lines EXCEPT SELECT region, id FROM orders",
    "a line has no price": "SELECT item FROM lines EXCEPT SELECT item FROM prices",
    "a move has lost or doubled an order": f"SELECT count(*) FROM orders WHERE id < 0 HAVING count(*) <> {len(REGIONS)}",
}

OWN = "region = '{r}' AND id = {own}"
OF_ACCOUNT = "FROM orders o WHERE o.region = a.region AND o.account = a.id"
PAY = f"UPDATE accounts SET balance = balance + 1 WHERE {OWN}"
ORDER = "INSERT INTO orders VALUES ('{r}', {n}, {own}, '{planted}')"
LINE = "INSERT INTO lines VALUES ('{r}', {n}, {own}, 2)"
TOTAL = f"SELECT total FROM orders WHERE {OWN}"
ACCOUNT = {"accounts_{r}": Use.READ}
ORDERS = {"orders_{r}": Use.READ}
PRICES = {"prices": Use.READ}
PAYMENT = {"accounts_{r}": Use.UPDATE}
PURCHASE = {"orders_{r}": Use.INSERT, "lines_{r}": Use.INSERT}
SIGN_UP = {"accounts_{r}": Use.INSERT}

READ_PRICE = Statement("read a price", f"SELECT cents FROM prices WHERE item = {ACCOUNTS}", PRICES)
RAISE_PRICE = Statement(
    "raise a price", f"UPDATE prices SET cents = cents + 1 WHERE item = {ACCOUNTS} RETURNING cents", {"prices": Use.UPDATE}, 3
)

STATEMENTS = [
    Statement("read an account", f"SELECT * FROM accounts WHERE {OWN}", ACCOUNT),
    Statement("log in by email", "SELECT * FROM accounts WHERE email = '{own}@{planted}'", ACCOUNT),
    Statement("list orders", "SELECT * FROM orders WHERE region = '{r}' AND account = {own} ORDER BY id DESC LIMIT 5", ORDERS),
    Statement(
        "join orders",
        "SELECT * FROM accounts a JOIN orders o ON (o.account, o.region) = (a.id, a.region) "
        "WHERE a.region = '{r}' AND a.id = {own}",
        ACCOUNT | ORDERS,
    ),
    Statement("subquery", f"SELECT (SELECT count(*) {OF_ACCOUNT}) FROM accounts a WHERE {OWN}", ACCOUNT | ORDERS),
    Statement("report", "SELECT count(DISTINCT note) FROM events WHERE region = '{r}'", {"events_{r}": Use.READ}),
    READ_PRICE,
    Statement("join prices", f"SELECT cents FROM lines JOIN prices USING (item) WHERE {OWN}", {"lines_{r}": Use.READ} | PRICES),
    Statement("STABLE function", "SELECT spent('{r}', {own})", ORDERS),
    Statement("STABLE function of rows", f"SELECT spent(region, id) FROM accounts WHERE {OWN}", ACCOUNT | ORDERS),
    Statement("pay", PAY, PAYMENT),
    Statement("update by email", "UPDATE accounts SET balance = 1 WHERE email = '{own}@{planted}'", PAYMENT),
    Statement(
        "update with subqueries",
        f"UPDATE accounts a SET balance = (SELECT sum(total) {OF_ACCOUNT}) WHERE {OWN} AND EXISTS (SELECT {OF_ACCOUNT})",
        PAYMENT | ORDERS,
    ),
    Statement("lock, then pay", f"BEGIN; SELECT * FROM accounts WHERE {OWN} FOR UPDATE; {PAY}; COMMIT", PAYMENT),
    Statement("order", ORDER, {"orders_{r}": Use.INSERT}, stored="SELECT id FROM orders"),
    Statement("order with a trigger", f"BEGIN; {ORDER}; {LINE}; COMMIT", PURCHASE, stored="SELECT id FROM lines"),
    Statement(
        "upsert a line",
        "INSERT INTO lines VALUES ('{r}', {own}, 1, 1) ON CONFLICT (id, item, region) DO UPDATE SET quantity = {n}",
        {"lines_{r}": Use.INSERT},
    ),
    Statement(
        "delete with a cascade",
        f"{ORDER}; {LINE}; DELETE FROM orders WHERE region = '{{r}}' AND id = {{n}}",
        PURCHASE | {"orders_{r}": Use.DELETE},
    ),
    Statement("close an account", f"BEGIN; DELETE FROM accounts WHERE {OWN}; ROLLBACK", {"accounts_{r}": Use.DELETE}),
    Statement(
        "insert with a sequence",
        "INSERT INTO events (region, number, note) VALUES ('{r}', {n}, '{planted}')",
        {"events_{r}": Use.INSERT},
        stored="SELECT number FROM events",
    ),
    Statement("SERIALIZABLE", f"BEGIN ISOLATION LEVEL SERIALIZABLE; {TOTAL}; {PAY}; COMMIT", PAYMENT | ORDERS),
    Statement("SERIALIZABLE with a price", f"BEGIN ISOLATION LEVEL SERIALIZABLE; {ORDER}; {LINE}; COMMIT", PURCHASE),
    Statement(
        "REPEATABLE READ, at home only",
        f"BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL apus.home_region_only = on; {TOTAL}; {PAY}; COMMIT",
        PAYMENT | ORDERS,
    ),
    Statement(
        "REPEATABLE READ, own database",
        "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT max(id) FROM jobs; INSERT INTO jobs VALUES ({n}); COMMIT",
        {"jobs_{r}.public.jobs": Use.INSERT},
        stored="SELECT id FROM jobs",
        database="jobs_{r}",
    ),
    Statement("advisory lock", "SELECT pg_advisory_xact_lock({n})", {}, database="jobs_{r}"),
    Statement("REPEATABLE READ, at once", f"BEGIN ISOLATION LEVEL REPEATABLE READ; {TOTAL}; {PAY}; COMMIT", PAYMENT | ORDERS),
    # It may go on to read any region, and must not fail for that.
    Statement("REPEATABLE READ, in steps", f"BEGIN ISOLATION LEVEL REPEATABLE READ; {TOTAL}", ORDERS, 1, ending="COMMIT"),
    Statement("sign up", "INSERT INTO accounts VALUES ('{r}', {n}, '{n}@{planted}')", SIGN_UP, 2, "SELECT id FROM accounts"),
    Statement("change an email", f"UPDATE accounts SET email = '{{n}}@{{planted}}' WHERE {OWN}", SIGN_UP, 2),
    RAISE_PRICE,
    Statement("add a price", "INSERT INTO prices VALUES ({n}, 1)", {"prices": Use.INSERT}, 3, "SELECT item FROM prices"),
    Statement(
        "withdraw a price",
        "INSERT INTO prices VALUES ({n}, 1); DELETE FROM prices WHERE item = {n}",
        {"prices": Use.DELETE},
        10,
    ),
    Statement(
        "read a distant account",
        "SELECT * FROM accounts WHERE region = '{other}' AND id = {own}",
        {"accounts_{other}": Use.READ},
        1,
    ),
    Statement(
        "move a user",
        "UPDATE accounts SET region = CASE region WHEN '{r}' THEN '{other}' ELSE '{r}' END "
        "WHERE region IN ('{r}', '{other}') AND id = -{place}",
        PAYMENT | {"accounts_{other}": Use.UPDATE},
        12,
    ),
    Statement(
        "insert with a distant index", "INSERT INTO coupons VALUES ({n}, {n})", {"coupons": Use.INSERT}, None, "TABLE coupons"
    ),
    Statement("insert with a distant parent", "INSERT INTO gifts VALUES ({n}, 1)", {"gifts": Use.INSERT}, None, "TABLE gifts"),
]
