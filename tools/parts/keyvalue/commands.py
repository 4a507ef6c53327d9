"""Random commands, drawn from patterns.

In a pattern, `(a|b)` is a choice, `[a|b]` a choice or nothing, `{a}` one to three times, and `$name` an argument of ARGUMENTS.
A pattern that begins with `!` is never damaged: a damaged form might block for ever, or have no fixed reply.
"""

import hashlib
import re
from random import Random

from .client import Command, command

# Keys by their usual type. Sorted sets whose scores are all equal have their own keys: only there, ranges by member are defined.
KEYS = {"s": "s1 s2", "n": "n1 n2", "h": "h1 h2", "l": "l1 l2", "t": "t1 t2", "z": "z1 z2", "x": "x1 x2"}
ANY_KEY = [*" ".join(KEYS.values()).encode().split(), b"", b"s1\x00\xff"]
MEMBERS = [b"a", b"b", b"c", b"d", b"ab", b"a\x00", b"\xff\r\n", b"", b"1", b"10", b"-2"]
ARGUMENTS: dict[str, list[bytes]] = {
    "k": ANY_KEY,
    "m": MEMBERS,
    "v": [*MEMBERS, b"3.5", b" 1", b"01", b"9223372036854775807", b"long " * 30],
    **{
        name: text.encode().split()
        for name, text in {
            "lex": "lex1 lex2",
            "index": "0 0 1 2 3 -1 -1 -2 -3 100 -100",
            "count": "0 1 1 2 3 100",
            "int": "0 1 -1 5 -7 1000 9223372036854775807 -9223372036854775808",
            "float": "0 1 -1 0.5 2.25 -3.75 0.1 1e3 5.0e-1",
            "score": "0 1 1 2 3 -1 1.5 -2.25 0.1 1e20 inf -inf",
            "bound": "-inf +inf 0 1 2 3 (1 (2 (0 1.5 -1 (inf",
            "lexbound": "- + [a (a [b (c [d [ ( [1",
            "glob": "* * a* ? [a-c]* [^a]* *1 s? \\a *[12] l*",
            "id": "0 1 3 5 7 0-1 2-0 3-1 5-2 9-0 18446744073709551615",
            "from": "- - 0 2 3-1 (3-0 (2 5",
            "to": "+ + 3 5-1 (5-0 (7 9",
            "group": "g g g g streams",
            "consumer": "c c cd block",
            "entry": "5-0 5-1 5-2 5-3 5-4 5-6 9",
            "bit": "0 1 7 8 13 100 131071 140000",
            "field": "u1 u4 u8 i5 i8 i16 u63 i64 u64",
            # PFCOUNT changes its key in Redis, so no client watches these.
            "sketch": "p1 p2 p3",
            "lookup": "# w* w* f*->f f*-> s* none",
            "geo": "g1 g1 g2",
            "unit": "m km km km mi ft",
            "name": "a b c d",
            # Later releases print other fractions with fewer digits.
            "half": "0 1 -1 0.5 2.25 -3.75 1e3",
            # Those of "a" and "b".
            "digest": "e6c632b61e964e1f 575A0B1C44D8843F 0",
            "length": "0 1 50 300 1000 3000",
        }.items()
    },
}
# Each expiry is far away, and differs from the others by more than the tolerance of the comparison.
TIMES = {"sec": (0, 1), "ms": (0, 1000), "at": (4_102_444_800, 1), "msat": (4_102_444_800, 1000)}
DAMAGE = [b"", b"x", b"-1", b"1.5", b"nan", b"9223372036854775807", b"-9223372036854775808", b"99999999999999999999"]

