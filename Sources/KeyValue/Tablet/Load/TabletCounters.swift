import Histograms
import Synchronization

/// What the tablets of one loop have done since the start, for metrics.
package final class TabletCounters: Sendable {
  package struct Values: Sendable {
    /// Entries that leaders here proposed.
    package var entries: UInt64 = 0
    /// Writes and steps of transactions in them: each is one consensus round of its client.
    package var records: UInt64 = 0
    /// Frames of Raft messages to other nodes, and the messages in them.
    package var frames: UInt64 = 0
    package var messages: UInt64 = 0
    /// Waits for row locks that have ended, with the lock or without.
    package var lockWaits = Histogram()
    /// Stores that turned out damaged while they were in use.
    package var damagedStores = 0
    /// Replicas that got their data back from their peers.
    package var rebuiltReplicas = 0
    package var scrubbedBytes = 0
    /// Campaigns that replicas began because they did not hear their leader.
    package var electionTimeouts = 0
  }
  private let counted = Mutex(Values())

  package init() {}

  package var values: Values { counted.withLock { $0 } }

  func proposed(records: Int) {
    counted.withLock {
      $0.entries += 1
      $0.records += UInt64(records)
    }
  }

  func waitedForLock(nanoseconds: UInt64) { counted.withLock { $0.lockWaits.add(nanoseconds: nanoseconds) } }

  func electionTimedOut() { counted.withLock { $0.electionTimeouts += 1 } }
  func foundDamage() { counted.withLock { $0.damagedStores += 1 } }
  func rebuilt() { counted.withLock { $0.rebuiltReplicas += 1 } }
  func scrubbed(bytes: Int) { counted.withLock { $0.scrubbedBytes += bytes } }

  func sent(messages: Int) {
    counted.withLock {
      $0.frames += 1
      $0.messages += UInt64(messages)
    }
  }
}
