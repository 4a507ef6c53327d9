"""The refusals of Backups.md."""

from .scene import Scene

THREE_REPLICAS = """CREATE TABLESPACE wide WITH (replica_placement = '{"num_replicas": 3}')"""


def changed_type(scene: Scene) -> None:
    session = scene.session()
    session.expect("CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE moods (m mood); INSERT INTO moods VALUES ('ok')")
    scene.shell("apus backup create --to moods --key-file shop.key")
    restore = "apus restore --from moods --key-file shop.key --table moods --as"
    session.expect("ALTER TYPE mood ADD VALUE 'fine'")
    scene.shell(f"{restore} extended")
    session.expect("ALTER TYPE mood RENAME VALUE 'ok' TO 'well'")
    scene.shell(f"{restore} renamed", "mood", status=1)


def other_cluster(scene: Scene) -> None:
    """A cluster of one node gets the backup of one with three."""
    scene.session().expect(f"{THREE_REPLICAS}; CREATE TABLE spread (n int) TABLESPACE wide")
    scene.shell("apus backup create --to spread --key-file shop.key")
    scene.start_cluster(5633)
    restore = "apus restore -p 5633 --from spread --key-file shop.key"
    scene.shell(restore, "cannot keep the rule of tablespace", status=1)
    scene.shell(f"{restore} --defer-placement")
    scene.shell("apus backup create -p 5633 --to spread --key-file shop.key", "another cluster", status=1)
