import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// A function as one session runs it: as code, and with the plans and formulas of the fragments that have run.
final class CompiledRoutine {
  /// What one compiled form is for: polymorphic functions have one for each list of types, trigger functions for each table.
  struct Key: Hashable {
    var id: TableID
    var types: [TypeKind] = []
    var declared: [DeclaredType?] = []
    var fields: [RecordValue.Field]?
    /// The id of `FunctionDescriptor.inputCollation`.
    var collation: UInt32?
    var table: TableID?
    /// The trigger whose `WHEN` it is, or for whose arguments a built-in function is written.
    var trigger: String?
  }

  /// What an assignment has to know of a variable besides its type.
  struct Rules {
    var isNotNull: Bool
    var isUntyped: Bool
    var isCursor: Bool
    /// Whether it is a trigger's `NEW`.
    var isNew: Bool
  }

  /// With the types of its rows in `shapes`.
  let function: FunctionDescriptor
  let result: Declaration
  let returnsSet: Bool
  let program: Program
  let code: RoutineCode
  /// The fields of all rows that its variables hold. All of its statements share them.
  var shapes: RowShapes
  /// `FOUND`.
  let found: Int?
  /// The variables that get the arguments, and whether the value has to tell the fields of its rows.
  let inputs: [(variable: Int, argument: Int, lacksShape: Bool)]
  let outputs: [Int]
  /// These three by the numbers of the variables.
  let rules: [Rules]
  /// What a frame begins with. It has the types that earlier calls have declared, so that most frames need no copy.
  var declarations: [Declaration]
  /// Of the variables that name a type.
  var namedTypes: [Declaration?]
  /// These two by `Fragment.number`.
  var statements: [CachedStatement?]
  var formulas: [Formula?]
  /// Whether the catalog has changed since it was compiled, or the session keeps it no longer.
  private(set) var isEvicted = false
  /// A function has few of these, so a search beats a hash.
  private var conversionKeys: [Conversion.Key] = []
  private var conversions: [Conversion] = []
  private var rowTypeKeys: [SQLType] = []
  private var rowTypes: [RowType?] = []
  private var catalogNumberOfRowTypes = 0

  /// - Parameter fields: of the rows that it returns, where its declaration does not say them.
  init(
    _ given: FunctionDescriptor, fields: [RecordValue.Field]? = nil, domains: [DeclaredType?] = [],
    in context: BindingContext
  ) throws(SQLError) {
    var function = given
    shapes = context.shapes
    // The caller's statement has listed these fields in shapes of its own.
    function.mapTypes { type, _ in type.holdsRows && type.composite == nil ? SQLType(type.kind) : type }
    function = context.shaped(function)
    let program = try Program(function)
    if let fields { function.result = shapes.type(of: fields, domains: domains) }
    (self.function, self.program, found, returnsSet) = (function, program, program.found, function.returnsSet)
    result = Declaration(function.result, function.declaredResult)
    code = CodeWriter.code(of: program, function)
    rules = program.variables.enumerated().map { number, variable in
      Rules(
        isNotNull: variable.isNotNull, isUntyped: variable.isUntyped, isCursor: variable.cursor != nil,
        isNew: number == program.firstOfTrigger)
    }
    statements = Array(repeating: nil, count: program.fragments.count)
    formulas = Array(repeating: nil, count: program.fragments.count)
    namedTypes = Array(repeating: nil, count: program.variables.count)
    declarations = Array(repeating: Declaration(.text), count: program.variables.count)

    let parameters = function.declaredParameters
    var inputs: [(variable: Int, argument: Int, lacksShape: Bool)] = []
    for (place, declared) in parameters.enumerated() {
      guard let variable = function.traits.language == .sql ? declared.argument : place else { continue }
      let type = declared.parameter.type
      declarations[variable] = Declaration(type, declared.parameter.declared)
      if declared.mode.isInput, let argument = declared.argument {
        inputs.append((variable, argument, type.holdsRows && !type.hasShape))
      }
    }
    (self.inputs, outputs) = (inputs, parameters.indices.filter { parameters[$0].mode.isOutput })
    if let found {
      declarations[found] = Declaration(.boolean)
      // `$0` stands before it.
      declarations[found - 1].type = function.result.representation == .none ? .text : function.result
    }
  }

  /// The formulas of a recursive function would keep it alive.
  func evict() { (isEvicted, formulas) = (true, formulas.map { _ in nil }) }

  /// Nil where the fragment has to be planned.
  func formula(_ fragment: Int, in frame: RoutineFrame, _ environment: RoutineEnvironment) -> Formula? {
    guard let known = formulas[fragment], known.holds(in: frame, environment) else { return nil }
    return known
  }

  func conversion(_ key: Conversion.Key) -> Conversion? {
    conversionKeys.firstIndex {
      $0.from.isSame(as: key.from) && $0.to.isSame(as: key.to) && $0.declared == key.declared
    }
    .map { conversions[$0] }
  }

  func add(_ conversion: Conversion, for key: Conversion.Key) {
    conversionKeys.append(key)
    conversions.append(conversion)
  }

  /// Nil for a type that is no row, or whose fields are not known.
  func rowType(_ type: SQLType, _ environment: RoutineEnvironment) -> RowType? {
    if catalogNumberOfRowTypes != environment.stamp.catalogNumber || rowTypeKeys.count > 100 {
      (catalogNumberOfRowTypes, rowTypeKeys, rowTypes) = (environment.stamp.catalogNumber, [], [])
      shapes = shapes.with(environment.catalog)
    }
    if let place = rowTypeKeys.firstIndex(where: { $0.isSame(as: type) }) { return rowTypes[place] }
    let made = shapes.fields(of: type).map { RowType($0, of: type, in: environment.catalog) }
    rowTypeKeys.append(type)
    rowTypes.append(made)
    return made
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

/// Gives a value the type of a variable.
final class Conversion {
  struct Key {
    var from: SQLType
    var to: SQLType
    var declared: DeclaredType?
  }

  /// Over one column.
  let compiled: CompiledExpression
  let isCostly: Bool
  /// The conversion with the checks of its domain, where these call functions. `compiled` then lacks them.
  let check: Expression?

  init(_ key: Key, in context: BindingContext) throws(SQLError) {
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    var value = try binder.assigned(.parameter(0, key.from), to: key.to, key.declared)
    check = key.declared != nil && value.callsRoutine ? value : nil
    if check != nil { value = try binder.assigned(.parameter(0, key.from), to: key.to, nil) }
    value = value.replacing { if case .parameter(0, let type) = $0 { .column(0, type) } else { nil } }
    (compiled, isCostly) = (CompiledExpression(value), !value.isCheap)
  }
}

/// The fields of a type of rows.
final class RowType {
  let fields: [RecordValue.Field]
  /// One for each field.
  let domains: [DeclaredType?]
  /// Of the first field with each name.
  let places: [String: Int]

  init(_ fields: [RecordValue.Field], of type: SQLType, in catalog: CatalogSnapshot) {
    self.fields = fields
    let columns = type.composite.flatMap { catalog.tables[TableID($0)] }?.visibleColumns ?? []
    domains = fields.indices.map { $0 < columns.count ? columns[$0].domain?.type : nil }
    places = Dictionary(fields.enumerated().map { ($1.name, $0) }) { first, _ in first }
  }
}
