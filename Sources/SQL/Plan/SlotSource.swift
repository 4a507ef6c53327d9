import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// A function whose value comes from the session or the cluster, not from its arguments alone: computed once, before the
/// statement runs, and given to it like a parameter; or for each row (`SubqueryKind.call`).
package indirect enum SlotSource: Sendable {
  case nextValue(Expression)
  case currentValue(Expression)
  case lastValue
  case fact(SessionFact)
  case advisory(AdvisoryCall, [Expression])
  case setValue(name: Expression, value: Expression, isCalled: Expression)
  case sleep(Expression)
  case setConfig(name: Expression, value: Expression, isLocal: Expression)
  case currentSetting(name: Expression, missingIsNull: Expression?)
  case cancelBackend(Expression)
  case terminateBackend(Expression)
  case blockingBackends(Expression)
  case size(SizeFunction, Expression, fork: Expression?)
  /// Of a sequence that is named by its id.
  case sequenceState(Expression, lastAlone: Bool)
  case cursorKey(cursor: String, TableID, place: Int)
  case notify(channel: Expression, payload: Expression)
  case node(NodeFunction, [Expression])
  case exportSnapshot
  /// `apus_next_run` of a schedule and a time.
  case nextRun([Expression])
  case setSeed(Expression)
  /// `random()` in a session that has called `setseed`.
  case seededRandom
  /// `create_distributed_table` of a table, a column, a method, a table to lie like, and a number of tablets;
  /// `update_distributed_table_colocation` of a table and a table to lie like; or `create_reference_table` of a table.
  case distribute([Expression])
  /// `pg_stat_statements_reset`: of a user, a database and a query id, as far as they are given.
  case resetStatements([Expression])
  /// Its value is an array where the function returns a set.
  case routine(RoutineCall, [Expression])
  /// The state of an aggregate after an array of inputs. The step's operands read the state and the fields of an input.
  case fold(RoutineCall, operands: [Expression], inputs: Expression, first: Expression)
  /// The value, if it keeps the rules of a domain whose checks call functions.
  case domain(TableID, Expression)
  /// An expression over the row of its arguments, under the settings that the session has by now.
  case underSettings(Expression, [Expression])
  /// A column of an outer query: NULL until that one has a row.
  case outerColumn
  /// A call in the body of a function that has its own role or search path.
  case within(FunctionContext, SlotSource)

  package var arguments: [Expression] {
    switch self {
    case .nextValue(let a), .currentValue(let a), .sleep(let a), .cancelBackend(let a), .terminateBackend(let a),
      .blockingBackends(let a), .sequenceState(let a, _), .setSeed(let a):
      [a]
    case .size(_, let object, let fork): [object] + (fork.map { [$0] } ?? [])
    case .advisory(_, let keys), .distribute(let keys): keys
    case .exportSnapshot, .seededRandom: []
    case .routine(_, let arguments), .underSettings(_, let arguments): arguments
    case .fold(_, _, let inputs, let first): [inputs, first]
    case .domain(_, let value): [value]
    case .within(_, let call): call.arguments
    case .node(_, let arguments), .resetStatements(let arguments), .nextRun(let arguments): arguments
    case .setConfig(let a, let b, let c), .setValue(let a, let b, let c): [a, b, c]
    case .currentSetting(let a, let b): [a] + (b.map { [$0] } ?? [])
    case .notify(let a, let b): [a, b]
    case .lastValue, .fact, .outerColumn, .cursorKey: []
    }
  }

  /// The same call of as many others.
  package func with(arguments: [Expression]) -> SlotSource {
    switch self {
    case .within(let function, let call): .within(function, call.with(arguments: arguments))
    case .routine(let call, _): .routine(call, arguments)
    case .fold(let step, let operands, _, _): .fold(step, operands: operands, inputs: arguments[0], first: arguments[1])
    case .underSettings(let value, _): .underSettings(value, arguments)
    case .domain(let id, _): .domain(id, arguments[0])
    case .nextValue: .nextValue(arguments[0])
    case .currentValue: .currentValue(arguments[0])
    case .sleep: .sleep(arguments[0])
    case .cancelBackend: .cancelBackend(arguments[0])
    case .terminateBackend: .terminateBackend(arguments[0])
    case .blockingBackends: .blockingBackends(arguments[0])
    case .size(let function, _, _): .size(function, arguments[0], fork: arguments.dropFirst().first)
    case .sequenceState(_, let lastAlone): .sequenceState(arguments[0], lastAlone: lastAlone)
    case .node(let call, _): .node(call, arguments)
    case .resetStatements: .resetStatements(arguments)
    case .nextRun: .nextRun(arguments)
    case .distribute: .distribute(arguments)
    case .setSeed: .setSeed(arguments[0])
    case .exportSnapshot, .seededRandom: self
    case .notify: .notify(channel: arguments[0], payload: arguments[1])
    case .advisory(let call, _): .advisory(call, arguments)
    case .setConfig: .setConfig(name: arguments[0], value: arguments[1], isLocal: arguments[2])
    case .setValue: .setValue(name: arguments[0], value: arguments[1], isCalled: arguments[2])
    case .currentSetting:
      .currentSetting(name: arguments[0], missingIsNull: arguments.count > 1 ? arguments[1] : nil)
    case .lastValue, .fact, .outerColumn, .cursorKey: self
    }
  }

  /// Whether it changes the session, or reads what other calls change.
  package var isOrdered: Bool {
    switch self {
    case .currentValue, .lastValue, .currentSetting, .underSettings: true
    case .within(_, let call): call.isOrdered
    default: isVolatile
    }
  }

  /// Whether it must not be computed once for many rows.
  package var isVolatile: Bool {
    switch self {
    case .within(_, let call): call.isVolatile
    case .routine(let call, _), .fold(let call, _, _, _): call.function.volatility == .volatile
    case .exportSnapshot, .distribute, .setSeed, .seededRandom: true
    case .nextValue, .setValue, .advisory, .sleep, .setConfig, .cancelBackend, .terminateBackend, .notify, .node,
      .resetStatements:
      true
    case .currentValue, .lastValue, .fact, .currentSetting, .blockingBackends, .size, .outerColumn,
      .sequenceState, .cursorKey, .domain, .underSettings, .nextRun:
      false
    }
  }
}

