"""What TLS costs: the rate of reads by key, and the memory of idle connections."""

import re
import statistics
import subprocess

from .clients import PGBENCH, Clients
from .hosts import Host, require

READ_RATIO_MIN = 0.8
IDLE_CONNECTIONS = 5000
IDLE_KILOBYTES_MAX = 200
IDLER = f"""
import psycopg, sys
connections = []
for _ in range({IDLE_CONNECTIONS}):
    connections.append(psycopg.connect(autocommit=True))
    connections[-1].execute("SELECT abalance FROM pgbench_accounts WHERE aid = 1")
print(sum(connection.pgconn.ssl_in_use for connection in connections), flush=True)
sys.stdin.read()
"""


def read_ratio(clients: Clients, node: Host) -> float:
    """The node's host rules must let clients in without TLS, too. The runs take turns, so that both meet the same noise."""
    rates: dict[str, list[float]] = {"disable": [], "verify-full": []}
    for _ in range(5):
        for mode, found in rates.items():
            login = dict(clients.login, PGHOST=node.name, PGSSLMODE=mode)
            report = clients.host.run(f"{PGBENCH} -n -S -M prepared -c 16 -T 3", login)
            found.append(float(re.findall(r"tps = ([\d.]+)", report)[0]))
    plain, secure = (statistics.median(found) for found in rates.values())
    print(f"read by key: {secure:.0f}/s with TLS, {plain:.0f}/s without: {secure / plain:.2f} (goal {READ_RATIO_MIN} or more)")
    return secure / plain


def idle_kilobytes(clients: Clients, node: Host) -> float:
    def resident_bytes() -> int:
        return 1024 * int(node.run("grep VmRSS /proc/$(cat /run/apus.pid)/status").split()[1])

    before = resident_bytes()
    (clients.host.home / "idler.py").write_text(IDLER)
    script = f"ulimit -n {2 * IDLE_CONNECTIONS}; {clients.python} idler.py"
    command = clients.host.command(script, dict(clients.login, PGHOST=node.name))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as idler:
        opened = idler.stdout.readline().strip() if idler.stdout else ""
        require(opened == str(IDLE_CONNECTIONS), f"{IDLE_CONNECTIONS} TLS connections were not opened")
        each = (resident_bytes() - before) / IDLE_CONNECTIONS / 1000
    print(f"{IDLE_CONNECTIONS} idle TLS connections: {each:.0f} KB each (goal under {IDLE_KILOBYTES_MAX})")
    return each