FAMILIES = {
    "strings": """
        SET $s $v
        SET $s $v [NX|XX] [GET] [EX $sec|PX $ms|EXAT $at|PXAT $msat|KEEPTTL|EXAT 1|EX 0]
        (GET|GET|GETDEL|STRLEN) $s
        (SETNX|GETSET|APPEND) $s $v
        (SETEX $s $sec|PSETEX $s $ms) $v
        GETEX $s [EX $sec|PX $ms|EXAT $at|PXAT $msat|PERSIST|PXAT 1]
        (MSET|MSETNX) {$s $v}
        MGET {$k}
        (GETRANGE|SUBSTR) $s $index $index
        SETRANGE $s $count $v
        (INCR|DECR|GET) $n
        (INCRBY|DECRBY|SET) $n $int
        INCRBYFLOAT $n $float""",
    "keys": """
        (DEL|UNLINK|EXISTS|EXISTS|TOUCH) {$k}
        (TYPE|TTL|PTTL|EXPIRETIME|PEXPIRETIME|PERSIST) $k
        (EXPIRE $k $sec|PEXPIRE $k $ms|EXPIREAT $k $at|PEXPIREAT $k $msat) [NX|XX|GT|LT|XX GT|NX LT]
        (EXPIRE|PEXPIRE|EXPIREAT) $k (0|-1) [NX|XX|GT|LT]
        (RENAME|RENAMENX) $k $k
        COPY $k $k [DB (0|1|99)] [REPLACE]
        MOVE $k (0|1|99)
        (KEYS $glob|DBSIZE)""",
    "hashes": """
        (HSET|HSET|HMSET) $h {$m $v}
        HSETNX $h $m $v
        (HGET|HEXISTS|HSTRLEN) $h $m
        (HMGET|HDEL) $h {$m}
        (HGETALL|HKEYS|HVALS|HLEN) $h
        (HINCRBY $h $m $int|HINCRBYFLOAT $h $m $float)
        !HRANDFIELD $h (0|100|x) [WITHVALUES]""",
    "lists": """
        (LPUSH|RPUSH) $l {$m}
        (LPUSH|RPUSH|LPUSHX|RPUSHX) $l {$m} $m
        (LPOP|RPOP) $l [$count]
        (LLEN $l|LINDEX $l $index)
        (LRANGE|LRANGE|LTRIM) $l $index $index
        (LSET|LREM) $l $index $m
        LINSERT $l (BEFORE|AFTER) $m $m
        LPOS $l $m [RANK $index] [COUNT $count] [MAXLEN $count]
        (RPOPLPUSH $l $l|LMOVE $l $l (LEFT|RIGHT) (LEFT|RIGHT))
        LMPOP (1 $l|2 $l $l) (LEFT|RIGHT) [COUNT $count]
        !((BLPOP|BRPOP) {$l}|BRPOPLPUSH $l $l|BLMOVE $l $l (LEFT|RIGHT) (LEFT|RIGHT)) (0.005|0.005|-1|x)
        !BLMPOP 0.005 2 $l $l (LEFT|RIGHT) [COUNT $count]""",
    "sets": """
        SADD $t {$m}
        (SADD|SREM|SMISMEMBER) $t {$m}
        (SMEMBERS $t|SCARD $t|SISMEMBER $t $m)
        SMOVE $t $t $m
        (SINTER|SUNION|SDIFF) {$t}
        (SINTERSTORE|SUNIONSTORE|SDIFFSTORE) $t {$t}
        SINTERCARD (1 $t|2 $t $t) [LIMIT $count]
        !(SPOP|SRANDMEMBER) $t (0|100|x)""",
    "sorted-sets": """
        ZADD $z {$score $m}
        ZADD $z [NX|XX] [GT|LT] [CH] ({$score $m}|INCR $score $m)
        ZINCRBY $z $score $m
        (ZCARD $z|(ZSCORE|ZRANK|ZREVRANK) $z $m)
        (ZREM|ZMSCORE) $z {$m}
        (ZCOUNT|ZREMRANGEBYSCORE) $z $bound $bound
        ((ZRANGE|ZREVRANGE) $z $index $index [WITHSCORES]|ZREMRANGEBYRANK $z $index $index)
        (ZRANGEBYSCORE|ZREVRANGEBYSCORE) $z $bound $bound [WITHSCORES] [LIMIT $index $index]
        (ZRANGE|ZRANGESTORE $z) $z ($index $index|$bound $bound BYSCORE [LIMIT $count $index]) [REV] [WITHSCORES]
        (ZPOPMIN|ZPOPMAX) $z [$count]
        ZMPOP (1 $z|2 $z $z) (MIN|MAX) [COUNT $count]
        (ZUNION|ZINTER) 2 $z ($z|$t) [WEIGHTS $float $float] [AGGREGATE (SUM|MIN|MAX)] [WITHSCORES]
        (ZUNIONSTORE|ZINTERSTORE) $z 2 $z ($z|$t) [WEIGHTS $float $float] [AGGREGATE (SUM|MIN|MAX)]
        (ZDIFF 2 $z $z [WITHSCORES]|ZDIFFSTORE $z 2 $z $z|ZINTERCARD 2 $z $z [LIMIT $count])
        !(ZRANDMEMBER $z (0|100) [WITHSCORES]|(BZPOPMIN|BZPOPMAX) {$z} 0.005|BZMPOP 0.005 1 $z (MIN|MAX) [COUNT $count])
        !ZADD $lex {0 $m}
        !(ZLEXCOUNT|ZREMRANGEBYLEX) $lex $lexbound $lexbound
        !(ZRANGEBYLEX|ZREVRANGEBYLEX) $lex $lexbound $lexbound [LIMIT $count $index]
        !ZRANGE $lex $lexbound $lexbound BYLEX [REV] [LIMIT $count $index]""",
    "streams": """
        XADD $x ($id|3-*|5-*|9-*) {$m $v}
        XADD $x [NOMKSTREAM] [MAXLEN [=] $count|MINID [=] $id] ($id|5-*|9-*) {$m $v}
        (XLEN $x|XDEL $x {$id})
        (XRANGE $x $from $to|XREVRANGE $x $to $from) [COUNT $count]
        XTRIM $x (MAXLEN [=] $count|MINID $id)
        XREAD [COUNT $count] STREAMS ($x $id|$x $x $id $id)
        !XREAD BLOCK 5 STREAMS $x ($id|$)""",
    "groups": """
        XGROUP CREATE $x $group (0|0|$|$entry) MKSTREAM [ENTRIESREAD $index]
        XGROUP CREATE x1 g 0 [MKSTREAM|MKSTREAM]
        XADD x1 5-* $m $v
        XADD (x1|$x) 5-* $m $v
        (XDEL $x $entry|XTRIM $x MAXLEN $count|XSETID $x 5-9 [ENTRIESADDED 100] [MAXDELETEDID $entry])
        XGROUP (SETID $x $group (0|$|-|$entry) [ENTRIESREAD $index]|(CREATECONSUMER|DELCONSUMER) $x $group $consumer)
        XREADGROUP GROUP g $consumer [COUNT $count] STREAMS x1 >
        XREADGROUP GROUP $group $consumer [COUNT $count] [NOACK] STREAMS ($x (>|0|$entry)|$x $x (>|0) (>|0))
        !(XREADGROUP GROUP $group $consumer BLOCK 5 STREAMS $x >|XGROUP DESTROY $x $group|XINFO GROUPS $x)
        XACK (x1|$x) $group {$entry}
        XPENDING (x1|$x) $group [[IDLE (0|900000)] $from $to $count [$consumer]]
        XCLAIM (x1|$x) $group $consumer (0|0|900000) {$entry} [IDLE 2000000|TIME 1|RETRYCOUNT 7|LASTID $entry] [FORCE] [JUSTID]
        XAUTOCLAIM (x1|$x) $group $consumer (0|0|900000) ($from|$entry) [COUNT $count] [JUSTID]
        XINFO (STREAM $x [FULL [COUNT $count]]|GROUPS $x|CONSUMERS $x $group)""",
    "bits": """
        (SETBIT $s $bit (0|1|1)|GETBIT $s $bit)
        BITCOUNT $s [$index ($index|$bit) [BYTE|BIT]]
        BITPOS $s (0|1) [$index|$index ($index|$bit) [BYTE|BIT]]
        BITOP ((AND|OR|XOR) $s {$s}|NOT $s $s)
        BITFIELD $s {[OVERFLOW (WRAP|SAT|FAIL)] (GET $field $bit|(SET|INCRBY) $field ($bit|#0|#2) $int)}
        BITFIELD_RO $s {GET $field ($bit|#1)}""",
    "hyperloglog": """
        !PFADD $sketch [{$v}] [$many]
        !PFCOUNT {$sketch} [$k]
        !(PFMERGE $sketch [{$sketch}|$k]|DEL $sketch|GET $sketch)""",
    "sort": """
        (RPUSH $l {$float}|SADD $t {$index}|ZADD $z {$score $index}|RPUSH $l $m)
        (MSET {(w0|w1|w2|w-1|wa) $float}|HSET (f0|f1|f2|f-1) f $float)
        !(SORT|SORT|SORT_RO) ($l|$t|$z) [BY (w*|f*->f)|ALPHA] [LIMIT $index $index] [{GET $lookup}] [ASC|DESC] [STORE $l]
        SORT ($l|$t|$z) [LIMIT $index $index] [DESC] [STORE $l]
        !(RPUSH queue {$index}|SORT queue BY (w* ALPHA|none [LIMIT $index $index]) [DESC] [GET $lookup])
        !(ZADD $lex {0 $m}|SORT $lex BY none [LIMIT $index $index] [DESC])""",
    "geo": """
        !GEOADD $geo {$place $m}
        !GEOADD $geo [NX|XX|NX XX] [CH] {$place $m} [181 0 a|x]
        ((GEOPOS|GEOHASH) $geo {$m}|GEODIST $geo $m $m [$unit])
        !(GEORADIUS|GEORADIUS_RO) $geo $place $length $unit [WITHDIST] [WITHHASH] [WITHCOORD] (ASC|DESC|COUNT $count)
        !(GEORADIUSBYMEMBER|GEORADIUSBYMEMBER_RO) $geo $m $length $unit [WITHDIST] (ASC|STORE g2|STOREDIST $z)
        !GEOSEARCH $geo (FROMMEMBER $m|FROMLONLAT $place) (BYRADIUS|BYBOX $length) $length $unit (ASC|DESC) [COUNT $count]
        !GEOSEARCHSTORE $z $geo FROMLONLAT $place (BYRADIUS|BYBOX $length) $length $unit [COUNT $count] [STOREDIST]""",
    "subsequences": """
        !APPEND (u1|u2) $m
        LCS u1 (u2|u2|$h) [LEN] [IDX] [MINMATCHLEN $count] [WITHMATCHLEN]""",
    "connection": """
        (PING [$v]|ECHO $v)
        SELECT (0|0|1|-1|99)
        !(PUBLISH $m $v|NOSUCH $k|CLIENT GETNAME|CLIENT SETNAME $m)""",
}

