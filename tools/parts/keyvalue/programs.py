"""Celery, RQ and Django's cache, for `tools/programs`. Each takes one address, so HAProxy spreads their connections."""

import os
import subprocess
from contextlib import closing
from pathlib import Path

from parts.hosting.hosts import ROOT, Failure, require, run, wait_until
from parts.hosting.site import NODES, Site, install

from .client import Client, Lost
from .servers import KV_OFFSET, daemon

PACKAGES = ("celery[redis]==5.7.0", "rq==3.1.0", "redis==8.2.1", "Django==5.2.20")
PROGRAMS = ("celery", "rq", "cache")
PROXY = """
defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  retries 3
  option redispatch 1
listen apus
  bind 127.0.0.1:{port}
"""
NOTES = """
import itertools, os, time

URL = os.environ["REDIS_URL"]

def note(file, number):
    with open(file, "a") as numbers:
        print(number, file=numbers)
    return 2 * number

def read(file):
    return set(map(int, open(file).read().split()))

def produce(program, action):
    for number in itertools.count():
        if os.path.exists("stop"):
            break
        try:
            action(number)
            note(f"{program}.acknowledged", number)
        except AssertionError:
            raise
        except Exception as error:
            print(number, repr(error), flush=True)
            note(f"{program}.failed", number)
        time.sleep(0.25)
"""
# Every tenth job fails once, and every seventh is due later.
CELERY = """
import sys
from celery import Celery
from notes import URL, note, produce

app = Celery("celery_jobs", broker=f"{URL}/0", backend=f"{URL}/0")
app.conf.update(task_acks_late=True, task_default_queue="jobs", result_backend_always_retry=True,
                broker_transport_options={"visibility_timeout": 20})

@app.task(name="job", bind=True)
def job(task, number):
    if number % 10 == 0 and not task.request.retries:
        raise task.retry(countdown=0)
    return note("celery.ran", number)

if sys.argv[1:] == ["produce"]:
    produce("celery", lambda number: job.apply_async([number], countdown=None if number % 7 else 3))
elif sys.argv[1:] == ["verify"]:
    assert job.delay(-21).get(timeout=60) == -42
elif sys.argv[1:] == ["pause"]:
    sys.exit(not app.control.cancel_consumer("jobs", reply=True, limit=1, timeout=5))
elif sys.argv[1:] == ["resume"]:
    sys.exit(not app.control.add_consumer("jobs", reply=True, limit=1, timeout=5))
"""
# RQ keeps the job of a worker that has lost its connection in a registry, and leaves it to the application to queue it again.
RQ = """
import sys, time
from redis import Redis
from rq import Queue, Retry
from notes import URL, note, produce, read

queue = Queue("jobs", connection=Redis.from_url(f"{URL}/1", socket_timeout=400))

if sys.argv[1] == "produce":
    produce("rq", lambda number: queue.enqueue(note, "rq.ran", number, job_id=f"job-{number}", retry=Retry(3)))
else:
    last = queue.enqueue(note, "rq.ran", -21)
    assert last.latest_result(timeout=300).return_value == -42
    time.sleep(2)
    held = {*queue.intermediate_queue.get_job_ids(), *queue.job_ids}
    held |= {*queue.started_job_registry.get_job_ids(), *queue.failed_job_registry.get_job_ids()}
    for number in read("rq.acknowledged") - read("rq.ran"):
        assert f"job-{number}" in held or number in read("rq.ran"), f"job {number} is in no queue and no registry"
        queue.enqueue_job(queue.fetch_job(f"job-{number}"))
"""
CACHE = """
import sys
from django.conf import settings
from django.core.cache import cache
from notes import URL, note, produce, read

settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": f"{URL}/2",
                                       "TIMEOUT": 3600}})

def entries(number):
    return {f"page:{number}": {"number": number, "text": "swift " * number}, f"title:{number}": str(number)}

def use(number):
    cache.set_many(entries(number))
    cache.incr("count")
    assert cache.get_many(entries(number)) == entries(number)
    assert not cache.add(f"title:{number}", "other") and cache.touch(f"title:{number}", None)
    note("cache.ran", number)

if sys.argv[1] == "produce":
    cache.set("count", 0)
    produce("cache", use)
else:
    acknowledged, failed = read("cache.acknowledged"), read("cache.failed")
    for number in acknowledged:
        assert cache.get_many(entries(number)) == entries(number), f"entry {number} is lost"
    assert len(acknowledged) <= cache.get("count") <= len(acknowledged | failed), f"the count is {cache.get('count')}"
    assert cache.delete("count") and cache.clear() and not cache.has_key("title:0")
"""


