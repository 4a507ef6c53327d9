import Executor
import Expressions
import Keys
import Plan
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// A value with its type. The type of a row has its fields in the shapes of the routine that holds it.
struct TypedValue {
  var datum: Datum
  var type: SQLType

  init(_ datum: Datum, _ type: SQLType) { (self.datum, self.type) = (datum, type) }
}

/// The type of a variable or a field.
struct Declaration {
  var type: SQLType
  var declared: DeclaredType?
  /// Set for the type `record`: the variable takes the fields of each row that it gets.
  let takesAnyRow: Bool

  init(_ type: SQLType, _ declared: DeclaredType? = nil) {
    (self.type, self.declared, takesAnyRow) = (type, declared, type.isSame(as: .record))
  }
}

extension SQLType {
  /// `==`, without a call for the many types that have no modifier.
  @inline(__always)
  func isSame(as other: SQLType) -> Bool {
    guard kind == other.kind else { return false }
    if case .none = modifier, case .none = other.modifier { return true }
    return modifier == other.modifier
  }
}

/// A function, with what all calls from one place have in common.
final class CallSite {
  let routine: CompiledRoutine
  /// The function's own role and search path.
  let context: FunctionContext
  /// Those of the function in whose body the call stands (`RoutineCall.caller`).
  let around: FunctionContext
  /// Whether even its expressions need another environment than the caller's.
  let hasOwnContext: Bool
  private let isStrict: Bool
  /// Nil for a call in a formula, and for a function that takes nothing from its statement.
  var statement: CallingStatement?
  var isOfFormula = false
  var isOfPolicy = false
  /// What it adds to `pg_trigger_depth()`.
  var triggerDepth = 0

  init(_ routine: CompiledRoutine, of object: TableDescriptor? = nil, within around: FunctionContext = .init()) {
    (self.routine, self.around, isStrict) = (routine, around, routine.function.isStrict)
    context = object.map(FunctionContext.init(of:)) ?? FunctionContext()
    hasOwnContext =
      context != FunctionContext() || around != FunctionContext() || !routine.function.traits.settings.isEmpty
  }

  /// Whether the result is NULL without a run.
  func skips(_ arguments: Row) -> Bool { isStrict && arguments.contains(where: \.isNull) }
}

/// One call of a function: its variables, and where it stands.
final class RoutineFrame {
  /// What its statements read in `READ COMMITTED`.
  enum Snapshot { case forEachStatement, own, ofCaller }

  /// What has to be closed when the program leaves a part of itself, also by an error.
  enum Scope {
    /// A block with handlers. It gets its savepoint when it first needs the session.
    case protection(block: Int, savepoint: Int?)
    /// A handler, with the error of the one around it.
    case handler(around: SQLError?)
    case elements(ElementLoop)
    case rows(RowLoop)
  }

  let site: CallSite
  let routine: CompiledRoutine
  let sink: any ResultSink
  /// The variables by their numbers, then the registers of formulas.
  var values: [Datum]
  private(set) var declarations: [Declaration]
  /// A trigger's transition tables.
  var tables: [(name: String, variable: Int)] = []
  /// Whether a trigger has assigned to `NEW`, be it the same values.
  var hasAssignedToNew = false

  // Where it stands.

  /// In `RoutineCode.instructions`.
  var position = 0
  var value = TypedValue(.null, .text)
  /// Set while a formula makes its calls, with the number of those that are made.
  var formula: Formula?
  private(set) var callCount = 0
  /// The formula's functions that are not volatile see none of the writes behind this mark.
  var beginningOfFormula: SavepointMark?
  /// Of the next command.
  var operands: [TypedValue] = []
  /// What has yet to be assigned, the next one last.
  var assignments: [(value: TypedValue, target: Program.Target)] = []
  /// Whether the session has run `RoutineMachine.checks` for the conversion at hand.
  var hasPassedChecks = false
  var counters: [Counter]
  /// The innermost last.
  var scopes: [Scope] = []
  /// `ROW_COUNT`.
  var rowCount = 0
  /// The error whose handler is running.
  var handled: SQLError?
  /// Whether `RAISE;` has thrown that error again, which has this call in its context already.
  var isRepeatingError = false

