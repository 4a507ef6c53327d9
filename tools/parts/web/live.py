"""Live changes and broadcasts. A later change that does arrive shows that an earlier one never will."""

import json
import os
import signal
import socket
import time
from importlib import import_module

from parts.hosting.hosts import Failure, require, wait_until
from parts.web.scene import ANN, BOB, PATIENCE, Scene, Subscriber, same

SCHEMA = f"""
CREATE SCHEMA hidden;
CREATE TABLE hidden.members (room int, member uuid);
INSERT INTO hidden.members VALUES (7, '{ANN}');
CREATE FUNCTION hidden.is_member(int) RETURNS bool LANGUAGE sql STABLE SECURITY DEFINER
  AS 'SELECT EXISTS (SELECT FROM hidden.members WHERE room = $1 AND member = auth.uid())';
CREATE TYPE mood AS ENUM ('calm', 'wild');
CREATE TABLE posts (id int PRIMARY KEY, gone int, author uuid, room int, body text, mood mood, flagged bool);
ALTER TABLE posts DROP gone, ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY FULL;
CREATE POLICY seen ON posts USING (author = auth.uid() OR hidden.is_member(room));
CREATE POLICY clean ON posts AS RESTRICTIVE USING (flagged IS NOT TRUE);
GRANT SELECT (id, body) ON posts TO authenticated;
CREATE TABLE marks (id int PRIMARY KEY, note text);
CREATE TABLE unpublished (id int PRIMARY KEY);
GRANT SELECT ON marks, unpublished TO authenticated, anon;
ALTER PUBLICATION supabase_realtime SET TABLE posts, marks
"""


def policies(scene: Scene) -> None:
    scene.sql(SCHEMA)
    # With a slot, the leaders record each write of a transaction.
    scene.sql("SELECT pg_create_logical_replication_slot('steps', 'pgoutput')")
    ann = Subscriber(scene, scene.token(user=ANN), 2).join({"table": "posts"}, {"table": "marks"})
    bob = Subscriber(scene, scene.token(user=BOB), 3).join({"table": "*"})
    wild = Subscriber(scene, scene.token("service_role"), 2).join(
        {"table": "posts", "filter": "mood=eq.wild,id=gt.1", "select": ["room"]}
    )
    marks = iter(range(1, 100))

    def expect(sql: str, *wanted: list[tuple[str, object, object]]) -> None:
        scene.sql(sql)
        scene.sql(f"INSERT INTO marks VALUES ({(mark := next(marks))})")
        for subscriber, changes in zip((ann, bob), wanted, strict=True):
            end = ("INSERT", {"id": mark, "note": None}, None)
            same(list(iter(subscriber.change, end)), changes, sql)

    def post(key: int, body: str) -> dict[str, object]:
        return {"id": key, "body": body}

    expect(f"INSERT INTO posts VALUES (1, '{ANN}', 1, 'a', 'wild')", [("INSERT", post(1, "a"), None)], [])
    both: list[tuple[str, object, object]] = [("INSERT", post(2, "b"), None)]
    expect(f"INSERT INTO posts VALUES (2, '{BOB}', 7, 'b', 'wild')", both, both)
    same(wild.change(), ("INSERT", {"id": 2, "room": 7}, None), "the filter")
    expect(f"UPDATE posts SET author = '{BOB}', body = 'given' WHERE id = 1", [], [("UPDATE", post(1, "given"), {})])
    expect("UPDATE posts SET body = 'again' WHERE id = 1", [], [("UPDATE", post(1, "again"), post(1, "given"))])
    expect("DELETE FROM posts WHERE id = 1", [], [("DELETE", None, post(1, "again"))])
    expect(f"INSERT INTO posts VALUES (3, '{ANN}', 7, 'c', NULL, true); DELETE FROM posts WHERE id = 2 AND false", [], [])
    expect("DELETE FROM posts WHERE id = 3", [], [])
    drafts = f"INSERT INTO posts VALUES (4, '{ANN}', 1, 'draft'), (5, '{ANN}', 1, 'x'); DELETE FROM posts WHERE id = 5"
    expect(f"{drafts}; UPDATE posts SET body = 'final' WHERE id = 4", [("INSERT", post(4, "final"), None)], [])
    scene.sql("ALTER TABLE posts ADD COLUMN is_old bool DEFAULT false; REVOKE SELECT (body) ON posts FROM authenticated")
    expect("DELETE FROM posts WHERE id = 4", [("DELETE", None, {"id": 4})], [])

    scene.sql("REVOKE SELECT (id) ON posts FROM authenticated")
    scene.sql("DELETE FROM posts")
    require("permission denied" in ann.next("system")["message"], "the subscriber has not heard of the REVOKE")
    expect("SELECT", [], [])
    scene.sql("GRANT SELECT (id) ON posts TO authenticated")
    expect(f"INSERT INTO posts VALUES (6, '{BOB}')", [], [("INSERT", {"id": 6}, None)])
    scene.sql("SELECT pg_drop_replication_slot('steps')")

    other = Subscriber(scene, scene.token(user=ANN))
    for binding, state in (
        ({"table": "unpublished"}, "55000"),
        ({"table": "posts", "filter": "room=eq.7"}, "42501"),
        ({"table": "posts", "select": ["body"]}, "42501"),
        ({"table": "marks", "filter": "id=eq.x"}, "22P02"),
        ({"table": "marks", "filter": "id=7"}, "42601"),
        ({"table": "marks", "event": "TRUNCATE"}, "22023"),
    ):
        same(other.refusal(binding), state, str(binding))
    same([other.refusal(private=True), other.refusal(presence={"enabled": True})], ["0A000", "0A000"])
    same(Subscriber(scene, scene.token("anon")).refusal({"table": "posts"}), "42501")

    # The error of a policy has the value that it has failed on.
    scene.sql("CREATE POLICY faulty ON posts AS RESTRICTIVE USING (body::int > 0)")
    scene.sql(f"INSERT INTO posts VALUES (7, '{BOB}', 7, 'confidential')")
    message = ann.next("system")["message"]
    require("22P02" in message and "confidential" not in message, f"a failed policy has given {message}")
    ann.next("phx_error")
    earlier_rights(scene)


