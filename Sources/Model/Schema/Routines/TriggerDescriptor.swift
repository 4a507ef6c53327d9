import Coding
import Expressions
import Keys
import Values

/// A trigger of a table or a view. The session of the writing statement fires it; tablets know nothing of it.
package struct TriggerDescriptor: Sendable {
  package enum Timing: UInt8, Sendable {
    case before = 1
    case after = 2
    case instead = 3

    package var words: String { self == .before ? "BEFORE" : self == .after ? "AFTER" : "INSTEAD OF" }
  }

  /// With its bit in `pg_trigger.tgtype`, in the order of `pg_get_triggerdef`.
  package enum Operation: UInt8, Coded, Sendable, CaseIterable {
    case insert = 4
    case delete = 8
    case update = 16
    case truncate = 32

    package var word: String {
      switch self {
      case .insert: "INSERT"
      case .delete: "DELETE"
      case .update: "UPDATE"
      case .truncate: "TRUNCATE"
      }
    }
  }

  /// The letters of `pg_trigger.tgenabled`: under which `session_replication_role` it fires.
  package enum Enabling: UInt8, Sendable {
    case origin = 0x4f
    case replica = 0x52
    case always = 0x41
    case disabled = 0x44
  }

  package var name: String
  package var function: TableID
  package var timing: Timing
  package var operations: [Operation]
  package var isForEachRow: Bool
  /// `UPDATE OF`, by `ColumnDescriptor.id`.
  package var columns: [UInt16] = []
  /// `WHEN`, as SQL that names columns by their ids: `new."#3"`.
  package var condition: String?
  /// The columns and the functions of users that the condition names.
  package var conditionColumns: [UInt16] = []
  package var conditionFunctions: [TableID] = []
  package var arguments: [String] = []
  /// The names of its transition tables.
  package var oldTable: String?
  package var newTable: String?
  /// Set for a constraint trigger.
  package var deferral: ConstraintDeferral?
  package var enabling = Enabling.origin
  /// Not stored: set where the trigger of a partition stands among those of its table (`withPartitionTriggers`).
  package var owner: (partition: TableID, scope: PartitionScope)?

  package init(name: String, function: TableID, timing: Timing, operations: [Operation], isForEachRow: Bool) {
    self.name = name
    self.function = function
    self.timing = timing
    self.operations = operations
    self.isForEachRow = isForEachRow
  }

  /// The functions of users that it needs.
  package var functions: [TableID] { (builtIn == nil ? [function] : []) + conditionFunctions.filter { $0 != function } }
  package var hasTransitionTable: Bool { oldTable != nil || newTable != nil }

  package func reads(column: UInt16) -> Bool { columns.contains(column) || conditionColumns.contains(column) }

  /// The condition with the names that the table's columns have now.
  package func condition(on table: TableDescriptor) -> String? {
    condition.map { stored in
      conditionColumns.reduce(stored) { text, id in
        text.replacingBytes(".\"#\(id)\"", with: "." + SQLText.identifier(table.column(id: id)?.name ?? ""))
      }
    }
  }
}

extension TableDescriptor {
  /// The triggers that an operation fires, in the order of their names.
  /// - Parameters:
  ///   - assigned: the positions of the columns that an update sets.
  ///   - isReplica: whether `session_replication_role` is `replica`.
  package func triggers(
    for operation: TriggerDescriptor.Operation, assigned: [Int] = [], isReplica: Bool
  ) -> [TriggerDescriptor] {
    triggers.filter { trigger in
      if operation == .update, trigger.builtIn == .updateSearchVector || trigger.builtIn == .updateSearchVectorByColumn,
        case let texts = trigger.arguments.dropFirst(2), !texts.isEmpty,
        !assigned.contains(where: { texts.contains(columns[$0].name) })
      {
        // These keep the stored vector, or the one that the update sets, unless it also sets one of the texts.
        return false
      }
      return trigger.operations.contains(operation)
        && (trigger.enabling == .always || trigger.enabling == (isReplica ? .replica : .origin))
        && (operation != .update || trigger.columns.isEmpty
          || assigned.contains { trigger.columns.contains(columns[$0].id) } || watchesRegeneratedColumn(trigger))
    }
  }

  /// Behind a `BEFORE` row trigger, an update sets all generated columns.
  private func watchesRegeneratedColumn(_ trigger: TriggerDescriptor) -> Bool {
    columns.contains { $0.isGenerated && trigger.columns.contains($0.id) }
      && triggers.contains { $0.timing == .before && $0.isForEachRow && $0.operations.contains(.update) }
  }

  package func trigger(named name: String) -> TriggerDescriptor? {
    triggers.first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  /// Adds a trigger, or replaces the one of its name.
  package mutating func put(_ trigger: TriggerDescriptor) {
    triggers.removeAll { $0.name.utf8.elementsEqual(trigger.name.utf8) }
    let place = triggers.count { $0.name.utf8.lexicographicallyPrecedes(trigger.name.utf8) }
    triggers.insert(trigger, at: place)
  }

  package mutating func removeTrigger(named name: String) {
    triggers.removeAll { $0.name.utf8.elementsEqual(name.utf8) }
    comments[.trigger(name)] = nil
  }

  /// The conditions of its checks, and of those of its domains, that only a session can evaluate.
  package var routineChecks: [Expression] {
    checks.compactMap(\.expression.conditionForSession)
      + columns.flatMap { $0.domain?.rules.compactMap(\.conditionForSession) ?? [] }
  }

  package var hasRoutineChecks: Bool {
    checks.contains { $0.isEnforced && $0.expression.conditionForSession != nil }
      || columns.contains { $0.domain?.needsSession == true }
  }

  package var hasRoutineDefaults: Bool {
    columns.contains { if case .expression(let value, _)? = $0.insertedDefault { value.callsRoutine } else { false } }
  }
}

extension Expression {
  /// Whether it has a stored call that only a session can run.
  package var callsRoutine: Bool { contains { if case .call(.routine, _, _) = $0 { true } else { false } } }

  /// Whether only a session can evaluate the condition of a check.
  package var needsSession: Bool {
    // Tablets do not know the labels of enumerations.
    callsRoutine || storedNeedsCatalog
      || contains { node in
        ([node] + node.operands).contains { ($0.type.kind.element ?? $0.type.kind).enumeration != nil }
          && node.volatility != .immutable
      }
  }

  /// The condition of a check as it is stored. Where it needs a session, it is true for all other readers.
  package var leftToSession: Expression {
    needsSession ? .coalesce([.constant(.bool(true), .boolean), self], .boolean) : self
  }

  package var conditionForSession: Expression? {
    guard case .coalesce(let operands, _) = withoutRecord, operands.count == 2, operands[0].isConstant, needsSession
    else { return nil }
    return operands[1]
  }
}

extension TriggerDescriptor: Record {
  package static var blank: Self {
    Self(name: "", function: TableID(0), timing: .before, operations: [], isForEachRow: false)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&function)
    try coder.byte(&timing)
    try coder.field(&operations)
    try coder.field(&isForEachRow)
    try coder.field(&columns)
    try coder.storedSQL(&condition)
    try coder.field(&conditionColumns)
    try coder.field(&conditionFunctions)
    try coder.field(&arguments)
    try coder.field(&oldTable)
    try coder.field(&newTable)
    try coder.field(&deferral)
    try coder.byte(&enabling)
  }
}
