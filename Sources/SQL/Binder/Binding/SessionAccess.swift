import Expressions
import Keys
import Plan
import Schema
import SessionState
import Synchronization
import Syntax
import Values

/// A part of a session's state that calls read or change.
struct SessionValues: Sendable {
  /// Settings that belong to an application, such as `app.tenant`. No other setting depends on one of these.
  var ownSettings: Set<String> = []
  var hasAllSettings = false
  /// What `currval` and `lastval` give.
  var hasSequences = false

  static let all = SessionValues(hasAllSettings: true, hasSequences: true)
  static let settings = SessionValues(hasAllSettings: true)
  static let sequences = SessionValues(hasSequences: true)

  static func setting(named name: Expression) -> SessionValues {
    guard case .constant(.text(let text), _) = name, text.utf8.contains(UInt8(ascii: ".")), !Settings.isBuiltIn(text)
    else { return .settings }
    return SessionValues(ownSettings: [text.lowercased()])
  }

  private var hasSettings: Bool { hasAllSettings || !ownSettings.isEmpty }
  var isEmpty: Bool { !hasSettings && !hasSequences }

  func overlaps(_ other: SessionValues) -> Bool {
    hasSequences && other.hasSequences || hasAllSettings && other.hasSettings || hasSettings && other.hasAllSettings
      || !ownSettings.isDisjoint(with: other.ownSettings)
  }

  mutating func add(_ other: SessionValues) {
    ownSettings.formUnion(other.ownSettings)
    hasAllSettings = hasAllSettings || other.hasAllSettings
    hasSequences = hasSequences || other.hasSequences
  }
}

/// What a statement reads of its session's state, and what it may change there.
struct SessionAccess: Sendable {
  var reads = SessionValues()
  var changes = SessionValues()
  /// The changes that the statement's own calls of `set_config`, `nextval` and `setval` make.
  var directChanges = SessionValues()

  /// Whether it calls a function with statements that may write.
  var callsWriter = false
  /// Whether the query of a volatile function is part of it, which would miss such writes.
  var hasVolatileQuery = false
  /// The volatile functions with statements that it calls.
  var routines: Set<TableID> = []
  /// What these, and the triggers that fire between its rows, do to settings.
  var indirectChanges = SettingChanges.Reach.nothing

  var readsOwnChanges: Bool { reads.overlaps(changes) }

  mutating func add(_ call: SlotSource) {
    reads.add(call.reads)
    directChanges.add(call.directChanges)
    changes.add(call.directChanges)
    switch call {
    case .routine, .fold: if call.isVolatile { (changes, callsWriter) = (.all, true) }
    default: break
    }
    if call.isVolatile, let routine = call.routineID { routines.insert(routine) }
  }
}

/// Gathers the `SessionAccess` of a statement while it is bound.
final class SessionAccessLog: Sendable {
  private let state = Mutex(SessionAccess())

  var access: SessionAccess { state.withLock { $0 } }

  /// Whether it has a `set_config` of a setting that is not the application's own.
  var setsBuiltIn: Bool { state.withLock { $0.directChanges.hasAllSettings } }

  func note(_ call: SlotSource) { state.withLock { $0.add(call) } }

  func noteVolatileQuery() { state.withLock { $0.hasVolatileQuery = true } }

  func noteReadOfSettings() { state.withLock { $0.reads.add(.settings) } }
}

extension SlotSource {
  /// A volatile call runs in its place in any case, so what it reads does not count here.
  var reads: SessionValues {
    switch self {
    case .within(_, let call): call.reads
    case .currentValue, .lastValue, .sequenceState: .sequences
    case .currentSetting(let name, _): .setting(named: name)
    case .routine(let call, _) where call.function.volatility == .stable: .settings
    case .underSettings, .fact(.schema): .settings
    default: SessionValues()
    }
  }

  fileprivate var routineID: TableID? {
    switch self {
    case .within(_, let call): call.routineID
    case .routine(let call, _), .fold(let call, _, _, _): call.id
    default: nil
    }
  }

  fileprivate var directChanges: SessionValues {
    switch self {
    case .within(_, let call): call.directChanges
    case .nextValue, .setValue: .sequences
    case .setConfig(let name, _, _): .setting(named: name)
    default: SessionValues()
    }
  }

  /// Of a call that is not volatile: whether it or one of its arguments can raise an error.
  var mayFail: Bool {
    switch self {
    case .within(_, let call): call.mayFail
    // PostgreSQL looks for the cursor of `CURRENT OF` when the statement begins.
    case .fact, .outerColumn, .cursorKey: false
    case .currentSetting(let name, .constant(.bool(true), _)?): !name.operands.isEmpty
    case .currentSetting(.constant(.text(let name), _), nil): !Settings.isBuiltIn(name)
    default: true
    }
  }
}

