"""The steps of a sequence. Each runs on a server's clients, and gives its commands with their replies."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from random import Random

from . import commands
from .client import Client, Command, Reply, command
from .commands import expand
from .judges import JUDGES, Judge

CLIENTS = 3
FAMILIES = list(dict.fromkeys(name for judge in JUDGES.values() for name in judge.families))
FEATURES = [*FAMILIES, "scripts", "multi", "pipelines", "scans", "expiry", "waits", "messages", "flushes"]
Exchanges = Iterator[tuple[Command, Reply]]


def line(client: int, words: Command) -> str:
    """As redis-cli reads it, behind the client's number."""
    texts = (
        "".join(chr(byte) if 32 <= byte < 127 and byte not in b'"\\' else f"\\x{byte:02x}" for byte in word) for word in words
    )
    return f"{client}> " + " ".join(text if text and not set(text) & set(" '\\") else f'"{text}"' for text in texts)


def exchange(client: Client, *batch: Command) -> Exchanges:
    client.send(*batch)
    for words in batch:
        yield words, client.read()


@dataclass(frozen=True)
class Send:
    """Commands of one client, which stand between MULTI and `end` if there is one."""

    client: int
    batch: tuple[Command, ...]
    is_pipelined: bool = False
    end: Command | None = None

    def framed(self) -> tuple[Command, ...]:
        return (command("MULTI"), *self.batch, self.end) if self.end else self.batch

    def run(self, clients: Sequence[Client]) -> Exchanges:
        queued = []
        for batch in [self.framed()] if self.is_pipelined else [(words,) for words in self.framed()]:
            for words, reply in exchange(clients[self.client], *batch):
                if reply == Reply("+", b"QUEUED"):
                    queued.append(words)
                if words == self.end and reply.kind == "*" and len(reply.items) == len(queued):
                    yield words, Reply("*")
                    yield from zip(queued, reply.items, strict=True)
                else:
                    yield words, reply

    def lines(self) -> list[str]:
        return [line(self.client, words) + ("    # in one pipeline" if self.is_pipelined else "") for words in self.framed()]

    def simpler(self) -> Iterator["Send"]:
        if self.is_pipelined:
            yield replace(self, is_pipelined=False)
        if self.end:
            yield replace(self, end=None)
        if self.client:
            yield replace(self, client=0)
        for place in range(len(self.batch) if len(self.batch) > 1 else 0):
            yield replace(self, batch=self.batch[:place] + self.batch[place + 1 :])


@dataclass(frozen=True)
class Scan:
    """A whole iteration, which counts as the set of what it has found."""

    client: int
    head: Command
    options: Command

    def run(self, clients: Sequence[Client]) -> Exchanges:
        step = 2 if self.head[0] in (b"HSCAN", b"ZSCAN") and not {b"NOVALUES", b"NOSCORES"} & set(self.options) else 1
        cursor, found = b"0", set[Reply]()
        for _ in range(10_000):
            reply = clients[self.client].ask(*self.head, cursor, *self.options)
            if len(reply.items) != 2:
                break
            cursor, items = reply.items[0].text, reply.items[1].items
            found |= {Reply("*", items=items[start : start + step]) for start in range(0, len(items), step)}
            if cursor == b"0":
                reply = Reply("*", items=tuple(sorted(found)))
                break
        yield self.head, reply

    def lines(self) -> list[str]:
        return [line(self.client, (*self.head, b"0", *self.options)) + "    # until the cursor is 0"]


@dataclass(frozen=True)
class Lapse:
    """A key or a field expires. Redis counts it in DBSIZE or HLEN until a command meets it, so a second command does."""

    client: int
    expire: Command
    meet: Command

    def run(self, clients: Sequence[Client]) -> Exchanges:
        yield from exchange(clients[self.client], self.expire)
        time.sleep(0.004)
        yield from exchange(clients[self.client], self.meet)

    def lines(self) -> list[str]:
        return [line(self.client, self.expire), line(self.client, self.meet) + "    # later"]