# These scripts answer as the command in their arguments does.
RELAYS = [
    b"return redis.call(unpack(ARGV))",
    b"return redis.pcall(unpack(ARGV))",
    b"redis.setresp(3) return redis.call(unpack(ARGV))",
]
SCRIPTS = [
    b"return {KEYS[1], ARGV[1], #KEYS, 3.99, true, false, {ok = 'fine'}, {1, {2}}, nil, 7}",
    b"return {{map = {a = 1}}, {set = {b = true}}, {double = 1.5}, {err = 'MINE wrong'}}",
    b"if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    b"redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[1])",
    b"redis.call('rpush', KEYS[1], ARGV[1], 1.5, 10) error('after a write')",
    b"local v = redis.call('lpop', KEYS[1]) if v then redis.call('zincrby', KEYS[2], 1, v) end return v",
    b"redis.call('del', KEYS[1]) redis.call('hset', KEYS[1], ARGV[1], 1) return redis.call('hgetall', KEYS[1])",
    b"redis.call('select', 1) return redis.call('append', KEYS[1], ARGV[1])",
    b"return {pcall(redis.call, 'llen', KEYS[1]) and 1 or 0, type(redis.pcall('get', KEYS[2]))}",
    b"return {redis.sha1hex(ARGV[1]), cjson.encode({ARGV[1], 2}), cjson.decode('[1,\"a\"]'), bit.bxor(5, 3)}",
    b"return redis.error_reply('MINE wrong')",
    b"undeclared = 1",
    b"return (",
]


