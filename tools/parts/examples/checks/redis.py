"""The limits and missing commands of Redis.md."""

import re
import time
from functools import partial
from pathlib import Path

from parts.hosting.hosts import Failure, require, wait_until
from parts.keyvalue.client import Client, Lost, Reply, command

from .scene import Scene, ending

MIB = 1 << 20
MISSING = """PFDEBUG, PFSELFTEST, MIGRATE, SWAPDB, OBJECT IDLETIME, OBJECT FREQ, MEMORY STATS, MEMORY DOCTOR, SCRIPT KILL,
    FUNCTION KILL, ACL LIST, ACL SETUSER, MONITOR, DEBUG, COMMAND DOCS, CLIENT UNBLOCK, CLIENT PAUSE, CLIENT NO-EVICT,
    SAVE, BGSAVE, LASTSAVE, BGREWRITEAOF, SHUTDOWN, REPLICAOF, PSYNC, FAILOVER, MODULE LOAD"""
MISSING_IN_MULTI = ("AUTH secret", "HELLO 2", "SUBSCRIBE a", "PSUBSCRIBE a", "SSUBSCRIBE a", "FLUSHDB", "FLUSHALL")
MISSING_IN_SCRIPTS = (
    "cjson.encode_max_depth(5)",
    "redis.call('FLUSHDB')",
    "redis.call('FLUSHALL')",
    "redis.call('INFO')",
    "redis.acl_check_cmd('GET', 'a')",
    "redis.set_repl(redis.REPL_NONE)",
)
# It runs while the channel has a subscriber. Each call waits for a distant node, so it takes little CPU time.
WAITER = "while redis.call('PUBSUB', 'NUMSUB', ARGV[1])[2] > 0 do end return 1"


def connect(scene: Scene, port: int = 6433) -> Client:
    client = Client(port, timeout=300)
    scene.cleanup.callback(client.close)
    return client


def require_error(reply: Reply, text: str, request: str) -> None:
    require(
        reply.kind == "-" and text.lower() in reply.text.decode().lower(), f"{request} gets {reply}, and no error with `{text}`"
    )


def missing_commands(scene: Scene) -> None:
    client = connect(scene)
    client.ask("SET", "bird", "swift")
    for words in map(str.split, MISSING.split(",")):
        reply = client.ask(*words, *(["bird"] if words[0] == "OBJECT" else []))
        require_error(reply, "", str(words))
        require(re.search("unknown|not supported", str(reply)), f"{words} gets {reply}")
        require(any(word.lower() in str(reply).lower() for word in words), f"{reply} does not name {words}")
    require_error(client.ask("CLUSTER", "INFO"), "cluster support disabled", "CLUSTER")
    for request in MISSING_IN_MULTI:
        client.ask("MULTI")
        require_error(client.ask(*request.split()), "", request)
        require_error(client.ask("EXEC"), "EXECABORT", request)
    for call in MISSING_IN_SCRIPTS:
        require_error(client.ask("EVAL", call, 0), "", call)


def sentinel_operators(scene: Scene) -> None:
    for request in ("FAILOVER apus", "MONITOR other 127.0.0.1 6433 1"):
        require_error(connect(scene).ask("SENTINEL", *request.split()), "only some of SENTINEL", request)


def group_names(scene: Scene) -> None:
    client = connect(scene)
    name = "n" * (16 << 10)
    require(client.ask("XGROUP", "CREATE", "named", name, 0, "MKSTREAM").text == b"OK", "a name of 16 KiB is refused")
    require_error(client.ask("XGROUP", "CREATE", "named", f"{name}n", 0), "16384 bytes", "a group")
    require_error(client.ask("XGROUP", "CREATECONSUMER", "named", name, f"{name}n"), "16384 bytes", "a consumer")
    client.ask("DEL", "named")


def patterns(scene: Scene) -> None:
    client = connect(scene)
    require(client.ask("KEYS", "p" * 1024).kind == "*", "a pattern of 1 KiB is refused")
    require_error(client.ask("KEYS", "p" * 1025), "1024 bytes", "KEYS")


