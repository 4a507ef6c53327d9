import Executor
import Plan

extension SQLSession {
  /// For the statement that is about to write.
  var loadPermission: LoadPermission {
    LoadPermission(
      standsAlone: transaction?.phase == .implicit && transaction?.statementCount == 0 && mayCommitByItself, loop: loop,
      activity: activity)
  }

  /// A load gives its table a new version, which the other parts of a statement would not know.
  func permittingLoad(_ execution: Execution) -> Executor {
    var executor = execution.executor
    if execution.plan.changes.isEmpty { executor.loadPermission = loadPermission }
    return executor
  }
}