  // What it has returned.

  private(set) var result: Datum?
  /// Of a set: the values that are not with the `keeper`.
  private(set) var results: [Datum] = []
  private var resultBytes = 0
  /// Where the caller reads a set as rows, these take its values. Otherwise `memory` has to hold them.
  var keeper: ResultRows?
  var memory: MemoryShare?

  // What the session sets when the call first needs it.

  var entry: FrameEntry?
  /// Of a function in SQL with several statements. PostgreSQL resolves the names of them all before it runs the first.
  var firstPath: SearchPath?
  /// Of the calling statement, for a function that must not see what that has written.
  var beginning: SavepointMark?
  var snapshot = Snapshot.forEachStatement
  /// The catalog at the time of a snapshot that its statements share.
  var catalogOfSnapshot: CatalogSnapshot?
  /// The indexes of its running statement's tables that lack entries in that snapshot.
  var newerIndexes: [TableID] = []
  var isOfPolicy = false
  var mayEndTransaction = false

  /// - Parameter start: a value for each variable; nil for NULLs.
  init(_ site: CallSite, _ arguments: Row, from start: Row? = nil, sink: any ResultSink) {
    let routine = site.routine
    (self.site, self.routine, self.sink) = (site, routine, sink)
    var values = start ?? Row(nulls: routine.rules.count)
    var declarations = routine.declarations
    for (variable, argument, lacksShape) in routine.inputs {
      values[variable] = arguments[argument]
      if lacksShape { declarations[variable].type = routine.type(of: values[variable], declarations[variable].type) }
    }
    if let found = routine.found { values[found] = .bool(false) }
    (self.values, self.declarations) = (values, declarations)
    counters = routine.code.counterCount == 0 ? [] : Array(repeating: Counter(), count: routine.code.counterCount)
  }

  var function: FunctionDescriptor { routine.function }
  var program: Program { _read { yield routine.program } }

  // MARK: - Variables

  /// Begins the life of a variable.
  func declare(_ variable: Int, _ value: TypedValue, as own: DeclaredType? = nil) {
    values[variable] = value.datum
    let old = declarations[variable]
    if old.type.isSame(as: value.type), old.type.kind.hasSameCollation(as: value.type.kind), old.declared == own,
      old.takesAnyRow == old.type.isSame(as: .record)
    {
      return
    }
    declarations[variable] = Declaration(value.type, own)
    routine.declarations[variable] = declarations[variable]
  }

  /// For a variable that takes the type of its value.
  func retype(_ variable: Int, as type: SQLType) {
    if !declarations[variable].type.isSame(as: type) { declarations[variable].type = type }
  }

  @inline(__always)
  func takeValue() -> TypedValue { TypedValue(exchange(&value.datum, with: .null), value.type) }

  func setFound(_ isFound: Bool) { if let found = routine.found { values[found] = .bool(isFound) } }

  /// Sets `ROW_COUNT` and `FOUND`.
  func note(rowCount count: Int) {
    rowCount = count
    setFound(count > 0)
  }

  /// `INTO`: one row variable takes all columns, and any other variable one.
  /// - Parameter row: nil where the query has found none.
  func queue(_ row: Row?, _ fields: [RecordValue.Field], domains: [DeclaredType?] = [], for targets: [Program.Target]) {
    var type: SQLType?
    queue(row ?? Row(nulls: fields.count), fields, domains: domains, for: targets, as: &type)
  }

  /// - Parameter type: of such rows, once it is known.
  func queue(
    _ row: Row, _ fields: [RecordValue.Field], domains: [DeclaredType?], for targets: [Program.Target],
    as type: inout SQLType?
  ) {
    if targets.count == 1, targets[0].fields.isEmpty, declarations[targets[0].variable].type.kind == .record {
      let known = type ?? routine.shapes.type(of: fields, domains: domains)
      type = known
      return assignments.append((TypedValue(.record(RecordValue(row, fields: fields)), known), targets[0]))
    }
    for place in targets.indices.reversed() {
      let value = place < row.count ? TypedValue(row[place], fields[place].type) : TypedValue(.null, .text)
      assignments.append((value, targets[place]))
    }
  }