def earlier_rights(scene: Scene) -> None:
    """`since` gives no change that its subscriber could not have got at the commit."""
    scene.sql(
        """
        CREATE ROLE editors;
        CREATE FUNCTION hidden.has_joined(int) RETURNS bool LANGUAGE plpgsql STABLE SECURITY DEFINER
          AS 'BEGIN RETURN hidden.is_member($1); END';
        CREATE TABLE minutes (id int PRIMARY KEY, room int);
        ALTER TABLE minutes ENABLE ROW LEVEL SECURITY;
        CREATE POLICY joined ON minutes USING (hidden.has_joined(room));
        GRANT SELECT ON minutes TO authenticated;
        ALTER PUBLICATION supabase_realtime ADD TABLE minutes
        """
    )
    token = scene.token(user=BOB)
    position = Subscriber(scene, token).join({"table": "minutes"}).position
    scene.sql("INSERT INTO minutes VALUES (1, 8)")
    scene.sql(f"INSERT INTO hidden.members VALUES (8, '{BOB}')")
    scene.sql("INSERT INTO minutes VALUES (2, 8)")
    # Once the node's stream has given a later change, the next subscriber has to catch up on these.
    witness = Subscriber(scene, token).join({"table": "minutes"})
    scene.sql("INSERT INTO minutes VALUES (3, 8)")
    witness.change()
    late = Subscriber(scene, token).join({"table": "minutes"}, since=position)
    same([late.change()[1] for _ in range(2)], [{"id": key, "room": 8} for key in (2, 3)], "a new member's changes")
    scene.sql("GRANT editors TO authenticated")
    same(Subscriber(scene, token).refusal({"table": "minutes"}, since=position), "55000", "a later membership")
    scene.sql("DROP TABLE minutes; DROP ROLE editors; DELETE FROM hidden.members WHERE room = 8")


def expiry(scene: Scene) -> None:
    subscriber = Subscriber(scene, scene.token()).join({"table": "marks"})
    subscriber.send("access_token", {"access_token": scene.token(exp=int(time.time()) + 2)})
    same(subscriber.next("system")["message"], "JWT expired")
    subscriber.next("phx_close")


def broadcasts(scene: Scene) -> None:
    first = Subscriber(scene, scene.token("anon"), 1).join(broadcast={"ack": True})
    other = Subscriber(scene, scene.token("anon"), 2).join()
    second = scene.socket(f"/realtime/v1/websocket?vsn=2.0.0&apikey={scene.token()}", 3)
    second.send(json.dumps(["1", "1", "realtime:room", "phx_join", {"config": {"broadcast": {"self": True}}}]))
    same(json.loads(second.recv(PATIENCE))[:4], ["1", "1", "realtime:room", "phx_reply"])
    for number in range(50):
        first.send("broadcast", {"event": "tick", "payload": number})
    same([first.next("phx_reply")["status"] for _ in range(50)], ["ok"] * 50)
    same([other.next("broadcast")["payload"] for _ in range(50)], list(range(50)))
    same([json.loads(second.recv(PATIENCE))[4]["payload"] for _ in range(50)], list(range(50)))
    second.send(bytes([3, 1, 1, 13, 3, 0, 0]) + b"12realtime:roomraw\x00\xff")
    same(second.recv(PATIENCE), bytes([4, 13, 3, 0, 0]) + b"realtime:roomraw\x00\xff")
    second.send(bytes([3, 1, 1, 13, 3, 0, 1]) + b'13realtime:roomsay{"a": 1}')
    same(other.next("broadcast"), {"type": "broadcast", "event": "say", "payload": {"a": 1}})


