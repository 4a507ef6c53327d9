"""Watches running nodes with Linux's perf: their system calls, their allocations, and what their CPU time goes to."""

import os
import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from parts.hosting.hosts import require, run

# Runs clients for a while within a context, and returns the number of their transactions.
Load = Callable[[AbstractContextManager[None]], float]

SYSTEM_CALL = "raw_syscalls:sys_enter"
ALLOCATORS = ("tc_malloc", "tc_new", "tc_newarray", "tc_calloc", "tc_realloc", "tc_posix_memalign")
# A prime, so that the samples do not fall on the same allocation of each transaction.
ALLOCATIONS_PER_SAMPLE = 53
# A sample is of the first kind whose pattern matches its "symbol (file)". Swift's symbols are mangled: those of outlined
# copies end in WO and a letter, and those of value witnesses in w and two letters.
KINDS = {
    "kernel": r"\(\[kernel",
    "refcount": r"^\S*(swift_\w*([rR]etain|[rR]elease|isUniquely|weak)|RefCounts)",
    "copy": r"^\$s\S*(WO[a-z]|w(cp|ca|xx|tk|ta|CP))(Tm)? |^\S*(mem(cpy|move)|swift_array|swift_cvw)",
    "malloc": r"tcmalloc|^\S*swift_(slow|alloc|dealloc)",
    "runtime": r"^(_*swift_|_Z\S*swift)",
    "RocksDB": r"^\S*rocksdb",
    "other": r"",
}


def is_available() -> bool:
    """Probes and the kernel's events need root."""
    if os.geteuid() != 0 or not shutil.which("perf"):
        return False
    return subprocess.run(["perf", "stat", "-e", SYSTEM_CALL, "true"], capture_output=True).returncode == 0


class Profiler:
    def __init__(self, pids: list[int], directory: Path) -> None:
        self.pids = pids
        self.file = directory / "perf.out"

    def system_calls(self, load: Load) -> float:
        """For each transaction."""
        return self._count(SYSTEM_CALL, load)

    def allocations(self, load: Load) -> float:
        """For each transaction. The probes slow the nodes down, so measure nothing else meanwhile."""
        with self._allocation_events() as events:
            return self._count(events, load)

    def cpu_shares(self, load: Load) -> dict[str, float]:
        load(self._watching("record", "-BN", "-e", "cpu-clock", "-F", "2999"))
        places = Counter(text.split(maxsplit=1)[1] for text in self._samples("ip,sym,dso").splitlines())
        shares = dict.fromkeys(KINDS, 0.0)
        for place, count in places.items():
            shares[next(kind for kind, pattern in KINDS.items() if re.search(pattern, place))] += count / places.total()
        return shares

    def allocation_stacks(self, load: Load) -> str:
        """Folded as for a flame graph: a line has a call stack and its allocations for each transaction."""
        with self._allocation_events() as events:
            transactions = load(self._watching("record", "-BNg", "--no-period", "-e", events, "-c", str(ALLOCATIONS_PER_SAMPLE)))
        samples = self._samples("ip,sym").split("\n\n")
        stacks = Counter(";".join(frame.split()[-1] for frame in reversed(sample.strip().splitlines())) for sample in samples)
        return "".join(f"{stack} {count * ALLOCATIONS_PER_SAMPLE / transactions:.3f}\n" for stack, count in stacks.most_common())

    def _count(self, events: str, load: Load) -> float:
        transactions = load(self._watching("stat", "-x,", "-e", events))
        return sum(map(int, re.findall(r"^(\d+),", self.file.read_text(), re.MULTILINE))) / transactions

    def _samples(self, fields: str) -> str:
        return run("perf", "script", "-i", self.file, "--no-demangle", "--no-inline", "-F", fields)

    @contextmanager
    def _watching(self, *options: str) -> Iterator[None]:
        # perf watches while its command runs. That says when it has begun, and ends with its input.
        command = ["perf", *options, "-o", str(self.file), "-p", ",".join(map(str, self.pids)), "--", "sh", "-c", "echo; cat"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as perf:
            has_begun = perf.stdout and perf.stdout.readline()
            yield
            _, errors = perf.communicate()
        require(has_begun and perf.returncode == 0, f"perf has failed: {errors}")

    @contextmanager
    def _allocation_events(self) -> Iterator[str]:
        library = re.findall(r"/\S*libtcmalloc\S*", Path(f"/proc/{self.pids[0]}/maps").read_text())[0]
        symbols = map(str.split, run("nm", "-D", "--defined-only", library).splitlines())
        # Some of the names are one function.
        names = {address: name for address, _, name in symbols if name in ALLOCATORS}.values()
        group = f"apus_{os.getpid()}"
        run("perf", "probe", "-x", library, *(f"--add={group}:{name}={name}" for name in names))
        try:
            yield f"{group}:*"
        finally:
            run("perf", "probe", f"--del={group}:*")
