import Keys
import Node
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Synchronization
import Tablet
import Transactions
import Values

/// Work that a node begins by the clock.
package protocol Duty: Sendable {
  /// Called each second. It starts tasks, and waits for no other node.
  func tick() async
  var reports: [ScheduleReport] { get async }
}

/// Gives a node's duties their ticks, tasks and sessions.
package final class Upkeep: Sendable {
  /// Reserves the process id of a session. Nil where the node has too many.
  package typealias Reservation = @Sendable () -> (processID: Int32, release: @Sendable () -> Void)?

  /// A run of a job, or a pass over expired rows, that has failed.
  package struct Failure: Sendable {
    /// As in `ScheduleReport`.
    package let kind: String
    package let database: String
    package let name: String
    package let state: SQLState
  }

  private struct State {
    var didFail: (@Sendable (Failure) -> Void)?
    var duties: [any Duty] = []
    var tasks: [String: Task<Void, Never>] = [:]
  }

  /// Those of the cluster's own database.
  package static let ownNames = SessionLimits().databases.sorted()

  package let node: NodeCore
  package let sessions: SQLSessionFactory
  let reserve: Reservation
  private let state = Mutex(State())

  package init(on node: NodeCore, sessions: SQLSessionFactory, reserve: @escaping Reservation) {
    self.node = node
    self.sessions = sessions
    self.reserve = reserve
  }

  package var catalog: CatalogSnapshot { node.gateway.catalog }
  /// Seconds since the Unix epoch.
  package var now: Int { Int(node.runtime.clock.wallMicroseconds() / 1_000_000) }
  package var isStopped: Bool { state.withLock { $0.duties.isEmpty } }

  package func observeFailures(_ didFail: @escaping @Sendable (Failure) -> Void) {
    state.withLock { $0.didFail = didFail }
  }

  package func note(_ error: SQLError, of kind: String, named name: String, in database: String) {
    let didFail = state.withLock { $0.didFail }
    didFail?(Failure(kind: kind, database: database, name: name, state: error.state))
  }

  package func start(_ duties: [any Duty]) {
    state.withLock { $0.duties = duties }
    spawn("ticks") { [runtime = node.runtime] in
      while await runtime.sleep(nanoseconds: runtime.loops[0].delay(every: 1_000_000_000)) {
        for duty in duties { await duty.tick() }
      }
    }
  }

  package func stop() async {
    let tasks = state.withLock { exchange(&$0, with: State()).tasks.values }
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
  }

  /// - Returns: false, having done nothing, while a task of this name runs.
  @discardableResult
  package func spawn(_ name: String, _ body: @escaping @Sendable () async -> Void) -> Bool {
    state.withLock { state in
      guard !state.duties.isEmpty, state.tasks[name] == nil else { return false }
      state.tasks[name] = node.runtime.loops[0].spawn {
        await body()
        self.state.withLock { $0.tasks[name] = nil }
      }
      return true
    }
  }

  package func cancel(_ name: String) { state.withLock { $0.tasks[name] }?.cancel() }

  package func reports() async -> [ScheduleReport] {
    var all: [ScheduleReport] = []
    for duty in state.withLock(\.duties) { all += await duty.reports }
    return all
  }

  /// Whether this node leads the first tablet of a table or a partition. Its placement rule allows such a node.
  package func leads(_ object: TableDescriptor) async -> Bool {
    let catalog = catalog
    guard let range = catalog.placedRanges(of: object).first?.range, let tablet = catalog.tablets(in: range).first
    else { return false }
    return await node.tablets.host(of: tablet.id).isServing(tablet.id)
  }

  package func isOff(_ database: String) -> Bool {
    let own = catalog.databaseObject(named: Self.ownNames.contains(database) ? DatabaseDescriptor.ownName : database)
      .database
    guard !catalog.isStandby, own?.allowsConnections != false else { return true }
    guard let setting = own?.settings.last(where: { $0.name == DatabaseDescriptor.jobsSetting }) else { return false }
    return (try? TextFormat.parse(setting.value, as: .boolean, now: 0))?.flag != true
  }
}

extension TableDescriptor {
  /// Of an object in the cluster's catalog.
  package var homeDatabase: String { nameOfDatabase ?? DatabaseDescriptor.ownName }
}
