"""What a replication slot tells of a case. Messages in the stream mark where the statements of a transaction begin."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from .model import Step

DROP = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
CREATE = f"{DROP}; SELECT pg_create_logical_replication_slot('judge', 'test_decoding')"
READ = "SELECT data FROM pg_logical_slot_peek_changes('judge', NULL, NULL, 'include-xids', 'off')"
NEXT_STATEMENT = "SELECT pg_logical_emit_message(true, 'statement', '')"

Transaction = list[list[str]]


def unjudged(sql: str) -> str:
    """The same statement, with changes that do not count."""
    return f"SELECT pg_logical_emit_message(true, 'off', ''); {sql}; SELECT pg_logical_emit_message(true, 'on', '')"


def follows_write(steps: Sequence[Step], number: int) -> bool:
    """Whether a step needs a mark, as an earlier statement of its transaction may have written."""
    earlier = [step.is_control for step in steps[:number] if step.session == steps[number].session]
    return not steps[number].is_control and not all(earlier)


def transactions(lines: Iterable[str]) -> list[Transaction]:
    """The changes of each statement, without the statements and transactions that have none."""
    found: list[Transaction] = []
    counts = True
    for line in lines:
        if line == "BEGIN":
            found.append([[]])
        elif line.startswith("message:"):
            counts = "prefix: off," not in line
            found[-1].append([])
        elif line != "COMMIT" and counts:
            found[-1][-1].append(line)
    return [[changes for changes in each if changes] for each in found if any(each)]


def by_statement(stream: list[Transaction]) -> list[list[Counter[str]]]:
    return [[Counter(changes) for changes in transaction] for transaction in stream]


def by_row(stream: list[Transaction]) -> dict[tuple[str, str], list[str]]:
    """The changes at each key of each table, in their order."""
    found = defaultdict(list)
    for line in (line for transaction in stream for changes in transaction for line in changes):
        for key in set(re.findall(r" id\[\w+\]:(\S+)", line)):
            found[line.split(":")[0], key].append(line)
    return found