extension BindingContext {
  /// - Parameter plan: the statement as it is bound without this knowledge.
  /// - Returns: the statement's access to its session, if a value that is computed before the statement could be wrong.
  func accessNeedingOrder(in syntax: StatementSyntax, boundAs plan: BoundStatement) -> SessionAccess? {
    var access = sessionLog.access
    let hasEarlyEffect = plan.slots.contains(where: \.isVolatile)
    if !access.changes.isEmpty, syntax.writtenRelations.contains(where: { defaultsReadSettings(of: $0.relation) }) {
      access.reads.add(.settings)
    }
    if plan.runsRoutines, !isForDefinition, names == nil, !syntax.isOneCall {
      let tables = syntax.writtenRelations.compactMap { object($0.relation) }
      access.indirectChanges = SettingChanges.reach(of: access.routines, writing: tables, in: self)
      if access.indirectChanges != .nothing { access.changes.add(.settings) }
      if access.indirectChanges == .builtIn
        || access.indirectChanges == .own
          && syntax.writtenRelations.contains(where: { defaultsReadSettings(of: $0.relation) })
      {
        access.reads.add(.settings)
      }
    }
    // An expression that stands before the call gets its settings in the next row.
    if sessionLog.setsBuiltIn, !syntax.computesEachCallOnce { access.reads.add(.settings) }
    let missesWrites = access.callsWriter && access.hasVolatileQuery
    guard hasEarlyEffect || missesWrites || !access.reads.isEmpty, !isForDefinition, names == nil else { return nil }
    var ofTables = SessionValues()
    for write in syntax.writtenRelations {
      ofTables.add(changes(writing: write.relation, inserts: write.inserts, runsRoutines: plan.runsRoutines))
    }
    access.changes.add(ofTables)
    if access.readsOwnChanges || missesWrites { return access }
    return hasEarlyEffect && !(syntax.computesEachCallOnce && ofTables.isEmpty) ? access : nil
  }

  private func defaultsReadSettings(of relation: RelationSyntax) -> Bool {
    guard let object = object(relation) else { return false }
    let table = object.partition.flatMap { catalog.tables[$0.table] } ?? object
    return table.view != nil
      || table.columns.contains {
        if case .expression(let value, _)? = $0.insertedDefault { value.storedNeedsCatalog } else { false }
      }
  }

  /// What a table's defaults, checks and triggers may change. `AFTER` triggers come behind all expressions of the statement.
  private func changes(writing relation: RelationSyntax, inserts: Bool, runsRoutines: Bool) -> SessionValues {
    guard let object = object(relation) else { return SessionValues() }
    let table = object.partition.flatMap { catalog.tables[$0.table] } ?? object
    let isView = table.view != nil
    if runsRoutines,
      isView || table.triggers.contains(where: { $0.timing != .after }) || catalog.hasPartitionTriggers(table)
        || table.hasRoutineDefaults || table.hasRoutineChecks
    {
      return .all
    }
    return inserts && (isView || table.columns.contains(where: \.defaultTakesNumber)) ? .sequences : SessionValues()
  }
}

extension ColumnDescriptor {
  fileprivate var defaultTakesNumber: Bool {
    switch insertedDefault {
    case .nextValue?, .identity?: true
    case .expression(let value, _)?: value.contains { if case .call(.nextValue, _, _) = $0 { true } else { false } }
    case .generated?, .rowID?, nil: false
    }
  }
}

extension StatementSyntax {
  fileprivate var writtenRelations: [(relation: RelationSyntax, inserts: Bool)] {
    func parts(_ with: WithSyntax?) -> [(relation: RelationSyntax, inserts: Bool)] {
      (with?.tables ?? []).flatMap { $0.change?.writtenRelations ?? [] }
    }
    switch self {
    case .select(let select): return parts(select.with)
    case .insert(let insert): return parts(insert.with) + [(insert.relation, true)]
    case .update(let update): return parts(update.with) + [(update.relation, false)]
    case .delete(let delete): return parts(delete.with) + [(delete.relation, false)]
    case .merge(let merge): return parts(merge.with) + [(merge.relation, true)]
    case .explain(let inner, _): return inner.writtenRelations
    default: return []
    }
  }

  /// Whether it computes nothing behind the call of one function.
  fileprivate var isOneCall: Bool {
    switch self {
    case .select(let select):
      if select.items.count == 1, case .call = select.items[0].value { computesEachCallOnce } else { false }
    case .call: true
    default: false
    }
  }

  /// Whether it reaches each call outside of branches and subqueries exactly once, in the order of its text.
  fileprivate var computesEachCallOnce: Bool {
    switch self {
    case .select(let select): select.with == nil && select.isItemsAlone
    case .insert(let insert): insert.with == nil && insert.source.map { $0.with == nil && $0.isItemsAlone } ?? true
    case .call: true
    default: false
    }
  }
}
