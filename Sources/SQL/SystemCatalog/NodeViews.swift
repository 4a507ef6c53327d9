import Expressions
import Histograms
import Keys
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

/// What the live nodes have measured of themselves: now, over time, and in their logs.
enum NodeViews {
  static let all = [metrics, links, history, events]

  /// The processor's share and the syncs are those of the last minute.
  private static let metrics = VirtualTable(
    schema: "sys", name: "node_metrics", oid: 15_040,
    columns: [
      ("node", .int8), ("release", .text), ("start", .timestampTZ), ("connections", .int8), ("cores", .int8),
      ("cpu_cores_used", .float8), ("memory_bytes", .int8), ("memory_total_bytes", .int8), ("store_bytes", .int8),
      ("disk_free_bytes", .int8), ("disk_total_bytes", .int8), ("sync_mean_seconds", .float8),
      ("sync_p99_seconds", .float8), ("sync_stall_seconds", .float8), ("clock_offset_seconds", .float8),
    ]
  ) { input in
    await input.reports().map { report -> Row in
      let minute = report.lastMinute
      return [
        .figure(report.node), .text(report.release), ActivityView.time(report.start), .figure(report.connectionCount),
        .figure(report.coreCount), .figure(rate(of: [minute]) { Double($0.processorNanoseconds) / 1e9 }),
        .figure(report.residentBytes), .figure(report.memoryBytes), .figure(report.storeBytes),
        .figure(report.diskFreeBytes), .figure(report.diskBytes), .figure(minute.syncs.meanSeconds),
        .figure(minute.syncs.quantileSeconds(0.99)), .figure(Double(report.stallNanoseconds) / 1e9),
        .figure(clockOffset(of: report)),
      ]
    }
  }

  /// The node's clock minus the median of all clocks that it hears. So one wrong clock shows at its own node only.
  private static func clockOffset(of report: NodeReport) -> Double? {
    let others = report.links.compactMap(\.clockOffsetMicroseconds)
    if others.isEmpty { return nil }
    let all = (others + [0]).map { Double($0) }.sorted()
    return 0 - (all[all.count / 2] + all[(all.count - 1) / 2]) / 2e6
  }

  private static let links = VirtualTable(
    schema: "sys", name: "node_links", oid: 15_041,
    columns: [
      ("node", .int8), ("peer", .int8), ("is_connected", .boolean), ("round_trip_seconds", .float8),
      ("peer_clock_offset_seconds", .float8),
    ]
  ) { input in
    await input.reports().flatMap { report in
      report.links.map { link -> Row in
        [
          .figure(report.node), .figure(link.peer), .bool(link.isConnected),
          .figure(link.roundTripNanoseconds.map { Double($0) / 1e9 }),
          .figure(link.clockOffsetMicroseconds.map { Double($0) / 1e6 }),
        ]
      }
    }
  }

  /// For each step a row of each node, and one without a node for all together.
  private static let history = VirtualTable(
    schema: "sys", name: "activity_history", oid: 15_042,
    columns: [
      ("step_seconds", .int8), ("start", .timestampTZ), ("node", .int8), ("statements_per_second", .float8),
      ("errors_per_second", .float8), ("commits_per_second", .float8), ("waiting_for_locks", .float8),
      ("statement_median_seconds", .float8), ("statement_p99_seconds", .float8), ("commit_median_seconds", .float8),
      ("commit_p99_seconds", .float8), ("sync_mean_seconds", .float8), ("cpu_cores_used", .float8),
      ("memory_bytes", .int8), ("disk_free_bytes", .int8),
    ]
  ) { input in
    guard let monitor = input.registry.monitor else { return [] }
    let wanted = input.filter?.conjuncts.compactMap(\.listedValues).first { $0.column == 0 }?.values.map(\.integer)
    var rows: [Row] = []
    for length in monitor.stepLengths where wanted?.contains(where: { $0 == nil || $0 == Int64(length) }) ?? true {
      // A rate over a moment says little.
      let steps = await monitor.history(stepSeconds: length).filter { $0.nanoseconds >= 1_000_000_000 }
      for (time, parts) in Dictionary(grouping: steps, by: \.time).sorted(by: { $0.key < $1.key }) {
        let start: Row = [.figure(length), ActivityView.time(time &* 1_000_000)]
        rows.append(start + [.null] + figures(of: parts))
        rows += parts.sorted { $0.node < $1.node }.map { start + [.figure($0.node)] + figures(of: [$0]) }
      }
    }
    return rows
  }

  private static func figures(of steps: [ActivityStep]) -> Row {
    let counts = steps.dropFirst().reduce(steps[0].counts) { $0 + $1.counts }
    let numbers: [Double?] = [
      rate(of: steps) { Double($0.counts.statements.count) }, rate(of: steps) { Double($0.counts.errors) },
      rate(of: steps) { Double($0.counts.commits.count) },
      steps.reduce(0) { $0 + Double($1.waitingCount) }, counts.statements.quantileSeconds(0.5),
      counts.statements.quantileSeconds(0.99), counts.commits.quantileSeconds(0.5),
      counts.commits.quantileSeconds(0.99),
      steps.dropFirst().reduce(steps[0].syncs) { $0 + $1.syncs }.meanSeconds,
      rate(of: steps) { Double($0.processorNanoseconds) / 1e9 },
    ]
    let resident: UInt64 = steps.reduce(0) { $0 &+ $1.residentBytes }
    // The first disk that is full counts.
    return numbers.map { Datum.figure($0) } + [.figure(resident), .figure(steps.compactMap(\.diskFreeBytes).min())]
  }

  /// The sum of what the nodes have counted in a second.
  private static func rate(of steps: [ActivityStep], _ count: (ActivityStep) -> Double) -> Double {
    steps.reduce(0) { $0 + count($1) * 1e9 / Double(max(1, $1.nanoseconds)) }
  }

  /// Other fields, as the reason of an error, may quote rows or name the places of backups.
  private static let harmlessFields: Set = [
    "address", "index", "new", "node", "slot", "tablet", "tablets", "term", "to",
  ]

  private static let events = VirtualTable(
    schema: "sys", name: "events", oid: 15_043,
    columns: [("time", .timestampTZ), ("node", .int8), ("level", .text), ("message", .text), ("details", .text)]
  ) { input in
    let isSuperuser = input.rights.isSuperuser
    return (await input.registry.monitor?.events() ?? []).sorted { $0.time < $1.time }.map { event -> Row in
      let details = event.fields.sorted { $0.key < $1.key }.filter { isSuperuser || harmlessFields.contains($0.key) }
      return [
        ActivityView.time(event.time), .figure(event.node), .text(event.level), .text(event.message),
        .text(details.map { "\($0.key)=\($0.value)" }.joined(separator: " ")),
      ]
    }
  }
}

extension VirtualTables.Input {
  /// By node.
  func reports() async -> [NodeReport] { (await registry.monitor?.reports() ?? []).sorted { $0.node < $1.node } }
}
