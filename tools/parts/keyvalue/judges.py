"""The servers that Apus is compared with. Debian's Redis 7.0 judges all that it has, and later releases what they have added."""

from dataclasses import dataclass

from .commands import FAMILIES

FIELDS = "FIELDS (1 $name|2 $name $name|3 $name $name $name)"
PAIRS = "FIELDS (1 $name $v|2 $name $v $name $int)"
IDS = "IDS (1 $entry|2 $entry $entry|3 $entry $entry $entry)"
POLICY = "[KEEPREF|DELREF|DELREF|ACKED|ACKED]"

REDIS_8 = {
    "fields": f"""
        HSET $h {{$name $v}}
        HSETEX $h [FNX|FXX] [EX $sec|PX $ms|EXAT $at|PXAT $msat|KEEPTTL|PXAT 1] {PAIRS}
        (HEXPIRE $h $sec|HPEXPIRE $h $ms|HEXPIREAT $h $at|HPEXPIREAT $h $msat|HEXPIRE $h 0) [NX|XX|GT|LT] {FIELDS}
        (HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME|HPERSIST|HGETDEL) $h {FIELDS}
        HGETEX $h [EX $sec|PX $ms|EXAT $at|PXAT $msat|PERSIST|EXAT 1] {FIELDS}
        ((HGET|HEXISTS|HSTRLEN|HDEL) $h $name|HSETNX $h $name $v|HINCRBY $h $name $int|HINCRBYFLOAT $h $name 0.5)
        (HGETALL|HKEYS|HVALS|HLEN|EXISTS|PEXPIRETIME) $h
        !(HRANDFIELD $h 100 WITHVALUES|RENAME $h $h|COPY $h $h REPLACE|EXPIREAT $h $at|PERSIST $h|DBSIZE)""",
    "conditions": """
        SET $s $m [(IFEQ|IFNE) $m] [GET] [EX $sec|KEEPTTL]
        SET $s $m (IFDEQ|IFDNE) $digest [EX $sec|KEEPTTL]
        DELEX $s [(IFEQ|IFNE) $m|(IFDEQ|IFDNE) $digest]
        (DIGEST|GET|PEXPIRETIME) $s
        MSETEX (1 $s $m|2 $s $m $s $v) [NX|XX] [EX $sec|PXAT $msat|KEEPTTL]""",
    "counters": """
        INCREX $n [BYINT $int] [LBOUND $int] [UBOUND $int] [SATURATE] [EX $sec|PXAT $msat|PERSIST] [ENX]
        (GET|PEXPIRETIME|DEL) $n""",
    "references": f"""
        !XGROUP CREATE (x1|$x) $group (0|0|$) MKSTREAM
        !XADD (x1|$x) 5-* $m $v
        !XADD x1 {POLICY} (MAXLEN $count|MINID $entry) 5-* $m $v
        !XREADGROUP GROUP $group $consumer [COUNT (1|2)] STREAMS x1 >
        XTRIM (x1|$x) (MAXLEN $count|MINID $entry) {POLICY}
        (XDELEX (x1|$x)|XACKDEL (x1|$x) $group) {POLICY} {IDS}
        !(XACK x1 $group $entry|XPENDING x1 $group|XRANGE x1 - +|XREAD STREAMS x1 $x + +)""",
    "lags": """
        !XGROUP CREATE x1 $group (0|$) MKSTREAM
        !XADD x1 [MAXLEN $count] 5-* $m $v
        !(XDEL x1 $entry|XTRIM x1 MAXLEN $count|XGROUP SETID x1 $group (0|$|$entry))
        !XREADGROUP GROUP $group $consumer [COUNT (1|2)] STREAMS x1 >
        !XINFO GROUPS x1""",
    "options": """
        !(SET $s $v|ZADD $z {$half $m}|SADD $t {$m})
        BITOP (DIFF|DIFF1|ANDOR|ONE|AND|OR|XOR) $s {$s}
        (ZRANK|ZREVRANK) $z $m WITHSCORE
        !(ZUNION|ZINTER) 2 $z ($z|$t) [WEIGHTS $half $half] AGGREGATE COUNT WITHSCORES""",
}

# Only what Redis 8 lacks. Where the two differ, Apus answers as Redis does.
VALKEY_9 = {
    "fields": f"""
        !HSETEX $h [NX|XX] [FNX|FXX] [EX $sec|KEEPTTL] {PAIRS}
        !(HGETALL|DEL) $h""",
    "conditions": """
        !(SET $s $m [IFEQ $m]|DELIFEQ $s $m)""",
    "options": "!ZADD $z {$half $m}",
}


@dataclass(frozen=True)
class Judge:
    families: dict[str, str]
    # Of conda-forge; None for Debian's Redis.
    package: str | None = None
    # The first words of the scans, as a pattern.
    scans: str = "(SCAN|HSCAN $h|SSCAN $t|ZSCAN $z)"
    # The option that leaves out the values or scores of these scans.
    scan_option: str = ""
    # The figures of XINFO that another release judges. Redis 7.0 miscounts lags, and later ones create consumers sooner.
    unjudged: tuple[bytes, ...] = ()


JUDGES = {
    "redis-7.0": Judge(FAMILIES, unjudged=(b"entries-read", b"lag")),
    "redis-8.8": Judge(REDIS_8, "redis-server=8.8", "HSCAN $h", "NOVALUES", unjudged=(b"consumers",)),
    "valkey-9.1": Judge(VALKEY_9, "valkey-server=9.1", "ZSCAN $z", "NOSCORES"),
}
