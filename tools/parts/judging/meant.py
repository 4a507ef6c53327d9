"""The intended differences from PostgreSQL. Each rule's docstring is its reason, as the summary prints it."""

import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, replace

from parts.regression.schedule import Result

from .bench import Observation
from .model import Case, Schema
from .text import render, words


@dataclass(frozen=True)
class Outcomes:
    """What one step of a case did on Apus, and on PostgreSQL."""

    schema: Schema
    case: Case
    ours: Observation
    theirs: Observation
    number: int
    # Whether the case differs only in the order of this step's calls.
    is_order_of_calls: bool

    @property
    def mine(self) -> Result:
        return self.ours.results[self.number]

    @property
    def other(self) -> Result:
        return self.theirs.results[self.number]

    @property
    def kind(self) -> str:
        return self.case.steps[self.number].kind

    @property
    def text(self) -> str:
        return render(self.case.steps[self.number].text)

    @property
    def has_unique_index(self) -> bool:
        return any("UNIQUE" in words(part.text) for part in self.schema.parts)

    def fail_with(self, state: str) -> tuple[bool, bool]:
        """For both servers. The handler of a block writes its error into the log."""
        mine, other = (
            result.answer.state == state or ("caught" in result.answer.notices and ("log", f"{state} 0") in seen.tables)
            for result, seen in ((self.mine, self.ours), (self.other, self.theirs))
        )
        return mine, other


def exchanges_keys(step: Outcomes) -> bool:
    """UPDATE and MERGE judge unique keys when all rows are written, so two rows can exchange theirs"""
    # The tag of a block or of a query with WITH does not count the rows.
    is_of_one_row = step.kind not in ("block", "with") and any(tag.endswith((" 0", " 1")) for tag in step.mine.answer.tags)
    changes = re.search(r"UPDATE \w+ AS t SET|THEN (UPDATE|DELETE)", step.text) is not None
    return changes and not is_of_one_row and step.fail_with("23505") == (False, True)


def follows_moved_row(step: Outcomes) -> bool:
    """an updated row keeps its place, so the next statement of a block takes its rows in another order"""
    mine, other = step.fail_with("27000")
    differing = (step.ours.tables - step.theirs.tables) + (step.theirs.tables - step.ours.tables)
    is_seen = bool(differing) and all(table == "log" and " sees " in (text or "") for table, text in differing)
    return step.kind == "block" and step.text.count(" AS t") > 1 and (mine != other or is_seen or step.is_order_of_calls)


def sets_in_key_order(step: Outcomes) -> bool:
    """an updated row keeps its place, so a later scan calls set_config last for another row"""
    follows_update = any("UPDATE" in render(each.text) for each in step.case.steps[: step.number])
    differing = {table for table, _ in (step.ours.tables - step.theirs.tables) + (step.theirs.tables - step.ours.tables)}
    return follows_update and re.search(r"WHERE [^;]*set_config", step.text) is not None and differing == {"setting"}


def joins_in_other_order(step: Outcomes) -> bool:
    """a join may yield its rows in an order that none of PostgreSQL's plans has"""
    mine, other = ([call.split()[0] for call in each.answer.notices] for each in (step.mine, step.other))
    return step.is_order_of_calls and mine == other and re.search(r"(USING|FROM) \w+ AS s WHERE t\.", step.text) is not None


def merges_in_other_order(step: Outcomes) -> bool:
    """the join of MERGE may come to another of several bad rows first"""
    are_refused = all((each.answer.state or "").startswith("23") for each in (step.mine, step.other))
    has_both = "THEN INSERT" in step.text and "THEN UPDATE" in step.text
    return step.kind == "merge" and "USING (SELECT" in step.text and has_both and are_refused


def reads_setting_once(step: Outcomes) -> bool:
    """the tablets need a condition's settings, so it does not see what a function in the output sets"""
    return re.search(r"SELECT [^;]*sets\([^;]* FROM [^;]* WHERE [^;]*current_setting", step.text) is not None


def needs_no_sort(step: Outcomes) -> bool:
    """rows in key order need no sort, before which PostgreSQL would run the output's subqueries"""
    is_sorted = re.search(r", \(SELECT \w+\([\w.]+\)\).* FROM \w+ AS s .*ORDER BY s\.id", step.text) is not None
    # This function returns the number of calls so far.
    return is_sorted and (step.is_order_of_calls or "draws(" in step.text and step.mine.answer.state == step.other.answer.state)


