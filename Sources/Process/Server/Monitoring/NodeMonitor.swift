import Backups
import Coding
import Executor
import Keys
import Node
import PostgresWire
import Runtime
import Schema
import SessionRegistry
import SessionState
import Synchronization
import Tablet
import Transactions
import Transport
import Upkeep
import WriteAheadLog

/// Tells other nodes what this one has measured of itself, and collects the same from them.
final class NodeMonitor: MonitorPlane {
  /// The first byte of a request. A step's length follows.
  private enum Topic: UInt8, Coded { case report, history, events, load, queues, schedules }

  private let node: NodeCore
  private let sql: PostgresServer
  private let backups: BackupService
  private let activity: RecentActivity
  private let recentEvents: RecentEvents
  private let recentLoad: RecentLoad
  private let upkeep: Upkeep
  private let start: UInt64
  private let sizes = Mutex<(measuring: Task<[TableID: UInt64], Never>?, expiry: UInt64)>((nil, 0))
  /// Answers grow with the number of tables: no loop that serves clients makes them.
  private let thread: any Loop

  init(
    of node: NodeCore, sessions: SessionRegistry, sql: PostgresServer, backups: BackupService, activity: RecentActivity,
    events: RecentEvents, upkeep: Upkeep
  ) {
    self.upkeep = upkeep
    (self.node, self.sql, self.backups, self.activity, recentEvents) = (node, sql, backups, activity, events)
    (start, thread) = (node.runtime.clock.wallMicroseconds(), node.runtime.queries.first ?? node.runtime.loops[0])
    recentLoad = RecentLoad(of: sessions, clock: node.runtime.clock, loop: thread)
    node.transport.handle(NodeService.monitor.rawValue, on: node.runtime.loops[0]) { [self] _, bytes, _ in
      let request = try CodedPair<Topic, UInt64>(decodingStartOf: bytes)
      return try await thread.compute { await self.answer(request.first, stepSeconds: request.second) }
    }
  }

  var stepLengths: [UInt64] { ActivityHistory.stepLengths }

  func reports() async -> [NodeReport] { await collect(.report) }
  func history(stepSeconds: UInt64) async -> [ActivityStep] { await collect(.history, stepSeconds: stepSeconds) }
  func events() async -> [NodeEvent] { await collect(.events) }
  func queues() async -> [QueueReport] { await collect(.queues) }

  func schedules() async -> [ScheduleReport] {
    await answers(.schedules, as: ScheduleReports.self).flatMap(\.all)
  }

  func load() async -> [TableID: RelationLoad] {
    await answers(.load, as: [TableID: RelationLoad].self).reduce([:]) { $0.merging($1, uniquingKeysWith: +) }
  }

  /// The leaders look at every relation for this. Readers share one measurement, and leave them a twentieth of the time at most.
  func relationSizes() async -> [TableID: UInt64] {
    let clock = node.runtime.clock
    let measuring = sizes.withLock { sizes in
      let began = clock.monotonicNanoseconds()
      if let task = sizes.measuring, began < sizes.expiry { return task }
      let task = Task(executorPreference: thread) { [self] in
        let measured = await node.gateway.relationSizes()
        let now = clock.monotonicNanoseconds()
        self.sizes.withLock { $0.expiry = now + min(max(20 * (now - began), 1_000_000_000), 60_000_000_000) }
        return measured
      }
      sizes = (task, .max)
      return task
    }
    return await measuring.value
  }

  private func collect<Item: Coded & Sendable>(_ topic: Topic, stepSeconds: UInt64 = 0) async -> [Item] {
    Array(await answers(topic, stepSeconds: stepSeconds, as: [Item].self).joined())
  }

  private func answers<Answer: Coded & Sendable>(_ topic: Topic, stepSeconds: UInt64 = 0, as _: Answer.Type) async
    -> [Answer]
  {
    let others = await node.gateway.askOthers(.monitor, CodedPair(topic, stepSeconds).encoded()) {
      try Answer(decodingStartOf: $0)
    }
    guard let own = try? Answer(decodingStartOf: await answer(topic, stepSeconds: stepSeconds)) else { return others }
    return [own] + others
  }

  private func answer(_ topic: Topic, stepSeconds: UInt64) async -> [UInt8] {
    switch topic {
    case .report: [await report()].encoded()
    case .history: activity.steps(of: stepSeconds).encoded()
    case .events: recentEvents.all(of: node.configuration.node).encoded()
    case .queues: node.queueReports.encoded()
    case .schedules: ScheduleReports(await upkeep.reports()).encoded()
    case .load: recentLoad.rates.encoded()
    }
  }

  private func report() async -> NodeReport {
    var report = NodeReport(node: node.configuration.node)
    (report.release, report.start) = (ApusVersion.text, start)
    (report.coreCount, report.connectionCount) = (
      UInt64(ProcessFacts.coreCount), UInt64(clamping: sql.counters.connectionsOpen)
    )
    report.residentBytes = UInt64(ProcessFacts.read().residentBytes)
    report.memoryBytes = UInt64(ProcessFacts.memoryBytesMax)
    report.storeBytes = await node.tablets.status().reduce(0) { $0 + $1.sizeBytes }
    // The newest step is not over.
    for step in activity.steps(of: RecentActivity.stepSeconds).suffix(7) { report.lastMinute.extend(by: step) }
    report.diskFreeBytes = report.lastMinute.diskFreeBytes
    report.diskBytes = ProcessFacts.diskBytes(at: node.configuration.dataDirectory)
    report.stallNanoseconds = node.log.stallNanoseconds
    report.links = node.transport.peerStatus().sorted { $0.key < $1.key }.map { peer, status in
      NodeReport.Link(
        peer: peer, isConnected: status.isConnected,
        roundTripNanoseconds: status.isConnected ? status.roundTripNanoseconds : nil,
        clockOffsetMicroseconds: status.isConnected ? status.clockOffsetMicroseconds : nil)
    }
    report.backups = backups.work
    return report
  }
}