def queued_commands(scene: Scene) -> None:
    client = connect(scene)
    client.ask("MULTI")
    replies = [client.ask("ECHO", bytes(MIB)) for _ in range(65)]
    require(all(reply.text == b"QUEUED" for reply in replies[:63]), "less than 64 MiB of commands are refused")
    require_error(client.ask("EXEC"), "EXECABORT", "EXEC")


def libraries(scene: Scene) -> None:
    client = connect(scene)

    def load(name: str) -> Reply:
        code = f"#!lua name={name}\nredis.register_function('{name}', function() end) --"
        return client.ask("FUNCTION", "LOAD", code + "x" * 8 * MIB)

    require(load("first").text == b"first", "a library of 8 MiB is refused")
    require_error(load("second"), "all libraries together may have 16777216 bytes", "FUNCTION LOAD")
    client.ask("FUNCTION", "DELETE", "first")


def library_steps(scene: Scene) -> None:
    library = "#!lua name=slow\nfor _ = 1, 2000000 do end redis.register_function('slow', function() end)"
    require_error(connect(scene).ask("FUNCTION", "LOAD", library), "1000000 steps", "FUNCTION LOAD")


def restarts(scene: Scene) -> None:
    """Six writers hold one key each. Each of them commits when the statement waits for it."""
    watcher, updater = scene.session(), scene.session()
    writers = {}
    for number in range(6):
        watcher.expect(f"SELECT kv0.set('held:{number}', 'a')")
        writer = scene.session()
        writer.expect(f"BEGIN; UPDATE kv0.strings SET value = 'b' WHERE key = 'held:{number}'")
        writers[writer.value("SELECT pg_backend_pid()")] = writer
    blocker = f"SELECT (pg_blocking_pids({updater.value('SELECT pg_backend_pid()')}))[1]"
    update = updater.start("UPDATE kv0.strings SET value = 'c' FROM (SELECT) one WHERE key LIKE 'held:%'")
    while writers:
        wait_until("the statement waits for another writer", lambda: watcher.value(blocker) in writers)
        writers.pop(watcher.value(blocker)).expect("COMMIT")
    ending("UPDATE", update.result(), "40001")
    watcher.expect("DELETE FROM kv0.keys WHERE key LIKE 'held:%'")


