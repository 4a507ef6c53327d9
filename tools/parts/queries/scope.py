"""The columns that a generated query can name, and what is known of their values."""

import random
from dataclasses import dataclass

from .shop import Shop, moment

# A domain names a set of values. Columns of one domain can be compared, and those of these four refer to a table.
REFERENCES = ("orgs", "users", "products", "orders")
NUMBERS = (*REFERENCES, "number", "money")
TEXT_COUNTS = {"country": 12, "city": 100, "category": 30, "kind": 12}
TEXTS = (*TEXT_COUNTS, "status", "email", "plan")
ORDERS = "*id:orders org_id:orgs user_id:users courier_id:users status total:money grams:number placed_at:time labels"
# Each column is NAME or NAME:DOMAIN. Those with a star identify a row.
RELATIONS = {
    "orgs": "*id:orgs plan",
    "users": "*id:users org_id:orgs manager_id:users email country city score:number created_at:time",
    "products": "*id:products category price:money",
    "orders": ORDERS,
    "items": "*order_id:orders *line:number product_id:products quantity:number",
    "notes": "*id:number org_id:orgs order_id:orders stars:number",
    "events": "*id:number at:time user_id:users kind amount:number",
    "open_orders": ORDERS,
    "user_totals": "*user_id:users orders:number spent:money last_at:time",
    "deliveries": "*id:orders user_id:users status placed_at:time city score:number",
}


@dataclass(frozen=True)
class Value:
    sql: str
    domain: str


@dataclass(frozen=True)
class Source:
    """A FROM clause, or an entry of one."""

    sql: str
    columns: list[Value]
    # Rows that agree in these agree in all columns. An order that ends with them leaves a server no choice.
    identity: list[Value]

    @staticmethod
    def of(relation: str, alias: str) -> "Source":
        specs = RELATIONS[relation].split()
        columns = [Value(f"{alias}.{spec.lstrip('*').split(':')[0]}", spec.split(":")[-1]) for spec in specs]
        return Source(f"{relation} {alias}", columns, columns[: sum(spec.startswith("*") for spec in specs)])


def sql_type(domain: str) -> str:
    return "text" if domain in TEXTS else {"time": "timestamp", "money": "numeric", "labels": "text[]"}.get(domain, "int")


def literal(domain: str, shop: Shop, chance: random.Random) -> str:
    """The most common value, a rare one, or one at the end of the domain or beyond it."""

    def up_to(count: int) -> int:
        return chance.choice([1, chance.randint(1, 20), chance.randint(1, count), count - chance.randint(-1, 10)])

    match domain:
        case "time":
            return f"timestamp '{moment(up_to(1000) / 1000)}'"
        case "status":
            return repr(chance.choice(["delivered", "delivered", "new", "paid", "lost"]))
        case "plan":
            return repr(chance.choice(["free", "paid"]))
        case "email":
            return f"'user{up_to(shop.count('users'))}@example.org'"
        case "labels":
            return chance.choice(["ARRAY['boxed']", f"ARRAY['label{up_to(300)}']"])
        case "money":
            return f"{up_to(500)}.50"
        case "number":
            return str(up_to(500))
    return str(up_to(shop.count(domain))) if domain in REFERENCES else f"'{domain}{up_to(TEXT_COUNTS[domain])}'"
