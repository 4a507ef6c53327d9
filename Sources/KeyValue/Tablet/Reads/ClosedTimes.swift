import Keys
import Raft

/// Up to which time a follower may serve reads, as its leader said: nothing behind an index of the log is at or before that
/// time, whoever leads (see "A read of the past" on the module's page).
struct ClosedTimes {
  /// Applied here.
  private var reached = Served(time: .zero, applied: .zero)
  /// Newer, and not applied here yet.
  private var coming: Served?
  /// The leader is being asked.
  var isAsking = false

  var newest: Served { coming ?? reached }

  /// One that waits to be applied is not given up for a newer one: that might never be applied in time.
  mutating func heard(_ closed: Served, applied: LogIndex) {
    advance(to: applied)
    if coming == nil, closed.time > reached.time { coming = closed }
  }

  /// What a read at `time` relies on; nil where a write may still appear at or before it.
  mutating func closed(at time: HybridTime, applied: LogIndex) -> Served? {
    advance(to: applied)
    return time <= reached.time ? Served(time: time, applied: reached.applied) : nil
  }

  private mutating func advance(to applied: LogIndex) {
    guard let coming, coming.applied <= applied else { return }
    reached = coming
    self.coming = nil
  }

  /// Whether the leader is to be asked, so that the next reads that are as far in the past as this one find it closed. It
  /// takes one small request for half of that time, and none where nobody reads.
  func isDue(for time: HybridTime, now: HybridTime) -> Bool {
    guard !isAsking else { return false }
    let known = newest.time.microseconds
    return known < time.microseconds + (now.microseconds - min(time, now).microseconds) / 2
  }
}