def subscriptions(scene: Scene) -> None:
    client = connect(scene)
    replies = [client.ask("SUBSCRIBE", f"{number:060000}") for number in range(16 * MIB // 60000 + 1)]
    require(all(reply.kind == "*" for reply in replies[:270]), "less than 16 MiB of subscriptions are refused")
    require_error(replies[-1], "subscriptions may have 16777216 bytes", "SUBSCRIBE")


def unread_replies(scene: Scene) -> None:
    client = connect(scene)
    # The buffers of the sockets take some MiB, too.
    for sent in range(200):
        try:
            client.send(command("ECHO", bytes(MIB)))
        except Lost as loss:
            require(sent >= 64 and not isinstance(loss.__cause__, TimeoutError), f"after {sent} MiB: {loss}")
            return
    raise Failure("the connection outlasts 200 MiB of commands")


def all_clients(scene: Scene) -> None:
    scene.start_cluster(5633, variables="APUS_MEMORY_MIB=16")
    for count in range(20):
        client = connect(scene, 6633)
        try:
            client.ask("MULTI")
            if client.ask("SET", "a", bytes(MIB)).kind == "-":
                client.ask("PING")
                raise Failure("the connection outlasts its refusal")
        except Lost:
            require(count >= 2, f"only {count} clients may keep 1 MiB")
            return
    raise Failure("20 clients keep 1 MiB each")


def connections(scene: Scene) -> None:
    scene.start_cluster(5633, variables="APUS_CONNECTIONS_MAX=4")
    scene.session(5633).expect("SELECT 1")
    for _ in range(4):
        require(connect(scene, 6633).ask("PING").text == b"PONG", "one of four clients is refused")
    require_error(connect(scene, 6633).read(), "max number of clients reached", "a fifth client")


def scripts(scene: Scene) -> None:
    """A script uses up its time on node 2, while node 1 runs as many as it may."""
    scene.start_cluster(5633, "--topology cluster/topologies/eu-and-us.yaml --nodes 4")
    connect(scene, 6634).ask("SUBSCRIBE", "forever")
    client = connect(scene, 6634)
    client.ask("SELECT", 3)
    began = time.monotonic()
    client.send(command("EVAL", f"redis.call('SET', 'a', 1) {WAITER}", 0, "forever"))
    require_few_scripts(scene)
    require_error(client.read(), "30 seconds", "the script")
    require(time.monotonic() - began >= 30, "the script has ended early")
    require(client.ask("EXISTS", "a").text == b"0", "the script was not rolled back")


def require_few_scripts(scene: Scene) -> None:
    """Each long script has a thread."""
    subscriber = connect(scene, 6633)
    subscriber.ask("SUBSCRIBE", "hold")
    threads = Path("/proc") / (scene.home / ".apus/5633/node1/apus.pid").read_text().strip() / "task"

    def running() -> int:
        return sum("script" in name.read_text() for name in threads.glob("*/comm"))

    clients = []
    for database, expected in enumerate((8, 16, 16)):
        for _ in range(9):
            clients.append(connect(scene, 6633))
            clients[-1].ask("SELECT", database)
            clients[-1].send(command("EVAL", WAITER, 0, "hold"))
        wait_until(f"{expected} scripts run", partial(lambda count: running() >= count, expected))
        # A surplus script gets time to begin.
        time.sleep(1)
        require(running() == expected, f"{running()} scripts run, and not {expected}")
    subscriber.ask("UNSUBSCRIBE")
    for client in clients:
        reply = client.read()
        require(reply.text == b"1", f"a script gets {reply}")


def _start_redis(scene: Scene, port: int, options: str) -> None:
    scene.cleanup.callback(scene.shell, f"redis-cli -p {port} shutdown nosave")
    scene.shell(f"redis-server --bind 127.0.0.1 --port {port} --save '' --daemonize yes {options}")
    scene.shell(f"until redis-cli -p {port} ping; do sleep 0.1; done")


def cluster_as_source(scene: Scene) -> None:
    _start_redis(scene, 6380, "--cluster-enabled yes")
    scene.shell("apus import redis://127.0.0.1:6380 --port 6433 --check", "a Redis Cluster", status=1)


def refused_keys(scene: Scene) -> None:
    def text(value: bytes) -> bytes:
        return bytes([len(value)]) + value

    # The types and fields of an RDB file. A checksum of zeros is not compared.
    no_entries = bytes(9)
    producer = b"\x01" + text(b"producer") + b"\x01" + text(b"request") + b"\x01\x01"
    group = b"\x01" + text(b"group") + bytes(3) + b"\x01" + bytes(24) + b"\x01" + b"\x00" + b"\x01" + bytes(16)
    keys = {
        "with IDMP": b"\x1a" + text(b"idempotent") + no_entries + bytes(3) + producer + bytes(2),
        "with XNACK": b"\x1b" + text(b"released") + no_entries + group + bytes(5),
        "module": b"\x07" + text(b"module") + b"\x81" + bytes(8) + b"\x00",
        "plain": b"\x00" + text(b"plain") + text(b"1"),
        "in database 16": b"\xfe\x10\x00" + text(b"far") + text(b"1"),
    }
    (scene.home / "refused.rdb").write_bytes(b"REDIS0014\xfe\x00" + b"".join(keys.values()) + b"\xff" + bytes(8))
    scene.start_cluster(5533)
    run = "apus import refused.rdb --port 6533"
    reasons = ("idempotent producers", "XNACK", "the module type", "Apus has 16 databases")
    scene.shell(run, *reasons, "4 keys cannot be imported", status=1)
    scene.shell(f"{run} --skip-refused")
    require(connect(scene, 6533).ask("GET", "plain").text == b"1", "the import leaves out a key that it can take")
