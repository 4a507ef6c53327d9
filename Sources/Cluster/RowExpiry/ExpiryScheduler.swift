import Keys
import Node
import Runtime
import Schema
import SessionRegistry
import SessionState
import Upkeep
import Values

/// Starts the passes over the tables and partitions whose first tablet this node leads.
package actor ExpiryScheduler: Duty {
  private struct Entry {
    var target: ExpiryTarget
    /// Nil for never.
    var next: Int?
    var isRunning = false
    var last: Int?
    var deletedRows = 0
    var backlogRows: Int?
    var failures = 0
    var error = ""
  }

  private let upkeep: Upkeep
  /// Of all nodes, by the id of the table or partition that has the rows.
  private var entries: [TableID: Entry] = [:]
  private var catalogVersion: UInt64?
  private var earliest = Int.max
  /// Those that are due on this node.
  private var waiting: [TableID] = []

  private static let runningMax = 4
  private static let restSeconds = 60
  /// For so long after a due time, a node that becomes the leader still makes the pass.
  private static let electionSeconds = 10

  package init(_ upkeep: Upkeep) { self.upkeep = upkeep }

  package nonisolated var unownedExecutor: UnownedSerialExecutor {
    upkeep.node.runtime.loops[0].asUnownedSerialExecutor()
  }

  package func tick() async {
    follow(upkeep.catalog)
    let now = upkeep.now
    guard earliest <= now else { return }
    let due = entries.filter { $0.value.next ?? .max <= now && !$0.value.isRunning }
    for (id, entry) in due.sorted(by: { ($0.value.next ?? 0, $0.key) < ($1.value.next ?? 0, $1.key) }) {
      if await upkeep.leads(entry.target.rows) {
        if !waiting.contains(id) { waiting.append(id) }
      } else if now - (entry.next ?? 0) > Self.electionSeconds {
        entries[id]?.next = entry.target.next(after: now, rest: Self.restSeconds)
      }
    }
    earliest = entries.values.compactMap(\.next).min() ?? .max
    startPasses()
  }

  private func follow(_ catalog: CatalogSnapshot) {
    guard catalogVersion != catalog.version else { return }
    catalogVersion = catalog.version
    earliest = 0
    let former = exchange(&entries, with: [:])
    for target in ExpiryTarget.all(in: catalog, isOff: upkeep.isOff) {
      var entry = former[target.rows.id] ?? Entry(target: target)
      if former[target.rows.id]?.target.rule != target.rule {
        upkeep.cancel("expiry \(target.rows.id.rawValue)")
        entry.next = target.next(after: upkeep.now, rest: 0)
        entry.failures = 0
        entry.error = ""
      }
      entry.target = target
      entries[target.rows.id] = entry
    }
  }

  private func startPasses() {
    while !waiting.isEmpty, entries.values.count(where: \.isRunning) < Self.runningMax {
      let id = waiting.removeFirst()
      guard let entry = entries[id], !entry.isRunning, entry.next ?? .max <= upkeep.now else { continue }
      entries[id]?.isRunning = upkeep.spawn("expiry \(id.rawValue)") { await self.pass(entry.target) }
    }
  }

  private func pass(_ target: ExpiryTarget) async {
    let id = target.rows.id
    entries[id]?.last = upkeep.now
    let outcome = await ExpiryPass.run(target, upkeep) { await self.note($0, in: id) }
    entries[id]?.isRunning = false
    defer { startPasses() }
    guard var entry = entries[id], entry.target.rule == target.rule, !Task.isCancelled else { return }
    if let error = outcome.error { upkeep.note(error, of: "expiry", named: target.name, in: target.rows.homeDatabase) }
    entry.failures = outcome.error == nil ? 0 : entry.failures + 1
    entry.error = outcome.error?.reported ?? ""
    // Searches take a hundredth of the time at most.
    let rest = max(Self.restSeconds, Int(100 * outcome.searchSeconds))
    entry.next =
      outcome.error?.isPassing == true
      ? upkeep.now + min(entry.failures, rest) : target.next(after: upkeep.now, rest: rest)
    entries[id] = entry
    earliest = 0
  }

  private func note(_ progress: ExpiryPass.Progress, in id: TableID) {
    guard var entry = entries[id] else { return }
    switch progress {
    case .deleted(let count):
      entry.deletedRows += count
      entry.backlogRows = entry.backlogRows.map { max(0, $0 - count) }
    case .left(let count): entry.backlogRows = count
    }
    entries[id] = entry
  }

  package var reports: [ScheduleReport] {
    get async {
      // A table may have gone since the last tick.
      follow(upkeep.catalog)
      var all: [ScheduleReport] = []
      for entry in entries.values {
        let target = entry.target
        guard await upkeep.leads(target.rows) || entry.isRunning else { continue }
        var report = ScheduleReport(
          node: upkeep.node.configuration.node, kind: "expiry", database: target.rows.homeDatabase, name: target.name)
        report.schedule = target.rule.options.schedule ?? ""
        report.state =
          target.rule.isOff ? "off" : target.rule.options.isPaused ? "paused" : entry.isRunning ? "running" : "waiting"
        report.next = entry.next
        report.last = entry.last
        report.deletedRows = entry.deletedRows
        report.backlogRows = entry.backlogRows
        report.failures = entry.failures
        report.error = entry.error
        all.append(report)
      }
      return all
    }
  }
}
