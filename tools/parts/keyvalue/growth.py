"""Runs each command on keys at two sizes, and compares how its CPU time grows with what Redis documents.

A line of a table has commands with `|` between them. Of `a; b` only `b` is measured, and `a` gives it work. `$n` is a number near
the middle of the size, and another one in each round. `$dump` is the reply to the command before.
"""

import random
import time
from collections.abc import Iterator, Sequence
from statistics import median_low

from parts.hosting.hosts import require

from .client import Client, Command, command

FACTOR = 100
# For a logarithm, and for the noise of a measurement.
TOLERANCE = 4
ROUNDS = 9
CONSTANT = """
    STRLEN s | GETRANGE s $n $n | SUBSTR s $n $n | SETRANGE s $n x | APPEND s x | GETBIT s $n | SETBIT s $n 0; SETBIT s $n 1
    BITFIELD s INCRBY u8 $n 1 | BITFIELD_RO s GET u8 $n | BITCOUNT s $n $n | BITPOS s 1 $n | EXISTS s | TOUCH s | TYPE s
    EXPIRE s 9999 | PEXPIRE s 9999999 | EXPIREAT s 9999999999 | PEXPIREAT s 9999999999999 | TTL s | PTTL s | EXPIRETIME s
    PEXPIRETIME s | EXPIRE s 9999; PERSIST s | SETNX s x | MSETNX s x | OBJECT ENCODING z | MEMORY USAGE z
    GET k$n | MGET k$n k1 | SETEX k$n 9999 1 | PSETEX k$n 9999999 1 | GETEX k$n PERSIST | GETSET k$n 1 | GETDEL k$n | SET k$n 1
    DEL k$n | MSET k$n 1 | UNLINK k$n | INCR k$n | DECR k$n | INCRBY k$n 2 | DECRBY k$n 2 | INCRBYFLOAT k$n 2
    SET new$n 1; DBSIZE | SCAN 0 | RANDOMKEY
    HGET h $n | HMGET h $n 1 | HEXISTS h $n | HSTRLEN h $n | HLEN h | HDEL h $n | HSETNX h $n 1 | HSET h $n 2 | HMSET h $n 3
    HINCRBY h $n 1 | HINCRBYFLOAT h $n 1 | HSCAN h 0 | HRANDFIELD h 2
    HEXPIRE h 9999 FIELDS 1 $n | HPEXPIRE h 9999999 FIELDS 1 $n | HEXPIREAT h 9999999999 FIELDS 1 $n | HTTL h FIELDS 1 $n
    HPEXPIREAT h 9999999999999 FIELDS 1 $n | HPTTL h FIELDS 1 $n | HEXPIRETIME h FIELDS 1 $n | HPEXPIRETIME h FIELDS 1 $n
    HPERSIST h FIELDS 1 $n | HGETEX h EX 9999 FIELDS 1 $n | HGETDEL h FIELDS 1 $n | HSETEX h EX 9999 FIELDS 1 $n 1
    MSETEX 1 k$n 1 | INCREX k$n | DIGEST k$n | DELIFEQ k$n 2 | SET k$n 1; DELEX k$n IFEQ 1
    LPUSH l x | LPUSHX l x | RPUSH l x | RPUSHX l x | LPOP l | RPOP l | BLPOP l 1 | BRPOP l 1 | LMPOP 1 l LEFT | BLMPOP 1 1 l LEFT
    RPOPLPUSH l l | BRPOPLPUSH l l 1 | LMOVE l l LEFT RIGHT | BLMOVE l l LEFT RIGHT 1 | LLEN l | LINDEX l $n | LRANGE l $n $n
    LSET l $n $n | LTRIM l 1 -1
    SREM t $n | SADD t $n | SISMEMBER t $n | SMISMEMBER t $n 1 | SMOVE t few $n | SCARD t | SPOP t | SRANDMEMBER t 2 | SSCAN t 0
    SINTER t few | SINTERCARD 2 t few | SINTERSTORE to t few | ZINTER 2 z few | ZINTERCARD 2 z few | ZINTERSTORE to 2 z few
    ZREM z $n | ZADD z $n $n | ZINCRBY z 1 $n | ZSCORE z $n | ZMSCORE z $n 1 | ZCARD z | ZRANK z $n | ZREVRANK z $n
    ZCOUNT z 9 $n | ZRANGE z $n $n | ZREVRANGE z $n $n | ZRANGEBYSCORE z 0 inf LIMIT $n 1 | ZREVRANGEBYSCORE z $n 0 LIMIT 0 9
    ZRANGESTORE to z $n $n | ZREMRANGEBYSCORE z $n $n | ZREMRANGEBYRANK z $n $n | ZSCAN z 0 | ZRANDMEMBER z 2 | ZPOPMIN z
    ZPOPMAX z | BZPOPMIN z 1 | BZPOPMAX z 1 | ZMPOP 1 z MIN | BZMPOP 1 1 z MAX | ZLEXCOUNT lex [1 [8
    ZRANGEBYLEX lex [$n + LIMIT 0 9 | ZREVRANGEBYLEX lex [$n - LIMIT 0 9 | ZREMRANGEBYLEX lex [$n [$n
    XADD x * f v | XLEN x | XRANGE x $n + COUNT 9 | XREVRANGE x $n - COUNT 9 | XREAD COUNT 9 STREAMS x $n | XINFO STREAM x
    XREADGROUP GROUP g c COUNT 1 STREAMS x > | XPENDING x g | XCLAIM x g d 0 $n | XAUTOCLAIM x g c 0 $n COUNT 1 | XACK x g $n
    XGROUP CREATE x g$n 0 | XDEL x $n | XTRIM x MAXLEN ~ 9 LIMIT 1 | XSETID x 9999999999999-$n
    XDELEX x DELREF IDS 1 $n | XACKDEL x g ACKED IDS 1 $n
    GEOADD geo 50 50 new$n | GEOPOS geo $n | GEODIST geo $n 1 | GEOHASH geo $n | GEORADIUS geo 9 9 1 m | GEORADIUS_RO geo 9 9 1 m
    GEORADIUSBYMEMBER geo $n 1 m | GEORADIUSBYMEMBER_RO geo $n 1 m | GEOSEARCH geo FROMMEMBER $n BYRADIUS 1 m
    GEOSEARCHSTORE to geo FROMMEMBER $n BYRADIUS 1 m | PFADD log new$n | PFCOUNT log | PFMERGE logs log"""
