import Keys
import Synchronization

/// Collects the functions of users whose bodies a binder has entered.
package final class CalledFunctions: Sendable {
  private let ids = Mutex<Set<TableID>>([])

  package init() {}

  func note(_ function: TableID) { ids.withLock { _ = $0.insert(function) } }

  package var all: [TableID] { ids.withLock { $0.sorted() } }
}
