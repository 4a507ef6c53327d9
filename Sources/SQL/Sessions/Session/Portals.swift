import Mutants
import Operations
import Plan
import Values

/// The portals of a session, with its cursors. They end with their transaction unless they are held.
final class Portals {
  /// Most statements use only this one.
  private var unnamed: Portal?
  private var named: TextMap<Portal> = [:]
  /// Portals are numbered in the order in which they are made.
  var nextNumber: UInt64 = 1
  /// Set when a statement names a cursor of an earlier transaction, which no rollback moves back.
  var hasUsedHeld = false
  /// The numbers of those that were closed while they could still be fetched from.
  private var abandoned: [UInt64] = []
  private let countMax: Int

  init(countMax: Int) { self.countMax = countMax }

  subscript(name: String) -> Portal? { name.isEmpty ? unnamed : used(named[name]) }

  private func used(_ portal: Portal?) -> Portal? {
    if portal?.hold == .held { hasUsedHeld = true }
    return portal
  }

  var isEmpty: Bool { unnamed == nil && named.isEmpty }

  /// The oldest first.
  var all: [(name: String, portal: Portal)] {
    let all = named.map { (name: $0.key, portal: $0.value) } + (unnamed.map { [(name: "", portal: $0)] } ?? [])
    return all.sorted { $0.portal.number < $1.portal.number }
  }

  func contains(where test: (Portal) -> Bool) -> Bool {
    unnamed.map(test) == true || !named.isEmpty && named.values.contains(where: test)
  }

  var hasRows: Bool { contains { $0.rows != nil } }

  /// - Throws: 53000 where a portal of this name would be one too many.
  func requireRoom(for name: String) throws(SQLError) {
    guard named.count + (unnamed == nil ? 0 : 1) < countMax || self[name] != nil else {
      throw SQLError(.insufficientResources, "too many portals (\(countMax))", hint: "Close some first.")
    }
  }

  /// - Parameter time: microseconds since 2000.
  func add(_ portal: Portal, as name: String, at time: Int64) {
    precondition(portal.number == 0, "portal \(portal.number) is added twice")
    portal.number = nextNumber
    portal.began = time
    nextNumber += 1
    if name.isEmpty { close(name) }
    restore(portal, as: name)
  }

  /// Adds one that has its number.
  func restore(_ portal: Portal, as name: String) {
    if name.isEmpty { unnamed = portal } else { named[name] = portal }
  }

  @discardableResult
  func close(_ name: String) -> Portal? {
    guard let portal = name.isEmpty ? unnamed.take() : used(named.removeValue(forKey: name)) else { return nil }
    if portal.rows != nil, !portal.isAtEnd || !portal.isStarted, !portal.isDone { abandoned.append(portal.number) }
    return portal
  }

  func takeAbandoned() -> [UInt64] { abandoned.isEmpty ? [] : exchange(&abandoned, with: []) }

  func closeAll(keeping isKept: (Portal) -> Bool = { _ in false }) {
    if let portal = unnamed, !isKept(portal) { unnamed = nil }
    if !named.isEmpty { named = named.filter { isKept($0.value) } }
  }

  // MARK: Transactions

  var wantToBeHeld: Bool { contains { $0.hold == .wanted } }

  /// Before a commit: cursors that outlive it get all of their rows.
  /// - Returns: these cursors.
  func hold() async throws(SQLError) -> [Portal] {
    let wanted = all.map(\.portal).filter { $0.hold == .wanted }
    for portal in wanted { try await portal.rows?.keepAll() }
    for portal in wanted { portal.hold = .held }
    return wanted
  }

  /// At the end of a transaction, or a rollback to a savepoint.
  /// - Parameter number: `nextNumber` at that savepoint.
  func drop(from number: UInt64 = 0) { closeAll { $0.number < number || $0.hold == .held } }

  /// A cursor yields the rows as they were when it was opened. The tablets do not know what a transaction had written by
  /// then, so before a statement that writes, the rows that open cursors have left are fetched and kept here.
  ///
  /// So are those of a cursor that looks up rows by an index, where the statement is to see a newer snapshot: the transaction holds
  /// the history of its latest snapshot only.
  func keepRows(from plan: BoundStatement, in data: (any Transaction)?) async throws(SQLError) {
    let writes = if case .select = plan.body { false } else { plan.writes }
    try await keepRows(in: data, writing: writes)
  }

  /// - Parameter locking: whether a `LockingCursor` locks its rows now, as their table may change. Otherwise it only finds them.
  func keepRows(in data: (any Transaction)?, writing: Bool, locking: Bool = false) async throws(SQLError) {
    guard let data, hasRows, Rule.cursorsAreSnapshots.holds else { return }
    for (_, portal) in all {
      // The running statement may be that of a function which the portal is calling.
      guard let rows = portal.rows, !rows.isFetching else { continue }
      let losesSnapshot = (portal.readsInSteps || rows.locksAtFetch) && data.options.isolation == .readCommitted
      guard writing || losesSnapshot else { continue }
      if writing { try await rows.restoreLocks() }
      do throws(SQLError) {
        if rows.locksAtFetch, !locking {
          try await rows.keepCandidates()
        } else {
          try await rows.keepAll(defersErrors: portal.statement.plan?.runsRoutines == false)
        }
      } catch {
        portal.hasFailedAhead = true
        throw error
      }
    }
  }
}