  // MARK: - Formulas

  func addRegisters(upTo count: Int) { values += repeatElement(.null, count: count - values.count) }

  func finishCall(with result: Datum) {
    guard let formula else { return }
    values[formula.calls[callCount].register] = result
    callCount += 1
  }

  /// Lets go of the results of its calls, as an array that a register holds cannot be changed in place.
  func endFormula() {
    for register in routine.rules.count..<values.count { values[register] = .null }
    (formula, callCount, beginningOfFormula) = (nil, 0, nil)
  }

  // MARK: - Scopes

  /// Whether a block with handlers is running.
  var isProtected: Bool { scopes.contains { if case .protection = $0 { true } else { false } } }

  /// - Returns: false where the session has to close the innermost scope.
  func closeScope() -> Bool {
    switch scopes.last {
    case .protection(_, nil): break
    case .handler(let around): handled = around
    case .elements(let loop): setFound(loop.hasRun)
    case .protection, .rows, nil: return false
    }
    scopes.removeLast()
    return true
  }

  // MARK: - Results

  /// `RETURN` and `RETURN NEXT`.
  func add(result value: Datum) throws(SQLError) {
    guard routine.returnsSet else {
      result = value
      return
    }
    results.append(value)
    resultBytes += MemoryLayout<Datum>.stride + value.heapSizeEstimate
    if let memory, !memory.holds(resultBytes) {
      throw .tooMuchMemory("The result of function \(function.name)", memory)
    }
  }

  var hasResultsToKeep: Bool { resultBytes > 32 << 10 && keeper != nil }

  func keepResults() async throws(SQLError) {
    resultBytes = 0
    try await keeper?.append(exchange(&results, with: []))
  }

  /// The value of its OUT parameters.
  var outputs: Datum {
    let own = routine.outputs.map { values[$0] }
    guard own.count > 1, let fields = routine.shapes.fields(of: routine.result.type), fields.count == own.count else {
      // A function in PL/pgSQL that returns `void` returns the empty text.
      return own.first ?? .text("")
    }
    return .record(RecordValue(own, fields: fields))
  }

  /// Its line in the context of an error.
  var location: String {
    let place = routine.code.places[position]
    guard function.traits.language == .plpgsql else {
      return "SQL function \"\(function.name)\"" + (place.line.map { " statement \($0)" } ?? "")
    }
    let types = function.takesEvent ? "" : function.parameters.map(\.typeName).joined(separator: ",")
    let name = function.name.isEmpty ? "inline_code_block" : "\(SQLText.identifier(function.name))(\(types))"
    return "PL/pgSQL function \(name)" + (place.line.map { " line \($0)" } ?? "")
      + (place.activity.isEmpty ? "" : " " + place.activity)
  }
}

/// The values of a set, as rows. What `work_mem` does not hold goes to a file.
final class ResultRows {
  private var keeper: RowKeeper
  private let make: (Datum) -> Row

  init(_ keeper: RowKeeper, make: @escaping (Datum) -> Row) { (self.keeper, self.make) = (keeper, make) }

  func append(_ values: [Datum]) async throws(SQLError) { try await keeper.append(values.map(make)) }
  func finish() async throws(SQLError) -> KeptRows { try await keeper.finish() }
}

extension SQLError {
  /// The error as it leaves a place in a function. Positions mean nothing outside of it.
  func leaving(_ place: String) -> SQLError {
    var error = self
    error.position = nil
    // A recursion would add a line for each of its levels.
    if context?.utf8.count ?? 0 < 16_384 { error.context = context.map { $0 + "\n" + place } ?? place }
    return error
  }

  func leaving(statement text: String) -> SQLError { leaving("SQL statement \"\(SQLParser.redacted(text))\"") }
}
