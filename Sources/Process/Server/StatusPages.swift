import Backups
import Console
import Executor
import Foundation
import Keys
import Node
import PostgresWire
import RedisServer
import Runtime
import Schema
import SessionRegistry
import SessionState
import Standby
import Tablet
import WebAPI

/// What operators and their tools ask of a node over HTTP. The console at `/` links to the other pages.
struct StatusPages: Sendable {
  var node: NodeCore
  var sql: PostgresServer
  var keyValues: RedisCounters
  var sessions: SessionRegistry
  var stalls: Stalls
  var spillSpace: SpillSpace?
  var faultSwitches: [String]
  var security: SecurityStatus
  var standby: StandbyService
  var backups: BackupService
  var log: NodeLog
  var recent: RecentActivity
  var alarms: NodeAlarms
  var console: Console
  /// Microseconds since the Unix epoch.
  var started: UInt64
  var traces: TraceService?
  var replicas: StartingReplicas
  var api: APIServer?

  func respond(to request: HTTPRequest, of visitor: Visitor?) async -> HTTPResponse {
    switch request.path {
    case "/livez", "/healthz":
      // Only that the process makes progress: no quorum, no disk. A supervisor kills nodes that fail here.
      return HTTPResponse(status: 200, body: "ok\n")
    case "/readyz": return await readiness(verbose: request.query["verbose"] != nil)
    case "/metrics":
      let perTablet = request.query["level"] == "tablet"
      let limit = request.query["limit"].flatMap { Int($0) } ?? 1000
      return HTTPResponse(
        status: 200, contentType: "text/plain; version=0.0.4; charset=utf-8",
        body: await MetricsPage(
          node: node, sql: sql, keyValues: keyValues, sessions: sessions, droppedLogLines: log.droppedCount,
          stalls: stalls.counts,
          security: security, standby: await standbyStatus(), backups: backups.status,
          started: started, spans: await traces?.exporter.counts, schedules: await alarms.upkeep.reports(),
          api: api?.counts
        ).text(tabletLimit: perTablet ? max(0, limit) : 0)
      )
    case "/status": return await onQueryThread { json(await statusDocument()) }
    case "/transactions": return await transactions()
    case "/activity": return json(await activity())
    case "/encryption": return json(await ClusterEncryption(node: node).document())
    case "/upgrade": return json(node.upgradeStatus)
    case "/cluster": return await onQueryThread { json(ClusterDocument(await statusDocument())) }
    case "/folder": return json(await FolderDocument.read(of: node, spillSpace: spillSpace))
    default:
      return await onQueryThread {
        guard let visitor, let page = await console.page(at: request.path, request.query, for: visitor) else {
          return HTTPResponse(status: 404, body: "no such page; see /\n")
        }
        return HTTPResponse(status: page.status, contentType: page.contentType, body: page.body)
      }
    }
  }

  /// Work that grows with the number of tables would stall the clients of an event loop.
  private func onQueryThread(_ page: @escaping @Sendable () async -> HTTPResponse) async -> HTTPResponse {
    await Task(executorPreference: node.runtime.queries.first ?? node.runtime.loops[0]) { await page() }.value
  }

  /// Nil where the standby's position cannot be read soon.
  private func standbyStatus() async -> StandbyStatus? {
    try? await standby.status(
      deadline: Deadline(nanoseconds: node.runtime.clock.monotonicNanoseconds() + 1_000_000_000))
  }

