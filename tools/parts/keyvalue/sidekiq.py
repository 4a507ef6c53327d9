"""Debian's Sidekiq, for `tools/programs`. It has the three nodes as its sentinels."""

import itertools
import os
from contextlib import closing, suppress

from parts.hosting.hosts import ROOT, Failure, require, run, wait_until
from parts.hosting.site import NODES, Site

from .client import Client
from .servers import KV_OFFSET

THREADS = 4
# The producer keeps a backlog, so a thread that is not within a job is fetching one.
JOBS = """
require "sidekiq"

sentinels = ENV["PORTS"].split.map { |port| {host: "127.0.0.1", port: port.to_i} }
Sidekiq.redis = {url: "redis://mymaster/0", sentinels: sentinels, role: :master}

def note(file, number) = File.write(file, "#{number}\\n", mode: "a")

class Job
  include Sidekiq::Worker

  def perform(number)
    note("waiting", number) if File.exist?("hold")
    sleep 0.05 while File.exist?("hold")
    note("ran", number)
  end
end

if ARGV == ["produce"]
  (0..).each_slice(50) do |numbers|
    sleep 0.02 while Sidekiq.redis { |redis| redis.llen("queue:default") } > 200
    Sidekiq::Client.push_bulk("class" => Job, "args" => numbers.zip)
    note("acknowledged", numbers.join(" "))
  rescue Redis::BaseError => error
    warn error.inspect
    note("failed", numbers.join(" "))
    sleep 0.2
  end
end
"""


class Sidekiq:
    """A producer, and a worker for each node. None of them is ever started again."""

    def __init__(self, site: Site) -> None:
        run(ROOT / "tools/install-dependencies", "ruby-sidekiq")
        self.site = site
        (site.home / "jobs.rb").write_text(JOBS)
        for kind in ("acknowledged", "failed", "ran", "waiting"):
            (site.home / kind).touch()
        self.start("producer", 1, "ruby", "jobs.rb", "produce")
        for node in NODES:
            self.start(f"worker{node}", node, "sidekiq", "--require", "./jobs.rb", "--concurrency", str(THREADS))

    def start(self, log: str, node: int, *command: str) -> None:
        """Starts a program whose first sentinel is this node."""
        ports = (self.site.port + KV_OFFSET + (node - 1 + step) % len(NODES) for step in range(len(NODES)))
        self.site.spawn(log, {"PATH": os.environ["PATH"], "PORTS": " ".join(map(str, ports))}, *command)

    def numbers(self, kind: str) -> list[str]:
        return (self.site.home / kind).read_text().split()

    def await_progress(self) -> None:
        """Waits until more jobs have run than the backlog holds."""
        goal = len(self.numbers("ran")) + 500
        wait_until("jobs run", lambda: len(self.numbers("ran")) >= goal)

    def hold(self) -> None:
        (self.site.home / "waiting").write_text("")
        (self.site.home / "hold").touch()
        wait_until("each thread is in a job", lambda: len(self.numbers("waiting")) >= THREADS * len(NODES))

    def release(self) -> None:
        (self.site.home / "hold").unlink(missing_ok=True)

    def lost(self) -> set[str]:
        """The jobs that are acknowledged by now, and do not run although later ones do."""
        acknowledged = set(self.numbers("acknowledged"))
        self.await_progress()
        with suppress(Failure):
            wait_until("all jobs have run", lambda: acknowledged <= set(self.numbers("ran")), 60)
        return acknowledged - set(self.numbers("ran"))


def exercise_sidekiq(site: Site) -> None:
    with closing(Client(site.port + KV_OFFSET)) as client:
        reply = client.ask("CONFIG", "SET", "apus-redelivered-lists", "queue:*")
    require(reply.text == b"OK", f"CONFIG SET has failed: {reply}")
    kill_nodes(site)


def kill_nodes(site: Site) -> None:
    sidekiq = Sidekiq(site)
    sidekiq.await_progress()
    require(not sidekiq.lost() and not sidekiq.numbers("failed"), "Sidekiq fails while all nodes run")
    for within_jobs, node in itertools.product((True, False, False), NODES):
        # This also shows that each thread has found a node.
        sidekiq.hold()
        if not within_jobs:
            sidekiq.release()
            sidekiq.await_progress()
        site.operate(node, "kill")
        sidekiq.release()
        sidekiq.await_progress()
        site.operate(node, "start")
    lost = sidekiq.lost()
    acknowledged, failed, ran = (sidekiq.numbers(kind) for kind in ("acknowledged", "failed", "ran"))
    print(f"{len(acknowledged)} jobs acknowledged, {len(lost)} lost, {len(ran) - len(set(ran))} run again; {len(failed)} failed")
    require(not lost, f"the jobs {sorted(map(int, lost))} are lost")
