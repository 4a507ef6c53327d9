import Executor
import Keys
import Plan
import Schema
import SessionState
import Values

/// What a function that is not volatile takes from the statement that calls it.
struct CallingStatement {
  /// The function sees none of the writes behind this mark.
  var beginning: SavepointMark?
  /// Whether the transaction's snapshot is this statement's. If not, the function gets one of its own.
  var hasSnapshot = false
  /// The catalog when the statement began.
  var catalog: CatalogSnapshot?
}

extension CallingStatement {
  /// The statement that an executor runs.
  init(of executor: Executor, in catalog: CatalogSnapshot) {
    self.init(beginning: executor.beginning, hasSnapshot: executor.transaction != nil, catalog: catalog)
  }
}