def place(chance: Random) -> str:
    """Near the origin, on the date line, or in the north. No two are equally far from a third, so their order is fixed."""
    longitude, latitude = chance.choice(((0, 0), (0, 0), (180, -40), (20, 60)))
    return f"{(longitude + chance.uniform(-3, 3) + 180) % 360 - 180} {latitude + chance.uniform(-3, 3)}"


def expand(pattern: str, chance: Random) -> Command:
    def choose(found: re.Match[str]) -> str:
        return "" if found[0][0] == "[" and chance.random() < 0.55 else chance.choice(found[0][1:-1].split("|"))

    def argument(word: str) -> bytes:
        name = word[1:]
        if word[0] != "$" or not name:
            return word.encode()
        if name in KEYS:
            return chance.choice(ANY_KEY if chance.random() < 0.08 else KEYS[name].encode().split())
        if name in TIMES:
            start, factor = TIMES[name]
            return b"%d" % ((start + 1000 * chance.randrange(10, 10**6)) * factor)
        return chance.choice(ARGUMENTS[name])

    pattern = re.sub(r"\{(.*?)\}", lambda found: " ".join([found[1]] * chance.randint(1, 3)), pattern)
    while (chosen := re.sub(r"[(\[][^()\[\]]*[)\]]", choose, pattern)) != pattern:
        pattern = chosen
    pattern = re.sub(r"\$place", lambda _: place(chance), pattern)
    pattern = re.sub(r"\$many", lambda _: " ".join(map(str, chance.sample(range(10**9), chance.choice((40, 1000))))), pattern)
    return tuple(map(argument, pattern.split()))


