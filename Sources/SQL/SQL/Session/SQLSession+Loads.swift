import Executor
import Plan

extension SQLSession {
  /// For the statement that is about to write.
  var loadPermission: LoadPermission {
    let isAlone = transaction?.phase == .implicit && transaction?.statementCount == 0 && mayCommitByItself
    // A subscriber's copy only notes its progress before it commits. The changes of its stream are prepared statements.
    let isTableCopy = facts.isSubscriber && routines.frames.isEmpty && runningPortal?.statement.isOfParse != true
    return LoadPermission(standsAlone: isAlone || isTableCopy, loop: loop, activity: activity)
  }
}
