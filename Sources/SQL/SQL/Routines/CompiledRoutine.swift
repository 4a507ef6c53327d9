import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import Syntax
import Values

/// A function as one session runs it: parsed, and with the plans of the statements that have run. Lives on its session's loop.
final class CompiledRoutine {
  /// What one compiled form is for: polymorphic functions have one for each list of types, trigger functions for each table.
  struct Key: Hashable {
    var id: TableID
    var types: [TypeKind] = []
    var fields: [RecordValue.Field]?
    var table: TableID?
    /// The trigger whose `WHEN` it is, or for whose arguments a built-in function is written.
    var trigger: String?
  }

  struct Conversion: Hashable {
    var from: SQLType
    var to: SQLType
    var declared: DeclaredType?
  }

  /// With the types of its rows in `shapes`.
  var function: FunctionDescriptor
  let program: Program
  /// The fields of all rows that its variables hold. All of its statements share them.
  var shapes: RowShapes
  let parameters: [FunctionDescriptor.Declared]
  /// By `Fragment.number`.
  var statements: [CachedStatement?]
  /// Expressions over one column.
  var conversions: [Conversion: Expression] = [:]
  /// Of the variables that name a type, by their numbers.
  var types: [Int: (type: SQLType, declared: DeclaredType?)] = [:]

  init(_ given: FunctionDescriptor, fields: [RecordValue.Field]? = nil, in context: BindingContext) throws(SQLError) {
    var function = given
    shapes = context.shapes
    // The caller's statement has listed these fields in shapes of its own.
    function.mapTypes { type, _ in type.holdsRows && type.composite == nil ? SQLType(type.kind) : type }
    function = context.shaped(function)
    if let fields { function.result = shapes.type(of: fields) }
    self.function = function
    parameters = function.declaredParameters
    program = try Program(function)
    statements = Array(repeating: nil, count: program.fragmentCount)
  }

  /// The type of a value that may come from another statement, with its fields in this routine's shapes.
  func type(of value: Datum, _ known: SQLType) -> SQLType {
    guard known.holdsRows, known.composite == nil else { return known }
    switch value {
    case .record(let row):
      return shapes.type(of: zip(row.fields, row.values).map { .init(name: $0.name, type: type(of: $1, $0.type)) })
    case .array(let array):
      return SQLType(known.kind, type(of: array.elements.first { !$0.isNull } ?? .null, .record).modifier)
    default: return SQLType(known.kind)
    }
  }
}

/// What a session knows of the functions that it runs.
final class RoutineState {
  private var catalog: CatalogSnapshot?
  private var compiled: [CompiledRoutine.Key: CompiledRoutine] = [:]
  /// The functions that are running, the innermost last.
  var frames: [RoutineFrame] = []
  var triggerDepth = 0
  let lockedVersions = LockedVersions()
  /// Whether the statement that a function is starting may end the transaction.
  var allowsTransactionEnd = false
  /// The portals of the running `FOR` loops, which outlive a `COMMIT`.
  var loopPortals: [Portal] = []
  var unnamedPortalCount = 0
  var stepCount = 0
  /// How many statements have read the snapshot of a function's caller.
  var sharedReadCount = 0

  private static let countMax = 1_000

  /// Whether the running statement belongs to a function whose statements all read one snapshot.
  var keepsSnapshot: Bool { frames.last.map { $0.snapshot != .forEachStatement } ?? false }

  /// Counts a step of a function. Now and then the loop gets a turn, and a cancelled statement ends.
  func step() async throws(SQLError) {
    stepCount &+= 1
    if stepCount.isMultiple(of: 32) { try await Pace.breathe() }
  }

  func routine(
    _ key: CompiledRoutine.Key, in current: CatalogSnapshot, _ compile: () throws(SQLError) -> CompiledRoutine
  ) throws(SQLError) -> CompiledRoutine {
    if catalog !== current || compiled.count >= Self.countMax { (catalog, compiled) = (current, [:]) }
    if let known = compiled[key] { return known }
    let made = try compile()
    compiled[key] = made
    return made
  }
}
