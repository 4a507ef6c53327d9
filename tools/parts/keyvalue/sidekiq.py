"""Debian's Sidekiq, for `tools/programs`. It has the three nodes as its sentinels."""

import os

from parts.hosting.hosts import ROOT, require, run, wait_until
from parts.hosting.site import NODES, Site

from .servers import KV_OFFSET

THREADS = 4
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
  (0..).each do |number|
    sleep 0.05
    Job.perform_async(number)
    note("acknowledged", number)
  rescue Redis::BaseError => error
    warn error.inspect
    note("failed", number)
  end
end
"""


class Sidekiq:
    """A producer and a worker, neither of which is ever started again."""

    def __init__(self, site: Site) -> None:
        run(ROOT / "tools/install-dependencies", "ruby-sidekiq")
        self.site = site
        (site.home / "jobs.rb").write_text(JOBS)
        for kind in ("acknowledged", "failed", "ran", "waiting"):
            (site.home / kind).touch()
        environment = {"PATH": os.environ["PATH"], "PORTS": " ".join(str(site.port + KV_OFFSET + node - 1) for node in NODES)}
        site.spawn("producer", environment, "ruby", "jobs.rb", "produce")
        site.spawn("worker", environment, "sidekiq", "--require", "./jobs.rb", "--concurrency", str(THREADS))

    def numbers(self, kind: str) -> list[str]:
        return (self.site.home / kind).read_text().split()

    def lost(self) -> set[str]:
        """Waits until 20 new jobs have run. The queue keeps its order, so the jobs before them have left it."""
        earlier = set(self.numbers("acknowledged"))
        wait_until("new jobs have run", lambda: len(set(self.numbers("ran")) - earlier) >= 20 + len(self.numbers("failed")))
        return earlier - set(self.numbers("ran"))

    def kill(self, node: int, within_jobs: bool) -> None:
        hold = self.site.home / "hold"
        if within_jobs:
            (self.site.home / "waiting").write_text("")
            hold.touch()
            wait_until("each thread is in a job", lambda: len(self.numbers("waiting")) == THREADS)
            goal = len(self.numbers("acknowledged")) + 20
            wait_until("jobs wait in the queue", lambda: len(self.numbers("acknowledged")) >= goal)
        self.site.operate(node, "kill")
        hold.unlink(missing_ok=True)


def exercise_sidekiq(site: Site) -> None:
    sidekiq = Sidekiq(site)
    lost = sidekiq.lost()
    require(not lost and not sidekiq.numbers("failed"), "Sidekiq fails while all nodes run")
    for within_jobs in (True, False):
        for node in NODES:
            sidekiq.kill(node, within_jobs)
            new = sidekiq.lost() - lost
            # Sidekiq takes a job with BRPOP. Any server that dies between that pop and its reply takes the job along.
            require(len(new) <= (0 if within_jobs else THREADS), f"the jobs {sorted(new)} are lost")
            lost |= new
            site.operate(node, "start")
        acknowledged, failed, ran = (sidekiq.numbers(kind) for kind in ("acknowledged", "failed", "ran"))
        print(
            f"after kills while the threads {'run' if within_jobs else 'fetch'} jobs: {len(acknowledged)} acknowledged, "
            f"{len(lost)} lost, {len(ran) - len(set(ran))} run again; {len(failed)} failed"
        )