def reads_setting_before_sort(step: Outcomes) -> bool:
    """a setting is read before a sort; PostgreSQL reads it behind, beside the calls, where it finds the expression costly"""
    is_costly = re.search(r"SELECT [^;]*CASE WHEN [^;]*current_setting[^;]* BETWEEN [^;]*sets\([^;]* ORDER BY", step.text)
    return is_costly is not None and step.mine.answer.state == step.other.answer.state


def cascades_to_written_row(step: Outcomes) -> bool:
    """the action of a foreign key takes its rows in key order, also those that its statement has just written"""
    is_cyclic, inserts = any(each.child == each.parent for each in step.schema.references), step.text.startswith("INSERT")
    if not step.is_order_of_calls or not (is_cyclic or inserts and step.schema.references):
        return False
    moved = [
        call
        for pair in zip(step.mine.answer.notices, step.other.answer.notices, strict=True)
        if pair[0] != pair[1]
        for call in pair
    ]
    return all(" DELETE " in call and inserts or is_cyclic and (" UPDATE " in call or call.startswith("noisy")) for call in moved)


def takes_freed_value(step: Outcomes) -> bool:
    """above READ COMMITTED, a unique value that a row of the snapshot still has gets 40001"""
    return "freed after the snapshot" in step.mine.answer.message


def meets_hidden_row(step: Outcomes) -> bool:
    """ON CONFLICT DO UPDATE asks the policies before its WHERE sees the row"""
    if re.search(r"DO UPDATE .* WHERE .*sets\(", step.text) and "(USING expression)" in step.other.answer.message:
        return not step.mine.answer.state
    goes_on = step.other.answer.state != "42501"
    return "(USING expression)" in step.mine.answer.message and goes_on and "DO UPDATE" in step.text


def validates_at_commit(step: Outcomes) -> bool:
    """SERIALIZABLE checks reads at the commit, so another statement or transaction may get the 40001"""
    states = [(mine.answer.state, other.answer.state) for mine, other in zip(step.ours.results, step.theirs.results, strict=True)]
    if step.case.isolation != "SERIALIZABLE" or not any("40001" in pair for pair in states):
        return False
    loses_update = any("concurrent" in each.answer.message for each in step.theirs.results) and not any(
        mine in ("40001", "40P01") for mine, _ in states
    )
    return ("23505", "40001") not in states and not loses_update


def hides_deleted_row(step: Outcomes) -> bool:
    """a row is known by its key, so one that takes the key of a row which was deleted since the snapshot hides that row"""
    is_of_trigger = re.search('SQL statement "(DELETE|UPDATE|SELECT 1)', step.other.answer.context) is not None
    states = (step.mine.answer.state, step.other.answer.state)
    definitions = " ".join(map(render, [each.text for each in step.schema.parts] + [each.text for each in step.case.steps]))
    takes_key = step.text.startswith("INSERT") and step.mine.waited and "DELETE FROM" in definitions
    return takes_key and is_of_trigger and states == (None, "40001")


def locks_before_checks(step: Outcomes) -> bool:
    """an UPDATE locks its row before it tests the new values"""
    meets_change = step.mine.waited and not step.other.waited or step.mine.answer.state == "27000"
    is_refused = step.other.answer.state in ("23502", "23514") or "new row violates row-level" in step.other.answer.message
    return "UPDATE" in step.text and meets_change and is_refused


def checks_one_partner(step: Outcomes) -> bool:
    """an UPDATE locks its row before it tests the new values, so it tests none for a row's second partner in a join"""
    mine, other = (Counter(each.answer.notices) for each in (step.mine, step.other))
    has_check = any("CHECK (noisy" in render(part.text) for part in step.schema.parts)
    lacks_calls = mine < other and all(call.startswith("noisy") and call in mine for call in other - mine)
    return step.kind == "update from" and has_check and lacks_calls and step.ours.tables == step.theirs.tables


def shares_changed_key(step: Outcomes) -> bool:
    """above READ COMMITTED, FOR KEY SHARE minds no change of a unique value"""
    meets_change = step.text == "COMMIT" or step.mine.waited and step.other.waited
    shares = "FOR KEY SHARE" in step.text + step.other.answer.context and meets_change
    return shares and step.has_unique_index and (step.mine.answer.state, step.other.answer.state) == (None, "40001")


def shares_newest_version(step: Outcomes) -> bool:
    """a leader reads a row when it locks it, so FOR KEY SHARE in READ COMMITTED yields the newest version"""
    mine, other = step.mine.answer, step.other.answer
    have_waited = step.mine.waited and step.other.waited
    differ_in_values = (mine.state, other.state) == (None, None) and mine.tags == other.tags and mine.rows != other.rows
    return "FOR KEY SHARE" in step.text and have_waited and differ_in_values


