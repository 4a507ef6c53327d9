import Executor
import Plan

extension SQLSession {
  /// For the statement that is about to write.
  var loadPermission: LoadPermission {
    LoadPermission(
      standsAlone: transaction?.phase == .implicit && transaction?.statementCount == 0 && mayCommitByItself, loop: loop,
      activity: activity)
  }
}
