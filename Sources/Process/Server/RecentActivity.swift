import Coding
import Histograms
import Node
import Runtime
import SessionState
import Synchronization
import Tablet
import Transactions
import Transport

/// What sessions did in a span of time.
package struct ActivityCounts: Hashable, Sendable {
  package var statements = Histogram()
  package var commits = Histogram()
  package var lockWaits = Histogram()
  package var errors: UInt64 = 0

  package init() {}

  static func + (one: Self, other: Self) -> Self {
    var sum = one
    (sum.statements, sum.commits) = (one.statements + other.statements, one.commits + other.commits)
    (sum.lockWaits, sum.errors) = (one.lockWaits + other.lockWaits, one.errors &+ other.errors)
    return sum
  }

  static func - (later: Self, earlier: Self) -> Self {
    var rest = later
    (rest.statements, rest.commits) = (later.statements - earlier.statements, later.commits - earlier.commits)
    (rest.lockWaits, rest.errors) = (later.lockWaits - earlier.lockWaits, later.errors &- earlier.errors)
    return rest
  }

  package func write(to writer: inout ByteWriter) {
    for histogram in [statements, commits, lockWaits] { histogram.write(to: &writer) }
    writer.writeVarint(errors)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (statements, commits) = (try Histogram(from: &reader), try Histogram(from: &reader))
    (lockWaits, errors) = (try Histogram(from: &reader), try reader.readVarint())
  }
}

/// The last hour of a node in steps of ten seconds, for the charts of the web page. The steps are numbered by the wall
/// clock, so that those of all nodes can be added.
final class RecentActivity: Sendable {
  static let stepSeconds: UInt64 = 10
  static let stepCount: UInt64 = 360
  private static let stepMicroseconds = stepSeconds * 1_000_000

  private let node: NodeCore
  private let statistics: StatementStatistics
  private let state = Mutex<(sampled: ActivityCounts, steps: [UInt64: ActivityCounts])>((ActivityCounts(), [:]))

  init(of node: NodeCore, _ statistics: StatementStatistics) {
    self.node = node
    self.statistics = statistics
    node.transport.handle(NodeService.recentActivity.rawValue, on: node.runtime.loops[0]) { _, _, _ in
      var writer = ByteWriter()
      writer.writeArray(Array(self.sample())) { writer, step in
        writer.writeVarint(step.key)
        step.value.write(to: &writer)
      }
      return writer.bytes
    }
    scheduleSample()
  }

  /// The steps of all live nodes, added up.
  func ofCluster() async -> [UInt64: ActivityCounts] {
    let others = await node.gateway.askOthers(.recentActivity) { reader throws(CodingError) in
      try reader.readArray(minimumSize: 77) { reader throws(CodingError) in
        (try reader.readVarint(), try ActivityCounts(from: &reader))
      }
    }
    return sample().merging(others.joined(), uniquingKeysWith: +)
  }

  /// Samples shortly before each step ends, so that a timer that is a little late still counts for its step.
  private func scheduleSample() {
    let phase = (node.runtime.clock.wallMicroseconds() + 100_000) % Self.stepMicroseconds
    node.runtime.loops[0].schedule(after: (Self.stepMicroseconds - phase + 10_000) * 1000) { [weak self] in
      self?.sample()
      self?.scheduleSample()
    }
  }

  /// Adds what happened since the last sample to the current step.
  @discardableResult
  private func sample() -> [UInt64: ActivityCounts] {
    let step = node.runtime.clock.wallMicroseconds() / Self.stepMicroseconds
    return state.withLock { state in
      let metrics = statistics.metrics
      var now = ActivityCounts()
      (now.statements, now.commits) = (metrics.durations.reduce(Histogram(), +), metrics.commits)
      (now.lockWaits, now.errors) = (node.rowLockWaits + node.tableLockWaits, metrics.errors.values.reduce(0, &+))
      state.steps[step] = (state.steps[step] ?? ActivityCounts()) + (now - state.sampled)
      state.sampled = now
      state.steps = state.steps.filter { $0.key <= step && step - $0.key < Self.stepCount }
      return state.steps
    }
  }
}

extension NodeCore {
  /// Of the tablets that this node leads or has led.
  var rowLockWaits: Histogram { tablets.hosts.map(\.counters.lockWaits).reduce(Histogram(), +) }
  /// Of this node's sessions.
  var tableLockWaits: Histogram { gateway.tableWaits.withLock { $0 } }
}
