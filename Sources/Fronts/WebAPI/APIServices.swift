import Executor
import Keys
import Node
import Operations
import PostgresWire
import RestQueries
import Runtime
import Schema
import Security
import SessionState
import Sessions
import Synchronization
import Tokens
import Transactions
import Values

/// What all connections of the API's port share.
package final class APIServices: Sendable {
  let settings: APISettings
  let node: NodeCore
  let sessions: SQLSessionFactory
  let sessionLimits: SessionLimits
  /// Gives out process ids, and serves the clients that speak its protocol through a WebSocket.
  let sql: PostgresServer
  let logins: Logins
  let memory: MemoryBudget
  let rates: RateLimit
  let requestCount = Atomic(0)
  let failureCount = Atomic(0)
  let dropCount = Atomic(0)
  /// Nil for the cluster's own database.
  private let database: DatabaseName?
  private let planes = DatabasePlanes()

  package init(
    _ settings: APISettings, on node: NodeCore, sessions: SQLSessionFactory, limits: SessionLimits,
    sql: PostgresServer, tokens: TokenVerifier, gatekeeper: Gatekeeper, passwords: PasswordChecker
  ) {
    self.settings = settings
    self.node = node
    self.sessions = sessions
    self.sql = sql
    sessionLimits = limits
    logins = Logins(node: node, tokens: tokens, gatekeeper: gatekeeper, passwords: passwords)
    memory = MemoryBudget(
      of: "the API's port", bytesMax: min(Limits.bufferedBytes, node.runtime.memory.bytesMax / 2),
      within: node.runtime.memory)
    rates = RateLimit(perSecond: settings.requestsPerSecondMax)
    database = limits.databases.contains(settings.database) ? nil : DatabaseName(name: settings.database)
  }

  var connectionsMax: Int { sessionLimits.connectionsMax }

  /// In monotonic nanoseconds.
  var now: UInt64 { node.runtime.clock.monotonicNanoseconds() }

  /// That of the API's database.
  var catalog: CatalogSnapshot { database.map { planes.plane(of: $0, node.gateway).catalog } ?? node.gateway.catalog }

  var facts: SessionFacts {
    var facts = SessionFacts(ofNodeIn: settings.database)
    facts.clusterDatabases = sessionLimits.databases.sorted()
    return facts
  }

  /// The schema that stands for the API's database; nil for the cluster's own.
  var databaseID: TableID? { database.flatMap { node.gateway.catalog.schema(named: $0.prefix)?.id } }

  /// Where work runs that would hold an event loop.
  var queryLoop: any Loop { node.runtime.queries.last ?? node.runtime.loops[0] }
}

/// Tells when the objects of a catalog change. Most of its versions differ only in tablets and statistics.
struct CatalogWatch {
  private var last: CatalogSnapshot?

  /// - Parameter counts: whether a change of this object matters.
  mutating func sees(changeIn catalog: CatalogSnapshot, where counts: (TableDescriptor) -> Bool = { _ in true }) -> Bool
  {
    if last === catalog { return false }
    guard let before = exchange(&last, with: catalog) else { return true }
    return catalog.tables.ids(changedSince: before.tables).contains {
      (catalog.tables[$0] ?? before.tables[$0]).map(counts) ?? false
    }
  }
}
