"""One producer and four workers of BullMQ, each a process. It prints the jobs that were done in a second.

Arguments: the number of jobs, and the ports. The producer uses the first port, and the workers all.
"""

import asyncio
import multiprocessing
import secrets
import sys
import time
from importlib import import_module
from typing import Any

PACKAGES = ("bullmq==3.4.4", "redis==8.2.1")
WORKERS = 4


def options(port: int) -> dict[str, str]:
    return {"connection": f"redis://127.0.0.1:{port}"}


def work(name: str, port: int, ready: Any) -> None:
    async def process(job: Any, _token: str) -> Any:
        return job.data["number"]

    async def serve() -> None:
        import_module("bullmq").Worker(name, process, options(port))
        await asyncio.to_thread(ready.wait)
        await asyncio.Future()

    asyncio.run(serve())


async def produce(name: str, port: int, count: int) -> float:
    queue = import_module("bullmq").Queue(name, options(port))
    began = time.monotonic()
    for number in range(count):
        await queue.add("job", {"number": number})
    async with asyncio.timeout(120):
        while await queue.getCompletedCount() < count:
            await asyncio.sleep(0.01)
    rate = count / (time.monotonic() - began)
    await queue.close()
    return rate


def main() -> None:
    count, *ports = map(int, sys.argv[1:])
    # With a hash tag, as BullMQ's manual says for a cluster.
    name = f"{{{secrets.token_hex(4)}}}"
    ready = multiprocessing.Barrier(WORKERS + 1, timeout=60)
    for number in range(WORKERS):
        multiprocessing.Process(target=work, args=(name, ports[number % len(ports)], ready), daemon=True).start()
    ready.wait()
    print(asyncio.run(produce(name, ports[0], count)))


if __name__ == "__main__":
    main()
