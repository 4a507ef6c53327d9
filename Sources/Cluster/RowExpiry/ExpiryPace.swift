import Node
import Runtime
import Scheduling
import Schema
import SessionState
import Sessions
import Transactions
import Upkeep

/// The size of a pass's batches, and the rests between them.
struct ExpiryPace {
  static let applicationName = "apus expiry"

  private(set) var batchRows = 4
  private let upkeep: Upkeep
  /// About what a batch spends on round trips.
  private var fastestSeconds = Double.infinity
  private var workStart: Double?
  private var lastLook = -Double.infinity
  /// The share of the last looks at the cluster that have found a client at work.
  private var load = 0.5
  private var passCount = 1

  /// Beside clients that are always at work, all passes together rest so many times as long as they work.
  private static let restFactor = 12.0
  private static let batchRowsMax = 500

  init(_ upkeep: Upkeep) { self.upkeep = upkeep }

  var seconds: Double { Double(upkeep.node.runtime.clock.monotonicNanoseconds()) / 1e9 }

  /// Time counts what a number of rows does not: their indexes, triggers and cascades.
  mutating func note(batchSeconds: Double) {
    fastestSeconds = min(fastestSeconds, batchSeconds)
    let isShort = batchSeconds < 0.1 + 3 * fastestSeconds
    batchRows = isShort ? min(batchRows * 2, Self.batchRowsMax) : max(batchRows / 2, 1)
  }

  mutating func rest() async {
    if let workStart {
      // A few rows go without a rest.
      guard seconds - workStart > 0.05 else { return }
      let worked = min(seconds - workStart, 2)
      if seconds - lastLook > 0.5 { await look() }
      let factor = (0.25 + Self.restFactor * load) * Double(passCount)
      _ = await upkeep.node.runtime.sleep(nanoseconds: UInt64(worked * factor * 1e9))
    }
    await upkeep.node.scheduler.awaitBackgroundTurn()
    workStart = seconds
  }

  private mutating func look() async {
    let recent = upkeep.node.runtime.clock.wallMicroseconds() - 5_000
    let sessions = await upkeep.node.gateway.otherSessions() + upkeep.sessions.registry.statuses
    let clients = sessions.filter { !$0.isUpkeep || $0.applicationName != Self.applicationName }
    let isBusy = clients.contains {
      $0.state == "active" && !$0.query.hasPrefix("START_REPLICATION") || $0.stateChange > recent
    }
    load = (load + (isBusy ? 1 : 0)) / 2
    passCount = min(max(1, sessions.count - clients.count), 16)
    lastLook = seconds
  }
}