/// A column or an aggregate of an outer query, as the inner one has it written.
package struct OuterReference: Sendable {
  package var parameter: Int
  package var value: ExpressionSyntax

  package init(parameter: Int, value: ExpressionSyntax) {
    self.parameter = parameter
    self.value = value
  }
}

/// What a function of advisory locks is to do.
package struct AdvisoryCall: Sendable {
  package enum Action: Sendable { case lock, tryLock, unlock, unlockAll }
  package var action: Action
  package var isShared: Bool
  /// Until the transaction ends, not the session.
  package var isOfTransaction: Bool

  /// - Parameter name: as `pg_try_advisory_xact_lock_shared`.
  package init?(_ name: String) {
    var rest = Substring(name)
    func drop(_ prefix: String) -> Bool {
      guard rest.hasPrefix(prefix) else { return false }
      rest = rest.dropFirst(prefix.count)
      return true
    }
    guard drop("pg_") else { return nil }
    let isTry = drop("try_")
    guard drop("advisory_") else { return nil }
    isOfTransaction = drop("xact_")
    isShared = rest.hasSuffix("_shared")
    if isShared { rest = rest.dropLast("_shared".count) }
    switch (rest, isTry, isOfTransaction, isShared) {
    case ("lock", _, _, _): action = isTry ? .tryLock : .lock
    case ("unlock", false, false, _): action = .unlock
    case ("unlock_all", false, false, false): action = .unlockAll
    default: return nil
    }
  }

  package var type: SQLType { action == .lock || action == .unlockAll ? SQLType(.void) : .boolean }
}

/// Functions without arguments about the session, its client and its node (PostgreSQL manual, 9.26.1).
package enum SessionFact: String, Sendable {
  case clientAddress = "inet_client_addr"
  case clientPort = "inet_client_port"
  case processID = "pg_backend_pid"
  case serverAddress = "inet_server_addr"
  case serverPort = "inet_server_port"
  case start = "pg_postmaster_start_time"
  case configurationLoad = "pg_conf_load_time"
  case query = "current_query"
  case transaction = "txid_current"
  case assignedTransaction = "txid_current_if_assigned"
  case encoding = "pg_client_encoding"
  case triggerDepth = "pg_trigger_depth"
  case schema = "apus_schema"
  /// The role that has called the running function.
  case callingRole = "apus_calling_role"
  case cluster = "apus_system_identifier"
  case channels = "apus_channels"
  case cursors = "apus_cursors"
  case preparedStatements = "apus_prepared_statements"

  package var type: SQLType {
    switch self {
    case .clientAddress, .serverAddress: SQLType(.inet)
    case .clientPort, .processID, .serverPort, .triggerDepth: .int4
    case .start, .configurationLoad: .timestampTZ
    case .query: .text
    case .transaction, .assignedTransaction, .cluster: .int8
    case .encoding, .schema, .callingRole: .name
    case .channels: .textArray
    case .cursors, .preparedStatements: SQLType(.json)
    }
  }
}

/// Functions that say how many bytes objects take (PostgreSQL manual, 9.26.7).
package enum SizeFunction: String, Sendable {
  case relation = "pg_relation_size"
  case table = "pg_table_size"
  case indexes = "pg_indexes_size"
  case total = "pg_total_relation_size"
  case database = "pg_database_size"
  case tablespace = "pg_tablespace_size"
}

/// Functions by which operators, and nodes that join, change which nodes there are, and what lies on them.
package enum NodeFunction: Sendable {
  /// A node gives up its replicas.
  case drain
  /// It may have replicas again.
  case recommission
  /// It gives up its replicas, and leaves for good once it has none.
  case decommission
  /// Lets a node in that has no data yet.
  case join
  /// `citus_add_node`: the number of the member with a host and a port. It changes nothing.
  case member
  /// Cuts a tablet in two.
  case splitTablet
  /// Makes one of a tablet and its neighbour.
  case mergeTablet
  /// Of all tablets of a table, if they are small.
  case mergeTablets
  /// Turns moves for balance on or off.
  case balance
  /// Raises the cluster version.
  case upgrade
  /// Gives each encrypted node a new key.
  case rotateKeys
  /// Compares a table with its indexes, and its replicas with each other. It changes nothing.
  case check
  /// A request of the commands for backups and branches.
  case backup
  /// A request of `apus standby`, or of a standby to its source.
  case standby
}
