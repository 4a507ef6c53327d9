import Binder
import Plan
import Schema

extension SlotSource {
  /// Nil where it does not stand for one function of SQL.
  var functionName: String? {
    switch self {
    case .routine(let call, _), .fold(let call, _, _, _): Deparser.quoted(call.function.name)
    case .within(_, let call): call.functionName
    case .advisory(let call, _): call.functionName
    case .fact(let fact): fact.rawValue
    case .size(let function, _, _): function.rawValue
    case .nextValue: "nextval"
    case .currentValue: "currval"
    case .lastValue: "lastval"
    case .setValue: "setval"
    case .sequenceState(_, let lastAlone): lastAlone ? "pg_sequence_last_value" : nil
    case .sleep: "pg_sleep"
    case .setConfig: "set_config"
    case .currentSetting: "current_setting"
    case .cancelBackend: "pg_cancel_backend"
    case .terminateBackend: "pg_terminate_backend"
    case .blockingBackends: "pg_blocking_pids"
    case .notify: "pg_notify"
    case .exportSnapshot: "pg_export_snapshot"
    case .setSeed: "setseed"
    case .seededRandom: "random"
    case .nextRun: "apus_next_run"
    case .resetStatements: "pg_stat_statements_reset"
    case .node, .distribute, .cursorKey, .domain, .underSettings, .outerColumn: nil
    }
  }
}

extension AdvisoryCall {
  fileprivate var functionName: String {
    let scope = isOfTransaction ? "xact_" : ""
    let mode = isShared ? "_shared" : ""
    return switch action {
    case .lock: "pg_advisory_\(scope)lock\(mode)"
    case .tryLock: "pg_try_advisory_\(scope)lock\(mode)"
    case .unlock: "pg_advisory_unlock\(mode)"
    case .unlockAll: "pg_advisory_unlock_all"
    }
  }
}