class Programs:
    """A producer for each program, a worker of Celery, and two of RQ. A worker that ends is started again."""

    def __init__(self, site: Site) -> None:
        self.site, self.programs, self.port = site, install("redis-programs", PACKAGES), site.port + 13
        run(ROOT / "tools/install-dependencies", "haproxy")
        nodes = "".join(f"  server node{node} 127.0.0.1:{site.port + KV_OFFSET + node - 1}\n" for node in NODES)
        (site.home / "haproxy.cfg").write_text(PROXY.format(port=self.port) + nodes)
        site.stack.enter_context(daemon(site.home / "proxy", self.port, "/usr/sbin/haproxy", "-f", "../haproxy.cfg"))
        for name, text in (("notes", NOTES), ("celery_jobs", CELERY), ("rq_jobs", RQ), ("cache_jobs", CACHE)):
            (site.home / f"{name}.py").write_text(text)
        for name in PROGRAMS:
            for kind in ("acknowledged", "failed", "ran"):
                (site.home / f"{name}.{kind}").touch()
        self.workers: dict[str, subprocess.Popen[bytes]] = {}
        self.starts_left = 30
        site.repeat(self.supervise)
        self.producers = {name: self.start(name, "python", f"{name}_jobs.py", "produce") for name in PROGRAMS}

    def start(self, log: str, program: str, *arguments: str | Path) -> subprocess.Popen[bytes]:
        environment = {"PATH": os.environ["PATH"], "REDIS_URL": f"redis://127.0.0.1:{self.port}"}
        return self.site.spawn(log, environment, self.programs / program, *arguments)

    def call(self, name: str, verb: str) -> None:
        self.site.await_success(f"{name}-{verb}", self.start(f"{name}-{verb}", "python", f"{name}_jobs.py", verb))

    def control_celery(self, verb: str) -> None:
        wait_until(f"Celery answers to {verb}", lambda: self.start("control", "python", "celery_jobs.py", verb).wait(90) == 0)

    def supervise(self) -> None:
        # A worker with no queue left would take from all of them when it connects again.
        celery = ("celery", "-A", "celery_jobs", "worker", "--concurrency=2", "--queues=jobs,spare")
        rq = ("rq", "worker", "--url", f"redis://127.0.0.1:{self.port}/1", "jobs")
        for name, command in (("celery-worker", celery), ("rq-worker1", rq), ("rq-worker2", rq)):
            if self.starts_left and (name not in self.workers or self.workers[name].poll() is not None):
                self.workers[name] = self.start(name, *command)
                self.starts_left -= 1

    def numbers(self, name: str, kind: str) -> list[str]:
        return (self.site.home / f"{name}.{kind}").read_text().split()

    def await_progress(self) -> None:
        goals = {(name, kind): len(self.numbers(name, kind)) + 15 for name in PROGRAMS for kind in ("acknowledged", "ran")}

        def have_advanced() -> bool:
            behind = [goal for goal, count in goals.items() if len(self.numbers(*goal)) < count]
            require(not behind, f"{behind} have not")
            return True

        wait_until("all programs have advanced", have_advanced)

    def backlog(self) -> int:
        try:
            with closing(Client(self.port)) as client:
                reply = client.ask("LLEN", "jobs")
        except Lost as error:
            raise Failure(str(error)) from error
        require(reply.kind == ":", f"LLEN answers {reply}")
        return int(reply.text)

    def verify(self) -> None:
        (self.site.home / "stop").touch()
        for name, producer in self.producers.items():
            self.site.await_success(name, producer)
            self.call(name, "verify")

        def have_run() -> bool:
            for name in PROGRAMS:
                lost = set(self.numbers(name, "acknowledged")) - set(self.numbers(name, "ran"))
                require(not lost, f"{name} has not run {sorted(lost)}")
            return True

        # Celery looks for jobs past their visibility time-out every 100 s.
        wait_until("all jobs have run", have_run, 180)
        for name in PROGRAMS:
            acknowledged, failed, ran = (self.numbers(name, kind) for kind in ("acknowledged", "failed", "ran"))
            print(
                f"{name}: {len(acknowledged)} acknowledged, none lost, {len(ran) - len(set(ran))} run again; {len(failed)} failed"
            )


def exercise_redis(site: Site) -> None:
    print("installing Celery, RQ and Django", flush=True)
    programs = Programs(site)
    programs.await_progress()
    require(
        not (failing := [name for name in PROGRAMS if programs.numbers(name, "failed")]), f"{failing} fail while all nodes run"
    )
    for node in NODES:
        # Celery takes a job with BRPOP and records it with a later command. It drops the job if its connection breaks between
        # the two, whatever the server does. So its jobs wait in the queue while the node dies.
        programs.control_celery("pause")
        wait_until("Celery's jobs wait", lambda: programs.backlog() >= 15)
        site.operate(node, "kill")
        programs.control_celery("resume")
        programs.await_progress()
        site.operate(node, "start")
        programs.await_progress()
    programs.verify()
