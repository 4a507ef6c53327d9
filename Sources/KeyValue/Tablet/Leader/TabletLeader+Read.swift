import Keys
import Raft
import Schema
import Values

extension TabletLeader {
  func beginRead(
    at time: HybridTime?, of selection: KeySelection, for transaction: TransactionID?,
    token: RequestToken
  ) {
    if let time {
      do {
        try environment.clock.observe(time)
      } catch {
        let message = "the read time is ahead of this node's clock by more than the allowed skew"
        return turns.answer(
          token, .readTime(.failed(SQLError(.objectNotInPrerequisiteState, message).with(.clockSkew))))
      }
    }
    let wish = ReadWaiter(
      time: time, selection: selection, transaction: transaction, deadline: now + 1_000_000_000, token: token)
    if tablet.obstacle(Void.self) == nil, let safe = servedTime(of: wish) {
      return turns.answer(token, .readTime(.done(safe)))
    }
    probe("read waits until its time is safe")
    askForHorizon(above: time)
    // Fails soon rather than hang where the lease is lost: the gateway asks again.
    readWaiters.append(wish)
    turns.spans.beginReadWait(of: token)
    proposePostponed()
  }

  /// Has the followers confirm a new horizon; at once if a read at `time` needs it, and no other read has asked.
  func askForHorizon(above time: HybridTime?) {
    tablet.refreshHorizon(isAwaited: true)
    if readWaiters.isEmpty, wantsHorizon(for: time) { tablet.raft.beginRound(effects: &tablet.effects) }
    turns.mark(tablet)
  }

  /// The time that a read may be served at now; nil where it would have to wait, or this replica cannot serve.
  func readTimeAtOnce(
    _ wanted: HybridTime?, of selection: KeySelection, for transaction: TransactionID?
  ) -> HybridTime? {
    guard tablet.refusal(HybridTime.self) == nil else { return nil }
    if let wanted, (try? environment.clock.observe(wanted)) == nil { return nil }
    return servedTime(wanted, of: selection, for: transaction)
  }

  private func servedTime(of read: ReadWaiter) -> HybridTime? {
    servedTime(read.time, of: read.selection, for: read.transaction)
  }

  /// The time that a read may be served at now; nil where it has to wait: until the time is safe, and until it is decided
  /// whether transactions that are prepared have committed before it. The clients of these may have their answers already.
  private func servedTime(
    _ wanted: HybridTime?, of selection: KeySelection, for transaction: TransactionID?
  ) -> HybridTime? {
    guard let safe = safeReadTime(wanted: wanted),
      tablet.blocker(
        of: selection, at: safe, exceptThrough: safe, exceptAfter: wanted == nil ? .max : safe, except: transaction)
        == nil
    else { return nil }
    return safe
  }

  /// The time that a read may be served at now: the wanted one, or without one the greatest that is safe.
  ///
  /// Safe means that no write can appear at or below it any more: every write that is not applied is later, every
  /// future write will be (the clock is past it), and no other leader writes below the confirmed horizon.
  func safeReadTime(wanted: HybridTime?) -> HybridTime? {
    tablet.ticksUnused = 0
    let time = unwrittenTime(wanted: wanted)
    if let time { tablet.servedLast = max(tablet.servedLast, Served(time: time, applied: tablet.raft.appliedIndex)) }
    return time
  }

  func unwrittenTime(wanted: HybridTime?) -> HybridTime? {
    let granted = grantedHorizon
    // With holders of read leases, the operations of the queue have yet to get their times.
    let pending = inFlight.first?.firstTime ?? (leaseHolders == nil ? queue.first?.time : nil)
    if let wanted {
      guard wanted <= granted, pending.map({ wanted < $0 }) ?? true else { return nil }
      environment.clock.raise(to: wanted)
      return wanted
    }
    if wantsHorizon(for: nil) { return nil }
    let bound = min(granted, pending?.previous ?? environment.clock.now())
    // Whatever was answered before this read began is applied, so it must be at or below the read's time.
    return bound >= tablet.appliedTime ? bound : nil
  }

  private var grantedHorizon: HybridTime { HybridTime(rawValue: tablet.raft.standing(now: 0)?.grantedHorizon ?? 0) }

  /// Whether a read has to wait for a horizon: one above its time, or, where it wishes for none, one that is not left
  /// behind from before this replica was idle. That one would do for the row, but not for what else is read at its time.
  private func wantsHorizon(for wanted: HybridTime?) -> Bool {
    let granted = grantedHorizon
    if let wanted { return granted < wanted }
    return granted.adding(microseconds: environment.settings.horizonMicroseconds) < environment.clock.latest()
  }

  /// Serves the reads that have become safe.
  func serveWaitingReads() {
    guard !readWaiters.isEmpty, tablet.refusal(HybridTime.self) == nil else { return }
    var left: [ReadWaiter] = []
    let waiting = readWaiters
    readWaiters = []
    for read in waiting {
      if let safe = servedTime(of: read) {
        turns.answer(read.token, .readTime(.done(safe)))
      } else {
        left.append(read)
      }
    }
    readWaiters = left + readWaiters
  }
}

/// A read was let through: what is behind `applied` in the log is later than `time`, whoever leads (I-SAFE).
package struct Served: Hashable, Comparable, Sendable {
  package var time: HybridTime
  package var applied: LogIndex
  package static func < (a: Self, b: Self) -> Bool { a.time < b.time }
}