def skips_newer_lock(step: Outcomes) -> bool:
    """a leader keeps one lock for all versions of a row, so SKIP LOCKED and NOWAIT never wait"""
    return re.search("FOR KEY SHARE.* (SKIP LOCKED|NOWAIT)", step.text) is not None and step.other.waited and not step.mine.waited


def meets_entry_at_once(step: Outcomes) -> bool:
    """an INSERT of a taken unique value does not wait for an update of other columns"""
    is_taken = step.mine.answer.state == "23505" or re.search("ON CONFLICT.* DO NOTHING", step.text) is not None
    return is_taken and step.has_unique_index and step.other.waited and not step.mine.waited


def checks_changed_references(step: Outcomes) -> bool:
    """an UPDATE checks only the references that it changes, also of a row that its transaction has written"""
    is_cyclic = any(each.child == each.parent for each in step.schema.references)
    follows_write = step.kind == "block" or any(not each.is_control for each in step.case.steps[: step.number])
    sets_key = re.search(r"SET \(?id\b", step.text) is not None
    return is_cyclic and follows_write and sets_key and step.fail_with("23503") == (False, True)


def meets_dangling_row(step: Outcomes) -> bool:
    """a row is known by its key, so a check may fail for another row that a trigger has left with the same missing key"""
    return step.fail_with("23503") == (True, False) and not replace(step.schema, rows=step.theirs.rows(step.schema)).is_sound()


def holds_later_rows(step: Outcomes) -> bool:
    """a statement asks for the locks of many rows at once, so it holds later ones while it waits for one"""
    has_several_rows = re.match(r"INSERT INTO .* VALUES \(.*\), \(", step.text) is not None or any(
        re.fullmatch(r"UPDATE ([2-9]|\d\d+)", tag) and re.search(r"SET \(?(id|u)\b", step.text) for tag in step.other.answer.tags
    )
    return has_several_rows and step.mine.waited and step.other.waited and step.fail_with("40P01") == (True, False)


def waits_for_later_row(step: Outcomes) -> bool:
    """a statement asks for the locks of many rows at once, so it may wait, and deadlock, before an earlier row fails"""
    is_refused = (step.other.answer.state or "").startswith(("23", "P0001")) and not step.other.waited
    return step.kind in ("update", "delete") and is_refused and step.mine.waited and step.mine.answer.state == "40P01"


def checks_gone_row(step: Outcomes) -> bool:
    """a row is known by its key, so a deferred check locks the key that a row referred to which is gone, and may deadlock"""
    definitions = "\n".join(render(part.text) for part in step.schema.parts)
    deferred = re.findall(r"ALTER TABLE (\w+) .*FOREIGN KEY.*INITIALLY DEFERRED", definitions)
    others = " ".join(render(each.text) for each in step.case.steps if each.session != step.case.steps[step.number].session)
    return step.fail_with("40P01") == (True, False) and any(
        f"INSERT INTO {name} " in others and f"DELETE FROM {name} " in definitions + others for name in deferred
    )


def deletes_skipped_move(step: Outcomes) -> bool:
    """a row that leaves its partition, and that a trigger keeps out of the next, counts as deleted for foreign keys"""
    deleting = " ".join(render(each.text) for each in step.case.steps if "DELETE" in words(each.text))
    referenced = {each.parent for each in step.schema.references if each.parent not in deleting and "UPDATE" in step.text}
    parents = {each.table.name for each in step.schema.relations if each.table.partition_key} & referenced & set(step.schema.rows)
    definitions, left = "\n".join(render(part.text) for part in step.schema.parts), step.theirs.rows(step.schema)
    return any(
        len(left[name]) < len(step.schema.rows[name]) and re.search(f"BEFORE .*INSERT.* ON {name} FOR EACH ROW", definitions)
        for name in parents
    )


RULES: tuple[Callable[[Outcomes], bool], ...] = (
    exchanges_keys,
    follows_moved_row,
    sets_in_key_order,
    joins_in_other_order,
    merges_in_other_order,
    reads_setting_once,
    needs_no_sort,
    reads_setting_before_sort,
    cascades_to_written_row,
    takes_freed_value,
    meets_hidden_row,
    validates_at_commit,
    shares_newest_version,
    hides_deleted_row,
    locks_before_checks,
    checks_one_partner,
    shares_changed_key,
    skips_newer_lock,
    meets_entry_at_once,
    checks_changed_references,
    meets_dangling_row,
    holds_later_rows,
    waits_for_later_row,
    checks_gone_row,
    deletes_skipped_move,
)
