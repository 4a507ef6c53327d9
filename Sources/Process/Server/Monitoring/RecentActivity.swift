import Coding
import Histograms
import Node
import Runtime
import Schema
import SessionRegistry
import SessionState
import Synchronization
import Tablet
import Transactions
import Transport
import WriteAheadLog

/// Samples a node's counters every ten seconds, and keeps their history.
final class RecentActivity: Sendable {
  static let stepSeconds = ActivityHistory.stepLengths[0]
  private static let stepMicroseconds = stepSeconds * 1_000_000

  private let node: NodeCore
  private let statistics: StatementStatistics
  /// `totals` has the counters as the last sample found them.
  private let state: Mutex<(totals: ActivityStep, history: ActivityHistory)>

  init(of node: NodeCore, _ statistics: StatementStatistics) {
    self.node = node
    self.statistics = statistics
    state = Mutex((Self.totals(of: node, statistics), ActivityHistory()))
    node.transport.handle(NodeService.recentActivity.rawValue, on: node.runtime.loops[0]) { _, _, _ in
      self.lastHour.map { CodedPair($0.number, $0.counts) }.encoded()
    }
    scheduleSample()
  }

  /// Up to this moment, oldest first.
  func steps(of seconds: UInt64) -> [ActivityStep] {
    sample()
    return state.withLock { $0.history.steps(of: seconds) }
  }

  /// The last hour of all live nodes, added up, by the numbers of its steps.
  func ofCluster() async -> [UInt64: ActivityCounts] {
    let others = await node.gateway.askOthers(.recentActivity) { bytes in
      try [CodedPair<UInt64, ActivityCounts>](decodingStartOf: bytes, minimumSize: 77).map { ($0.first, $0.second) }
    }
    return Dictionary(lastHour.map { ($0.number, $0.counts) } + others.joined(), uniquingKeysWith: +)
  }

  private var lastHour: [(number: UInt64, counts: ActivityCounts)] {
    steps(of: Self.stepSeconds).map { ($0.time / Self.stepSeconds, $0.counts) }
  }

  /// Samples shortly before each step ends, so that a timer that is a little late still counts for its step.
  private func scheduleSample() {
    let phase = (node.runtime.clock.wallMicroseconds() + 100_000) % Self.stepMicroseconds
    node.runtime.loops[0].schedule(after: (Self.stepMicroseconds - phase + 10_000) * 1000) { [weak self] in
      self?.sample()
      self?.scheduleSample()
    }
  }

  /// Adds what happened since the last sample to the current steps.
  private func sample() {
    state.withLock { state in
      let (now, before) = (Self.totals(of: node, statistics), state.totals)
      var change = now
      (change.counts, change.syncs) = (now.counts - before.counts, now.syncs - before.syncs)
      change.nanoseconds &-= before.nanoseconds
      change.processorNanoseconds &-= before.processorNanoseconds
      state.totals = now
      state.history.add(change)
    }
  }

  private static func totals(of node: NodeCore, _ statistics: StatementStatistics) -> ActivityStep {
    let (metrics, log, process, clock) = (statistics.metrics, node.log.metrics, ProcessFacts.read(), node.runtime.clock)
    var now = ActivityStep()
    now.node = node.configuration.node
    (now.time, now.nanoseconds) = (clock.wallMicroseconds() / 1_000_000, clock.monotonicNanoseconds())
    (now.counts.statements, now.counts.commits) = (metrics.durations.reduce(Histogram(), +), metrics.commits)
    now.counts.lockWaits = node.rowLockWaits + node.tableLockWaits
    now.counts.errors = metrics.errors.values.reduce(0, &+)
    // The log's first bucket ends at 64 µs, as a histogram's third does.
    now.syncs = Histogram(counts: [0, 0] + log.histogram.map { UInt64($0) }, sumNanoseconds: log.syncNanoseconds)
    (now.processorNanoseconds, now.residentBytes) = (UInt64(process.cpuSeconds * 1e9), UInt64(process.residentBytes))
    now.waitingCount = UInt64(node.gateway.ownTransactions().count { $0.wait != nil })
    let free = try? node.runtime.files.freeByteCount(node.configuration.dataDirectory)
    now.diskFreeBytes = free == .max ? nil : free
    return now
  }
}

extension NodeCore {
  /// Of the tablets that this node leads or has led.
  var rowLockWaits: Histogram { tablets.hosts.map(\.counters.lockWaits).reduce(Histogram(), +) }
  /// Of this node's sessions.
  var tableLockWaits: Histogram { gateway.tableWaits.withLock { $0 } }
}