  private func readiness(verbose: Bool) async -> HTTPResponse {
    var checks: [(name: String, isOK: Bool, note: String)] = []
    let catalog = node.readiness
    checks.append(("catalog", catalog.isReady, catalog.reason))
    let isCurrent = node.gateway.catalogIsCurrent
    checks.append(
      ("lease", isCurrent, isCurrent ? "the catalog here is as it is everywhere" : "the catalog's leader is not heard"))
    let quorum = await catalogHasLeader()
    checks.append(("quorum", quorum, quorum ? "the catalog has a leader" : "the catalog has no leader that can serve"))
    let start = replicas.check
    checks.append(("replicas", start.isOK, start.note))
    let clock = alarms.clock
    checks.append(("clock", clock.isOK, clock.note))
    let isStalled = node.tablets.isDiskStalled
    checks.append(("syncs", !isStalled, isStalled ? alarms.stall : "the disk answers"))
    let isReady = checks.allSatisfy(\.isOK)
    var body = ""
    if verbose || !isReady {
      for check in checks {
        body += "[\(check.isOK ? "+" : "-")]\(check.name) \(check.isOK ? "ok" : "failed"): \(check.note)\n"
      }
      // SQL is served all the same, by what other nodes lead.
      body +=
        await node.tablets.isDiskFull
        ? "[!]disk full: this node leads nothing, and acknowledges no writes, until there is room\n"
        : "[+]disk ok: there is room\n"
      let missing = node.missingReplicaCount
      if missing > 0 {
        body += "[!]replicas missing: \(missing) of all tablets are on nodes that are not heard, or not made yet\n"
      }
      let damaged = await node.tablets.rebuildCount
      if damaged > 0 { body += "[!]data damaged: \(damaged) replicas here wait to be rebuilt from the other nodes\n" }
    }
    // Single tablets may wait while the catalog goes on.
    if verbose || !isReady, let absentees = await node.absentees() { body += "waits: \(absentees)\n" }
    body += isReady ? "ready\n" : "not ready\n"
    return HTTPResponse(status: isReady ? 200 : 503, body: body)
  }

  private func catalogHasLeader() async -> Bool {
    let own = await node.tablets.host(of: .catalog).status().first { $0.tablet == .catalog }
    return own?.leader != nil
  }

  private func statusDocument() async -> StatusDocument {
    async let reports = alarms.ofCluster()
    // A later catalog could give a table a tablet that the status lacks, and its move would seem complete.
    let catalog = node.catalog.current
    let cluster = await node.gateway.clusterStatus()
    var document = StatusDocument(
      cluster: cluster, catalog: catalog, node: node.configuration.node,
      replicationFactor: node.configuration.replicationFactor)
    for report in await reports {
      if report.node == node.configuration.node { document.alarms = report.alarms }
      guard let place = document.nodes.firstIndex(where: { $0.id == report.node.rawValue }) else { continue }
      document.nodes[place].alarms = report.alarms
      document.nodes[place].damagedStores = report.damagedStores
      document.nodes[place].rebuiltReplicas = report.rebuiltReplicas
    }
    document.backups = backups.status
    document.faultSwitches = faultSwitches.isEmpty ? nil : faultSwitches
    let (isReady, reason) = node.readiness
    if !isReady {
      document.problem = reason
    } else if await !catalogHasLeader() {
      document.problem = "the catalog has no leader that can serve"
    }
    if let problem = document.problem, let absentees = await node.absentees() {
      document.problem = "\(problem); \(absentees)"
    }
    return document
  }

  private func activity() async -> ActivityDocument {
    async let steps = recent.ofCluster()
    // A statement among the costliest of the cluster need not be so on each node.
    async let statements = sessions.statements.clusterTotals(limit: 10 * ActivityDocument.statementCount)
    return await ActivityDocument(
      steps: steps, statements: statements, catalog: node.catalog.current,
      nowMicroseconds: node.runtime.clock.wallMicroseconds())
  }

  private func transactions() async -> HTTPResponse {
    let open = await node.gateway.openTransactions()
    return json(TransactionsDocument(open, catalog: node.catalog.current))
  }

  private func json(_ document: some Encodable) -> HTTPResponse {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    do {
      let bytes = try encoder.encode(document)
      return HTTPResponse(
        status: 200, contentType: "application/json", body: String(decoding: bytes, as: UTF8.self) + "\n")
    } catch {
      return HTTPResponse(status: 500, body: "the answer cannot be written: \(error)\n")
    }
  }
}