@dataclass(frozen=True)
class Wake:
    """One client waits for an empty key, and the next client writes to it."""

    client: int
    key: bytes
    wait: Command
    write: Command

    def preparation(self) -> list[Command]:
        group = [command("XGROUP", "CREATE", self.key, "g", "$", "MKSTREAM")] if self.wait[0] == b"XREADGROUP" else []
        return [command("SELECT", 0), command("DEL", self.key), *group]

    def run(self, clients: Sequence[Client]) -> Exchanges:
        waiter, writer = clients[self.client], clients[(self.client + 1) % CLIENTS]
        yield from exchange(writer, *self.preparation())
        yield from exchange(waiter, command("SELECT", 0))
        waiter.send(self.wait)
        time.sleep(0.003)
        yield from exchange(writer, self.write)
        yield self.wait, waiter.read()

    def lines(self) -> list[str]:
        writer = (self.client + 1) % CLIENTS
        before = [*((writer, words) for words in self.preparation()), (self.client, command("SELECT", 0))]
        return [*(line(*each) for each in before), line(self.client, self.wait) + "    # blocks", line(writer, self.write)]


@dataclass(frozen=True)
class Message:
    """One client subscribes, gets a message from the next client, and unsubscribes."""

    client: int
    prefix: str
    text: bytes

    def script(self) -> list[tuple[int, Command]]:
        name = "n?ws*" if self.prefix else "news"
        return [
            (self.client, command(f"{self.prefix}SUBSCRIBE", name)),
            ((self.client + 1) % CLIENTS, command("PUBLISH", "news", self.text)),
            (self.client, command("PING")),
            (self.client, command(f"{self.prefix}UNSUBSCRIBE")),
        ]

    def run(self, clients: Sequence[Client]) -> Exchanges:
        for client, words in self.script():
            yield from exchange(clients[client], words)
            if words[0] == b"PUBLISH":
                yield command("message"), clients[self.client].read()

    def lines(self) -> list[str]:
        return [line(*each) for each in self.script()]


@dataclass(frozen=True)
class Flush:
    """A flush, outside MULTI and scripts, where Apus refuses it. No client watches: Apus would count a missing key as changed."""

    client: int
    words: Command

    def script(self) -> list[tuple[int, Command]]:
        return [*((client, command("UNWATCH")) for client in range(CLIENTS)), (self.client, self.words)]

    def run(self, clients: Sequence[Client]) -> Exchanges:
        for client, words in self.script():
            yield from exchange(clients[client], words)

    def lines(self) -> list[str]:
        return [line(*each) for each in self.script()]


@dataclass(frozen=True)
class Contents:
    """All keys of the two databases in use, with their types, values and expiries."""

    is_later_release: bool

    def run(self, clients: Sequence[Client]) -> Exchanges:
        readers = {
            b"string": ("GET",),
            b"hash": ("HGETALL",),
            b"list": ("LRANGE", "0", "-1"),
            b"set": ("SMEMBERS",),
            b"zset": ("ZRANGE", "0", "-1", "WITHSCORES"),
            b"stream": ("XRANGE", "-", "+"),
        }
        client = clients[0]
        for database in (0, 1):
            client.ask("SELECT", database)
            keys = client.ask("KEYS", "*")
            yield command("KEYS", "*"), keys
            for key in sorted(item.text for item in keys.items):
                name, *arguments = readers.get(client.ask("TYPE", key).text, ("GET",))
                yield from exchange(client, command(name, key, *arguments), command("PEXPIRETIME", key))
                if name == "HGETALL" and self.is_later_release:
                    yield from exchange(client, command("HPEXPIRETIME", key, "FIELDS", 4, *commands.ARGUMENTS["name"]))
                # Later releases have added figures to XINFO.
                elif name == "XRANGE" and self.is_later_release:
                    yield from exchange(client, *(command("XPENDING", key, group, "-", "+", 99) for group in ("g", "streams")))
                elif name == "XRANGE":
                    yield from exchange(client, command("XINFO", "STREAM", key, "FULL", "COUNT", 0))

    def lines(self) -> list[str]:
        return ["# then all keys of databases 0 and 1 are read"]


