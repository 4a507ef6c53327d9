import Keys
import Operations
import Schema
import SessionState

/// Which session waits for which.
struct SessionWaits {
  struct Wait {
    enum Kind: String {
      /// Of a row or a table.
      case lock
      case advisory = "advisory lock"
      case table = "schema change"
    }

    var kind: Kind
    var table: TableID?
    /// Empty where it waits for no session: for a Redis client, or for other nodes.
    var blockers: [Int32]
  }

  private(set) var bySession: [Int32: Wait] = [:]
  private var waiters: [Int32: [Int32]] = [:]

  /// - Parameter database: gives one name to all names of a database.
  init(_ sessions: [SessionStatus], _ transactions: [TransactionActivity], database: (String) -> String) {
    let owners = Dictionary(transactions.map { ($0.id, $0.processID) }) { first, _ in first }
    for transaction in transactions {
      guard let session = transaction.processID, let wait = transaction.wait else { continue }
      note(session, .lock, wait.table, for: wait.blockers.compactMap { owners[$0] ?? nil })
    }
    let held = sessions.flatMap { session in
      session.advisoryLocks.filter(\.isGranted).map { (session: session, lock: $0) }
    }
    let holders = Dictionary(grouping: held, by: \.lock.key)
    for session in sessions {
      if let wanted = session.advisoryLocks.first(where: { !$0.isGranted }) {
        let conflicting = (holders[wanted.key] ?? []).filter {
          !($0.lock.isShared && wanted.isShared) && database($0.session.database) == database(session.database)
        }
        note(session.processID, .advisory, nil, for: conflicting.map(\.session.processID))
      } else if let table = session.changedTable.map({ TableID($0) }) {
        let users = transactions.filter { $0.touched.contains { $0.relations[table] != nil } }
        note(session.processID, .table, table, for: users.compactMap(\.processID))
      }
    }
    for (session, wait) in bySession { for blocker in wait.blockers { waiters[blocker, default: []].append(session) } }
  }

  private mutating func note(_ session: Int32, _ kind: Wait.Kind, _ table: TableID?, for blockers: [Int32]) {
    bySession[session] = Wait(kind: kind, table: table, blockers: Set(blockers).subtracting([session]).sorted())
  }

  /// How many sessions wait for this one, directly or through others.
  func waiterCount(of session: Int32) -> Int {
    var (found, open): (Set, [Int32]) = ([session], [session])
    while let next = open.popLast() { open += (waiters[next] ?? []).filter { found.insert($0).inserted } }
    return found.count - 1
  }
}
