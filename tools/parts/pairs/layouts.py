"""The ways in which the application's tables are stored. Each layout has a database of its own, whose tablespace is `west`."""

from dataclasses import dataclass

from .application import BUYERS, NOTES, POLICY, TRIGGER

TOPOLOGY = """nodes:
  - {cloud: sky, region: west, zone: a}
  - {cloud: sky, region: middle, zone: a}
  - {cloud: sky, region: east, zone: a}
"""
# Each tablespace has one replica, on this node. Node 2 may hold no row.
HOLDERS = {"west": 1, "east": 3}

TABLES = f"CREATE TABLE buyers ({BUYERS}); CREATE TABLE notes ({NOTES})"
NOTE_TRIGGER = TRIGGER.format(table="notes")


@dataclass(frozen=True)
class Layout:
    name: str
    steps: tuple[str, ...]
    old_notes: str = "notes"  # the table that gets the first notes
    dialect: int = 15
    us_tablespace: str = "west"


PLAIN = Layout("plain", (TABLES, NOTE_TRIGGER))

LAYOUTS = (
    PLAIN,
    Layout(
        "partitioned",
        (
            f"CREATE TABLE buyers ({BUYERS}); CREATE TABLE notes ({NOTES}) PARTITION BY RANGE (id)",
            "CREATE TABLE notes_old PARTITION OF notes FOR VALUES FROM (0) TO (10)",
            "CREATE TABLE notes_new PARTITION OF notes DEFAULT",
            NOTE_TRIGGER,
        ),
    ),
    Layout(
        "inherited",
        (
            TABLES,
            "CREATE TABLE notes_old (PRIMARY KEY (buyer, id)) INHERITS (notes)",
            "ALTER TABLE notes_old ADD FOREIGN KEY (buyer) REFERENCES buyers ON DELETE CASCADE",
            NOTE_TRIGGER,
            TRIGGER.format(table="notes_old"),
            # A child's changes go by its own privileges and policies.
            "GRANT SELECT ON notes_old TO clerk, service_role",
            POLICY.format(table="notes_old"),
        ),
        old_notes="notes_old",
    ),
    Layout(
        "distributed",
        (
            TABLES,
            "SELECT create_distributed_table('buyers', 'id', shard_count => 3)",
            "SELECT create_distributed_table('notes', 'buyer', colocate_with => 'buyers')",
            NOTE_TRIGGER,
        ),
    ),
    Layout(
        "regional",
        (
            TABLES,
            """ALTER TABLE buyers SET (placement = '{"by": "land", "west": ["DE"], "otherwise": "east"}')""",
            """ALTER TABLE notes SET (placement = '{"with": "buyer"}')""",
            NOTE_TRIGGER,
        ),
        us_tablespace="east",
    ),
    Layout("dialect_18", PLAIN.steps, dialect=18),
)


def tablespace(region: str) -> str:
    block = f'{{"cloud": "sky", "region": "{region}", "zone": "a", "min_num_replicas": 1}}'
    rule = f'{{"num_replicas": 1, "placement_blocks": [{block}]}}'
    return f"CREATE TABLESPACE {region} WITH (replica_placement = '{rule}')"