def missed_broadcast(scene: Scene) -> None:
    """A node that has missed a broadcast ends the channels of its topic."""
    token = scene.token("anon")
    sender = Subscriber(scene, token, 1).join(broadcast={"ack": True})
    listener = Subscriber(scene, token, 3, ping_interval=None).join()
    process = int((scene.directory / "node3/apus.pid").read_text())
    os.kill(process, signal.SIGSTOP)
    try:
        wait_until("node 1 gives the connection up", lambda: scene.metric('apus_peer_connected{peer="3"}') == 0)
        sender.send("broadcast", {"event": "tick", "payload": 1})
        sender.next("phx_reply")
    finally:
        os.kill(process, signal.SIGCONT)
    listener.next("phx_error")


def close_code(subscriber: Subscriber) -> object:
    try:
        while True:
            subscriber.socket.recv(PATIENCE)
    except import_module("websockets").ConnectionClosed as closed:
        return closed.rcvd and closed.rcvd.code


def limits(scene: Scene) -> None:
    large = Subscriber(scene, scene.token())
    large.socket.send(" " * 300_000)
    same(close_code(large), 1009, "a large message")
    hasty = Subscriber(scene, scene.token(), max_queue=None)
    try:
        for _ in range(1_000_000):
            hasty.send("heartbeat", {})
        raise Failure("a million messages have met no limit")
    except import_module("websockets").ConnectionClosed:
        same(close_code(hasty), 1008, "too many messages")

    raw = socket.socket()
    raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    raw.connect(("127.0.0.1", scene.api_port()))
    Subscriber(scene, scene.token(), sock=raw, max_queue=1).join({"table": "marks"})
    quick = Subscriber(scene, scene.token()).join({"table": "marks"})
    for key in range(1000, 1060):
        scene.sql(f"INSERT INTO marks VALUES ({key}, repeat('x', 900000))")
        same(quick.change()[0], "INSERT")
        if scene.metric("apus_api_subscribers_dropped_total"):
            break
    same(scene.metric("apus_api_subscribers_dropped_total"), 1, "the subscribers that were dropped")
    scene.sql("INSERT INTO marks VALUES (2000, repeat('x', 2000000))")
    data = quick.next("postgres_changes")["data"]
    same((data["record"], data["errors"]), ({"id": 2000}, ["Error 413: Payload Too Large"]))
    greedy = Subscriber(scene, scene.token())
    same(greedy.refusal(*[{"table": "marks"}] * 101), "54000", "too many entries")
    greedy.join(*[{"table": "marks"}] * 100)
    scene.sql("INSERT INTO marks VALUES (2001, repeat('x', 900000))")
    wait_until(
        "one delivery beyond the limit drops its subscriber", lambda: scene.metric("apus_api_subscribers_dropped_total") == 2
    )
    scene.sql("DELETE FROM marks")


def failover(scene: Scene) -> None:
    """A subscriber whose node dies gets at another node all that it has missed, and then goes on."""
    token = scene.token()
    lost = Subscriber(scene, token, 3).join({"table": "marks"})
    steady = Subscriber(scene, token, 2).join({"table": "marks"})
    scene.sql("INSERT INTO marks VALUES (0)")
    lost.change()
    scene.operate(3, "kill")
    wait_until("a write succeeds", lambda: not scene.sql("INSERT INTO marks VALUES (1) ON CONFLICT DO NOTHING"))
    for key in range(2, 20):
        scene.sql(f"INSERT INTO marks VALUES ({key})")
    again = Subscriber(scene, token, 2).join({"table": "marks"}, since=lost.position)
    for key in range(20, 40):
        scene.sql(f"INSERT INTO marks VALUES ({key})")
    for subscriber in (steady, again):
        same([subscriber.change()[1] for _ in range(40)], [{"id": key, "note": None} for key in range(40)])
    scene.sql("ALTER POLICY seen ON posts USING (true)")
    same(Subscriber(scene, token, 2).refusal({"table": "posts"}, since=lost.position), "55000", "a later policy")
    scene.sql("ALTER PUBLICATION supabase_realtime DROP TABLE marks")
    require("has no table" in steady.next("system")["message"], "the subscriber has not heard that its table is gone")
    scene.operate(3, "start")
