import Executor
import Runtime
import Schema
import Syntax
import Values

/// A value with its type. The type of a row has its fields in the shapes of the routine that holds it.
struct TypedValue {
  var datum: Datum
  var type: SQLType

  init(_ datum: Datum, _ type: SQLType) { (self.datum, self.type) = (datum, type) }
}

/// One call of a function: its variables, and where it stands. Lives on its session's loop.
final class RoutineFrame {
  /// What its statements read in `READ COMMITTED`.
  enum Snapshot { case forEachStatement, own, ofCaller }

  let routine: CompiledRoutine
  let sink: any ResultSink
  /// Of the calling statement, for a function that must not see what that has written.
  var beginning: SavepointMark?
  var snapshot = Snapshot.forEachStatement
  /// The catalog at the time of a snapshot that its statements share.
  var catalogOfSnapshot: CatalogSnapshot?
  /// Gives the calling statement its snapshot back, where the function has had others.
  var resumeCaller: (@Sendable () -> Void)?
  /// These three by the numbers of the variables.
  var values: [Datum]
  var types: [SQLType]
  var declared: [DeclaredType?]
  /// The variables of type `record`, which take the fields of each row that they get.
  var records: Set<Int> = []
  /// A trigger's transition tables.
  var tables: [(name: String, variable: Int)] = []
  /// Whether a trigger has assigned to `NEW`, be it the same values.
  var hasAssignedToNew = false

  /// What it has returned: one value, or a set.
  private(set) var results: [Datum] = []
  private var resultBytes = 0
  private let memory: MemoryShare
  /// Set where the caller reads the set as rows. Its values go there, and not into `results`.
  var rows: (keeper: RowKeeper, make: (Datum) -> Row)?
  var isOfPolicy = false

  var current: Program.Statement?
  /// `ROW_COUNT`.
  var rowCount = 0
  /// The error whose handler is running.
  var handled: SQLError?
  /// Whether `RAISE;` has thrown that error again, which has this call in its context already.
  var isRepeatingError = false
  var mayEndTransaction = false
  /// How many blocks with handlers are running.
  var protectedDepth = 0

  init(_ routine: CompiledRoutine, sink: any ResultSink, memory: MemoryShare) {
    (self.routine, self.sink, self.memory) = (routine, sink, memory)
    let count = routine.program.variables.count
    values = Array(repeating: .null, count: count)
    types = Array(repeating: .text, count: count)
    declared = Array(repeating: nil, count: count)
  }

  var function: FunctionDescriptor { routine.function }
  var program: Program { routine.program }

  /// Begins the life of a variable.
  func declare(_ variable: Int, _ value: TypedValue, as own: DeclaredType? = nil) {
    (values[variable], types[variable], declared[variable]) = (value.datum, value.type, own)
    if value.type == .record { records.insert(variable) }
  }

  func setFound(_ isFound: Bool) { if let found = program.found { values[found] = .bool(isFound) } }

  func add(result: Datum) throws(SQLError) {
    results.append(result)
    guard function.returnsSet else { return }
    resultBytes += MemoryLayout<Datum>.stride + result.heapSizeEstimate
    guard memory.holds(resultBytes) else { throw .tooMuchMemory("The result of function \(function.name)", memory) }
  }

  /// `RETURN` and `RETURN NEXT`.
  func yield(_ result: Datum) async throws(SQLError) {
    guard var taken = rows.take() else { return try add(result: result) }
    defer { rows = taken }
    try await taken.keeper.append([taken.make(result)])
  }

  /// The value of its OUT parameters.
  var outputs: Datum {
    let own = routine.parameters.indices.filter { routine.parameters[$0].mode.isOutput }.map { values[$0] }
    guard own.count > 1, let fields = routine.shapes.fields(of: function.result), fields.count == own.count else {
      // A function in PL/pgSQL that returns `void` returns the empty text.
      return own.first ?? .text("")
    }
    return .record(RecordValue(own, fields: fields))
  }

  /// Its line in the context of an error.
  var location: String {
    guard function.traits.language == .plpgsql else {
      return "SQL function \"\(function.name)\"" + (current.map { " statement \($0.line)" } ?? "")
    }
    let types = function.parameters.map(\.typeName).joined(separator: ",")
    let name = function.name.isEmpty ? "inline_code_block" : "\(SQLText.identifier(function.name))(\(types))"
    return "PL/pgSQL function \(name)" + (current.map { " line \($0.line) at \($0.action.name)" } ?? "")
  }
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
}

extension Program.Action {
  /// As PostgreSQL names the statement in the context of an error.
  fileprivate var name: String {
    switch self {
    case .block: "statement block"
    case .assign: "assignment"
    case .choose(_, let otherwise): otherwise == nil ? "CASE" : "IF"
    case .loop(_, .while(let condition), _): condition == nil ? "LOOP" : "WHILE"
    case .loop(_, .integers, _): "FOR with integer loop variable"
    case .loop(_, .rows(_, .written), _): "FOR over SELECT rows"
    case .loop(_, .rows, _): "FOR over EXECUTE statement"
    case .loop(_, .cursor, _): "FOR over cursor"
    case .loop(_, .elements, _): "FOREACH over array"
    case .exit(let isContinue, _, _): isContinue ? "CONTINUE" : "EXIT"
    case .return, .result: "RETURN"
    case .returnNext: "RETURN NEXT"
    case .returnQuery: "RETURN QUERY"
    case .raise: "RAISE"
    case .assert: "ASSERT"
    case .execute(.dynamic, _, _): "EXECUTE"
    case .execute: "SQL statement"
    case .perform: "PERFORM"
    case .diagnostics(let isStacked, _): isStacked ? "GET STACKED DIAGNOSTICS" : "GET DIAGNOSTICS"
    case .open: "OPEN"
    case .fetch(_, _, _, let targets): targets.isEmpty ? "MOVE" : "FETCH"
    case .close: "CLOSE"
    case .endTransaction(let commits, _): commits ? "COMMIT" : "ROLLBACK"
    }
  }
}