Step = Send | Scan | Lapse | Wake | Message | Flush | Contents
WAKES = (
    (b"l1", "(BLPOP|BRPOP) l1 0", "(LPUSH|RPUSH) l1 {$m}"),
    (b"l1", "BLMOVE l1 moved (LEFT|RIGHT) (LEFT|RIGHT) 0", "RPUSH l1 {$m}"),
    (b"z1", "(BZPOPMIN|BZPOPMAX) z1 0", "ZADD z1 {$score $m}"),
    (b"x1", "XREAD BLOCK 0 STREAMS x1 0", "XADD x1 4-1 $m $v"),
    (b"x2", "XREADGROUP GROUP g c BLOCK 0 STREAMS x2 >", "(XADD x2 4-1 $m $v|XGROUP DESTROY x2 g)"),
)


def sequence(seed: int, length: int, without: Sequence[str], judge: Judge) -> list[Step]:
    """A sequence keeps to a few families, so that its commands meet at the same keys."""
    chance = Random(seed)
    offered = [patterns for name, patterns in judge.families.items() if name not in without]
    families = chance.sample(offered, min(len(offered), chance.randint(1, 3))) * 3 + offered[:2]

    def batch(size: int) -> tuple[Command, ...]:
        makers = [commands.plain] * 7 + [commands.script] * ("scripts" not in without)
        return tuple(chance.choice(makers)(chance.choice(families), chance) for _ in range(size))

    def step(kind: str, client: int) -> Step:
        match kind:
            case "pipelines":
                return Send(client, batch(chance.randint(2, 8)), is_pipelined=True)
            case "multi" if chance.random() < 0.4:
                return Send(client, (expand("(WATCH {$k}|WATCH {$k}|WATCH {$k}|UNWATCH|EXEC|DISCARD)", chance),))
            case "multi":
                is_pipelined = "pipelines" not in without and chance.random() < 0.5
                return Send(client, batch(chance.randint(0, 5)), is_pipelined, expand("(EXEC|EXEC|EXEC|EXEC|DISCARD)", chance))
            case "scans":
                head = expand(judge.scans, chance)
                option = "TYPE (string|list|zset)" if head == (b"SCAN",) else judge.scan_option
                return Scan(client, head, expand("[MATCH $glob] [COUNT (1|3|100)]" + f" [{option}]" * bool(option), chance))
            case "flushes":
                return Flush(client, expand("(FLUSHDB|FLUSHALL) [SYNC|ASYNC|x]", chance))
            case "expiry" if "fields" in judge.families:
                key, field = expand("$h $name", chance)
                return Lapse(client, command("HPEXPIRE", key, 2, "FIELDS", 1, field), command("HEXISTS", key, field))
            case "expiry":
                key = chance.choice(commands.ANY_KEY)
                return Lapse(client, command("PEXPIRE", key, 2), command("EXISTS", key))
            case "waits":
                key, wait, write = chance.choice(WAKES)
                return Wake(client, key, expand(wait, chance), expand(write, chance))
            case "messages":
                return Message(client, chance.choice(("", "P")), chance.choice(commands.MEMBERS))
        return Send(client, batch(1))

    weights = {"plain": 350, "multi": 70, "pipelines": 35, "scans": 20, "expiry": 10, "waits": 10, "messages": 5, "flushes": 1}
    if judge.package:
        weights["expiry"] = 60
        # Later releases print the scores of a blocked pop with fewer digits.
        weights["waits"] = 0
    kinds = [kind for kind, weight in weights.items() if kind not in without for _ in range(weight)]
    return [*(step(chance.choice(kinds), chance.randrange(CLIENTS)) for _ in range(length)), Contents(judge.package is not None)]
