"""The refusals of Standby.md, between two clusters of their own."""

from parts.hosting.hosts import wait_until

from .scene import Scene

TWO_REGIONS = "nodes:\n  - {cloud: c, region: eu, zone: a}\n  - {cloud: c, region: us, zone: b}\n"
IN_EUROPE = '{"num_replicas": 1, "placement_blocks": [{"cloud": "c", "region": "eu", "zone": "a", "min_num_replicas": 1}]}'
SUBSCRIBE = "CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1' PUBLICATION feed WITH (connect = false)"


def follow(port: int, primary: int) -> str:
    return f"apus standby follow -p {port} --from postgresql://apus@127.0.0.1:{primary}/apus"


def refusals(scene: Scene) -> None:
    (scene.home / "two-regions.yaml").write_text(TWO_REGIONS)
    scene.start_cluster(5633, "--topology two-regions.yaml")
    scene.start_cluster(5733)
    primary = scene.session(5633)
    primary.expect(f"CREATE TABLESPACE eu WITH (replica_placement = '{IN_EUROPE}')")
    primary.expect("CREATE TABLE orders (id int PRIMARY KEY) TABLESPACE eu; INSERT INTO orders VALUES (1)")

    scene.shell(follow(5733, 5633), 'the standby cannot keep the rule of tablespace "eu"', status=1)

    # The first copy cannot end, since the rule forbids the node that the standby asks.
    placement = """ --placement '*={"num_replicas": 1}'"""
    scene.shell(follow(5733, 5634) + placement)
    obstacle = "may not pass through node 2 of the source"
    wait_until("the standby names the node", lambda: scene.shell("apus standby status -p 5733", "state: copying", obstacle))
    for option in ("", "--planned"):
        scene.shell(f"apus standby promote -p 5733 {option}", "has not ended its first copy", status=1)
    scene.shell(follow(5733, 5633) + placement + " --wait", "state: following")

    primary.expect(SUBSCRIBE)
    obstacle = 'subscription "feed" of the old primary would lose its position'
    wait_until("the switch is refused", lambda: scene.shell("apus standby promote -p 5733 --planned", obstacle, status=1))
    primary.expect("INSERT INTO orders VALUES (2)")

    scene.shell("apus standby promote -p 5733", "state: primary")
    scene.shell(follow(5633, 5733) + " --lost-writes lost-too.jsonl", obstacle, status=1)
    primary.expect("ALTER SUBSCRIPTION feed SET (slot_name = NONE)")
    scene.shell(follow(5634, 5733) + " --lost-writes lost-too.jsonl", "may not pass through node 2 of the old primary", status=1)