LINEAR = """
    COPY s s$n | GET s | BITCOUNT s | BITOP NOT to s | LCS s k1 LEN | KEYS none | HGETALL h | HKEYS h | HVALS h | LPOS l none
    LINSERT l BEFORE $n x | LREM l 1 $n | SMEMBERS t | SUNION t few | SDIFF t few | ZUNION 2 z few | ZDIFF 2 z few
    SORT t | SORT_RO t | DUMP t | DUMP t; RESTORE restored$n 0 $dump | COPY t copy$n | SUNIONSTORE a$n t few
    SDIFFSTORE b$n t few | ZUNIONSTORE c$n 2 z few | ZDIFFSTORE d$n 2 z few"""
# These use the results of the linear commands. Redis takes constant time, and MOVE copies the value into another table.
RENAMES = "RENAME a$n e$n | RENAMENX b$n f$n | RENAME s$n g$n | UNLINK restored$n | MOVE copy$n 0"


def cases(table: str) -> list[str]:
    return [case.strip() for line in table.strip().splitlines() for case in line.split("|")]


def contents(size: int) -> Iterator[Command]:
    chance = random.Random(size)
    yield command("SET", "s", chance.randbytes(100 * size))
    # Dense at both sizes.
    yield command("PFADD", "log", *range(-5000, 0))
    for first in range(1, size + 1, 100):
        part = range(first, first + 100)
        pairs = [word for number in part for word in (number, number)]
        yield from (command(*start, *part) for start in (("RPUSH", "l"), ("SADD", "t"), ("PFADD", "log")))
        yield from (command(*start, *pairs) for start in (("HSET", "h"), ("ZADD", "z")))
        yield command("ZADD", "lex", *(word for number in part for word in (0, number)))
        yield command("MSET", *(word for number in part for word in (f"k{number}", "1")))
        yield command("GEOADD", "geo", *(str(word) for number in part for word in (chance.random(), chance.random(), number)))
        yield from (command("XADD", "x", number, "f", "v") for number in part)
    yield command("XGROUP", "CREATE", "x", "g", 0)
    yield command("XREADGROUP", "GROUP", "g", "c", "STREAMS", "x", ">")


def fill(client: Client, size: int) -> None:
    commands = list(contents(size))
    for first in range(0, len(commands), 100):
        client.send(*commands[first : first + 100])
        for words in commands[first : first + 100]:
            require((reply := client.read()).kind != "-", f"{words[0].decode()}: {reply}")


def microseconds(client: Client, pids: Sequence[int], case: str, number: int) -> float:
    def used() -> float:
        # Linux's clock for the CPU time of a process. It lags behind a thread that is still running.
        time.sleep(0.002)
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids) * 1e6

    last, before = b"", 0.0
    for step in case.replace("$n", str(number)).split(";"):
        before = used()
        reply = client.ask(*(last if word == "$dump" else word for word in step.split()))
        require(reply.kind != "-", f"{step}: {reply.text[:200]!r}")
        last = reply.text
    return used() - before


def measure(client: Client, pids: Sequence[int], size: int) -> None:
    tables = [(CONSTANT, 1, ROUNDS), (LINEAR, FACTOR, 2), (RENAMES, 1, 2)]
    sizes = {1: size, 2: size * FACTOR}
    client.ask("EXISTS", "creates the database for MOVE")
    for database, count in sizes.items():
        client.ask("SELECT", database)
        fill(client, count)
    print(f"\nCPU us of a command among {sizes[1]:,} and {sizes[2]:,} keys, members or 100 bytes; the median of some rounds:")
    misses = []
    for table, growth, rounds in tables:
        for case in cases(table):
            costs = []
            for database, count in sizes.items():
                client.ask("SELECT", database)
                costs.append(median_low(microseconds(client, pids, case, count // 2 + each) for each in range(rounds)))
            name, ratio = case.split("; ")[-1], costs[1] / costs[0]
            print(f"  {name:<52}{costs[0]:>9,.0f}{costs[1]:>11,.0f}{ratio:>7.1f} (at most {growth * TOLERANCE})", flush=True)
            if ratio > growth * TOLERANCE:
                misses.append(name.split()[0])
    measured = {case.split("; ")[-1].split()[0] for table, _, _ in tables for case in cases(table)}
    described = {each.items[0].text.decode().upper(): each.items[2].items for each in client.ask("COMMAND").items}
    on_keys = {name for name, flags in described.items() if any(flag.text in (b"write", b"readonly") for flag in flags)}
    print(f"  not measured: {', '.join(sorted(on_keys - measured)) or 'none'}")
    print(f"  grow faster than Redis documents: {', '.join(misses) or 'none'} (target: none)", flush=True)
