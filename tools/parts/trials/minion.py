"""Minion, the job queue of Mojolicious, migrates its schema and runs jobs with retries, locks and parents."""

from parts.hosting.hosts import ROOT, run
from parts.hosting.site import Site

from .common import database, finish, require_equal

# The third job fails once, and the last one waits for the others.
WORKER = """
use Mojo::Base -strict, -signatures;
use Minion;

my $minion = Minion->new(Pg => $ARGV[0])->backoff(sub { 0 });
$minion->add_task(note => sub ($job, $number) {
  die 'the first attempt fails' if $number == 3 && !$job->retries;
  my $guard = $minion->guard('nest', 60);
  $job->note(ran => $number);
});
my @parents = map { $minion->enqueue(note => [$_], {attempts => 2, priority => $_}) } 1 .. 5;
$minion->enqueue(note => [6], {parents => \\@parents});
$minion->perform_jobs for 1 .. 2;
$minion->repair->history;
print $minion->jobs({notes => ['ran'], states => ['finished']})->total;
"""


def exercise(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "libminion-perl", "libmojo-pg-perl")
    address = database(site, "minion")
    for turn, count in (("first", "6"), ("again", "12")):
        require_equal(finish(site, turn, "perl", "-e", WORKER, address), count, "the finished jobs")
