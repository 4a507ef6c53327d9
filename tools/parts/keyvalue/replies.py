"""When two replies agree: Redis leaves the order of some open, and the time to live depends on the clock."""

from collections.abc import Collection
from dataclasses import replace
from functools import partial

from .client import Command, Reply
from .commands import RELAYS

UNORDERED = set(b"KEYS HKEYS HVALS HGETALL HRANDFIELD SMEMBERS SINTER SUNION SDIFF SPOP SRANDMEMBER ZRANDMEMBER".split())
TOLERANCES = {b"TTL": 300, b"EXPIRETIME": 300, b"PTTL": 300_000, b"PEXPIRETIME": 300_000}
FIELD_TIMES = {b"H" + name for name in TOLERANCES}


def subject(words: Command) -> Command:
    """The command that gives the reply, which a script may relay."""
    return words[3:] if len(words) > 3 and words[1] in RELAYS else words


def in_order(words: Command, reply: Reply) -> Reply:
    name, items = words[0].upper(), reply.items
    if name not in UNORDERED:
        return reply
    has_pairs = name == b"HGETALL" or words[-1].upper() in (b"WITHVALUES", b"WITHSCORES")
    step = 2 if has_pairs and not any(item.items for item in items) else 1
    groups = sorted(items[start : start + step] for start in range(0, len(items), step))
    return replace(reply, items=tuple(item for group in groups for item in group))


def same_figures(theirs: Reply, ours: Reply, label: bytes = b"", *, unjudged: Collection[bytes]) -> bool:
    """For XINFO and XPENDING, whose times depend on the clock, and whose figures of a tree depend on the storage."""
    if label in unjudged:
        return True
    if theirs.kind == ours.kind == ":" and label in (b"idle", b"seen-time", b"radix-tree-keys", b"radix-tree-nodes"):
        return label.startswith(b"radix") or abs(int(theirs.text) - int(ours.text)) <= TOLERANCES[b"PTTL"]
    labels = [b"", *(item.text for item in theirs.items)]
    # A pending entry ends with a time and a count.
    if [item.kind for item in theirs.items[-2:]] == [":", ":"]:
        labels[-3] = b"idle"
    is_alike = (theirs.kind, theirs.text, len(theirs.items)) == (ours.kind, ours.text, len(ours.items))
    return is_alike and all(map(partial(same_figures, unjudged=unjudged), theirs.items, ours.items, labels))


def agree(words: Command, theirs: Reply, ours: Reply, with_texts: bool, unjudged: Collection[bytes] = ()) -> bool:
    words = subject(words)
    if theirs.kind != ours.kind or len(theirs.items) != len(ours.items):
        return False
    if theirs.kind == "-" and not with_texts:
        return theirs.text.split()[:1] == ours.text.split()[:1]
    if theirs.kind == ":" and int(theirs.text) > 0 and words[0].upper() in TOLERANCES:
        return abs(int(theirs.text) - int(ours.text)) <= TOLERANCES[words[0].upper()]
    if theirs.items and words[0].upper() in FIELD_TIMES:
        return all(agree((words[0][1:],), *pair, with_texts) for pair in zip(theirs.items, ours.items, strict=True))
    if words[0].upper() in (b"XINFO", b"XPENDING"):
        return same_figures(theirs, ours, unjudged=unjudged)
    # Only Redis caches a count in a HyperLogLog.
    if theirs.text.startswith(b"HYLL"):
        return theirs.text[:8] + theirs.text[16:] == ours.text[:8] + ours.text[16:]
    return in_order(words, theirs) == in_order(words, ours)
