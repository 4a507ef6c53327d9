"""Reads callgrind's profiles, and divides the instructions of a node among its layers."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from pathlib import Path

from parts.benchmarks.profiles import ALLOCATORS
from parts.hosting.hosts import require

# Each layer with its modules. All other code, such as values, collections and the allocator, counts for the layers that call it.
LAYERS = {
    "wire": ("PostgresWire", "Transport", "NIOCore", "NIOPosix"),
    "session": ("Sessions", "SessionState", "Syntax", "Binder", "Optimizer", "Scheduling"),
    "tasks": ("Runtime",),
    "operators": ("Executor", "Expressions", "Functions", "Plan", "Pushdown", "Batches"),
    "tablet": ("KeyValueLayer", "Transactions", "Tablet"),
    "store": ("MVCC", "Storage"),
    "log": ("Raft", "WriteAheadLog"),
}
OTHER = "other"

# The allocator has several names for each of its functions, and callgrind shows one of them.
_ALLOCATORS = {*ALLOCATORS, "malloc", "calloc", "realloc", "posix_memalign", "_Znwm", "_Znam"}
_MODULES = {f"{len(module)}{module}": layer for layer, modules in LAYERS.items() for module in modules}
# In a mangled name, the module of an extension has an E behind it. Otherwise the module comes first.
_EXTENSION = re.compile(rf"^\$s\w+?[VOCP]({'|'.join(_MODULES)})E")
_OWN = re.compile(rf"^\$s({'|'.join(_MODULES)})")
# The interpreter of functions and triggers lies in the module of sessions, but does an operator's work.
_ROUTINES = re.compile(r"^\$s8Sessions\d+(Routine|Interpreter|Formula|PreparedTrigger|TriggerCalls|RepeatedCalls)")
_TASKS = re.compile(r"^(swift_(task|job|continuation)_|_ZN?L?5swift\d+(AsyncTask|runJob))")


def layer_of(function: str) -> str | None:
    if _ROUTINES.match(function):
        return "operators"
    if module := _EXTENSION.match(function) or _OWN.match(function):
        return _MODULES[module[1]]
    if _TASKS.match(function):
        return "tasks"
    return "store" if "rocksdb" in function else None


@dataclass
class Profile:
    # By function, without the functions that it calls.
    instructions: Counter[str] = field(default_factory=Counter)
    # By function and caller: the instructions within these calls.
    callers: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    allocations: int = 0

    def add(self, file: Path) -> None:
        """Reads a file that callgrind wrote with --compress-strings=no and --dump-line=no."""
        function = ""
        callee = ""
        is_call = False
        before = self.instructions.total()
        with file.open(errors="replace") as lines:
            for line in lines:
                if line.startswith("fn="):
                    function = line[3:-1]
                elif line.startswith("cfn="):
                    callee = line[4:-1]
                elif line.startswith("calls="):
                    is_call = True
                    # The program's own malloc calls that of tcmalloc.
                    if callee in _ALLOCATORS and function not in _ALLOCATORS:
                        self.allocations += int(line[6:].split()[0])
                elif line.startswith("totals:"):
                    require(self.instructions.total() - before == int(line.split()[1]), f"the counts in {file} miss its total")
                elif line[0] in "0123456789+-*":
                    count = int([*line.split(), "0"][1])
                    if is_call:
                        self.callers[callee][function] += count
                    else:
                        self.instructions[function] += count
                    is_call = False

    def by_layer(self) -> dict[str, float]:
        """Passes the instructions of each shared function up to its callers, in proportion, until they reach a layer."""
        totals = dict.fromkeys([*LAYERS, OTHER], 0.0)
        layers = {function: layer_of(function) for function in [*self.instructions, *self.callers]}
        pending: dict[str, float] = dict(self.instructions)
        # Shared functions may call each other in a circle, so the passes have a bound.
        for _ in range(50):
            passed: dict[str, float] = defaultdict(float)
            for function, count in pending.items():
                layer = layers.get(function)
                callers = self.callers.get(function, Counter())
                whole = 0 if layer else callers.total()
                if not whole:
                    totals[layer or OTHER] += count
                    continue
                for caller, within in callers.items():
                    passed[caller] += count * within / whole
            pending = passed
        totals[OTHER] += sum(pending.values())
        return totals