def damage(words: Command, chance: Random) -> Command:
    place = chance.randrange(1, len(words) + 1)
    replacement = chance.choice([(), words[place : place + 1] * 2, (chance.choice(DAMAGE),), (chance.choice(DAMAGE),)])
    return words[:place] + replacement + words[place + 1 :]


def plain(patterns: str, chance: Random) -> Command:
    pattern = chance.choice(patterns.strip().splitlines()).strip()
    words = expand(pattern.removeprefix("!"), chance)
    if not pattern.startswith("!") and chance.random() < 0.08:
        words = damage(words, chance)
    return tuple(word.lower() if word.isalpha() else word for word in words) if chance.random() < 0.1 else words


def script(patterns: str, chance: Random) -> Command:
    if chance.random() < 0.6:
        # Redis counts PFCOUNT as a write, for its cache.
        name = "EVAL_RO" if chance.random() < 0.1 and "PFCOUNT" not in patterns else "EVAL"
        return command(name, chance.choice(RELAYS), 0, *plain(patterns, chance))
    text, arguments = chance.choice(SCRIPTS), expand("2 $k $k $v", chance)
    digest = hashlib.sha1(text).hexdigest()
    run = [command("EVAL", text, *arguments)] * 3 + [command("EVALSHA", digest, *arguments)] * 2
    return chance.choice([*run, command("SCRIPT", "LOAD", text), command("SCRIPT", "EXISTS", digest)])
