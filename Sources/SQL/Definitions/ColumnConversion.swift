import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// One `ALTER COLUMN … TYPE`, bound to the table as it was when the statement began: every `USING` sees the old row.
struct ColumnConversion {
  let position: Int
  let name: String
  let type: SQLType
  let domain: ColumnDomain?
  let collation: UInt32?
  /// The new value, over the old row.
  var value: Expression
  /// Whether the stored values have to be written again.
  let rewrites: Bool
  /// Whether the column gets other keys in an index, or other operators in an expression.
  let isFarReaching: Bool
  /// Whether each new value equals the old one, so that constraints hold as before.
  let keepsValues: Bool

  init(
    of position: Int, in table: TableDescriptor, to syntax: TypeNameSyntax, collation: [String]?,
    using: ExpressionSyntax?, _ context: BindingContext
  ) throws(SQLError) {
    let old = table.columns[position]
    guard using == nil || !old.isGenerated else {
      throw SQLError(
        SQLState(code: "42611"), "cannot specify USING when altering type of generated column",
        detail: "Column \"\(old.name)\" is a generated column.")
    }
    try context.catalog.requireOutsidePartitionKeys(position, of: table, to: "alter")
    if syntax.names.count == 1, TypeCatalog.isSerial(syntax.names[0]) {
      throw SQLError(.undefinedObject, "type \"\(syntax.names[0])\" does not exist", at: syntax.location)
    }
    let (type, oid) = try context.collate(column: syntax, by: collation, at: syntax.location)
    try context.catalog.requireNestable(type, in: table)
    try TableBuilder.requireStorable(type, in: old.name, at: syntax.location)
    (self.position, name, self.type, domain) = (position, old.name, type, context.domain(syntax))
    self.collation = oid
    var binder = try ExpressionBinder(over: table, clause: "transform expressions", context)
    let stored = Expression.column(position, old.type)
    var own = stored
    // A virtual column is stored here, but has to show what its expression gives in the new type.
    if old.isVirtual, old.type != type, case .generated(let expression, _)? = old.defaultValue {
      own = expression.withoutRecord.beforeAssignment
    }
    let source: Expression
    do throws(SQLError) {
      source = try using.map { using throws(SQLError) in try binder.bindUnsettled(using) } ?? own
    } catch  where error.state == .featureNotSupported {
      // It calls a function that only the session can run.
      binder = try ExpressionBinder(over: table, clause: "transform expressions", context)
      binder.storesRoutines = true
      source = try using.map { using throws(SQLError) in try binder.bindUnsettled(using) } ?? own
    }
    try binder.context.requirePrivileges()
    guard binder.parameters.slots.isEmpty else {
      throw .unsupported(
        "a function of the session in USING", hint: "Change the type first, and UPDATE the column afterwards.",
        at: using?.location)
    }
    guard context.canAssign(source.type, to: type) else {
      let shown = TypeCatalog.format(type.unmodified)
      guard using == nil else {
        throw SQLError(
          .datatypeMismatch,
          "result of USING clause for column \"\(old.name)\" cannot be cast automatically to type \(shown)",
          hint: "You might need to add an explicit cast.")
      }
      throw SQLError(
        .datatypeMismatch, "column \"\(old.name)\" cannot be cast automatically to type \(shown)",
        hint: "You might need to specify \"USING \(Deparser.quoted(old.name))::\(TypeCatalog.format(type))\".")
    }
    let isItself = source.isSame(as: stored) || source.isCast(of: stored, to: type)
    value = try binder.coerce(source, to: type, .assignment, at: using?.location)
    rewrites = !isItself || !old.type.isHeldAlike(as: type)
    isFarReaching = rewrites || old.type.kind != type.kind
    keepsValues = !rewrites || isItself && TypeKind.integers.isSuperset(of: [old.type.kind, type.kind])
  }

  /// Converts what the rows of attached tables have in the column where they were written without it.
  func applyToPartitions(of table: inout TableDescriptor, _ context: BindingContext) throws(SQLError) {
    var column = table.columns[position]
    for (number, storage) in table.partitionStorages.all {
      guard let missing = storage.columns?.columns[column.id]?.missingValue else { continue }
      column.missingValue = missing
      let converted = try applied(to: column, context).missingValue
      table.partitionStorages[number]?.columns?.columns[column.id]?.missingValue = converted
    }
  }

  /// The column as it will be.
  func applied(to old: ColumnDescriptor, _ context: BindingContext) throws(SQLError) -> ColumnDescriptor {
    var column = old
    (column.type, column.domain, column.collation, column.missingValue) = (type, domain, collation, nil)
    column.defaultValue = try converted(old.defaultValue, context)
    if let missing = old.missingValue, !rewrites {
      var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
      column.missingValue = try binder.coerce(.constant(missing, old.type), to: type, .assignment, at: nil)
        .evaluate(row: [], EvaluationContext(statementTime: 0, transactionTime: 0))
    }
    return column
  }

  /// A default or a generation expression, for the new type. `USING` does not apply to it.
  func converted(_ old: DefaultValue?, _ context: BindingContext) throws(SQLError) -> DefaultValue? {
    func requireCast(from kind: TypeKind, of what: String) throws(SQLError) {
      if FunctionCatalog.canCoerce(kind, to: type.kind, .assignment) { return }
      let shown = TypeCatalog.format(type.unmodified)
      throw SQLError(
        .datatypeMismatch, "\(what) for column \"\(name)\" cannot be cast automatically to type \(shown)")
    }
    func assigned(_ value: Expression, _ what: String) throws(SQLError) -> Expression {
      let given = value.withoutRecord.beforeAssignment
      try requireCast(from: given.type.kind, of: what)
      var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
      let assigned = try binder.coerce(given, to: type, .assignment, at: nil)
      return try binder.unrounded(given, assignedAs: assigned).recording(value.recordedFunctions)
    }
    switch old {
    case .expression(let value, let sql): return .expression(try assigned(value, "default"), sql: sql)
    case .generated(let value, let sql): return .generated(try assigned(value, "generation expression"), sql: sql)
    case .nextValue: try requireCast(from: .int8, of: "default")
    case .identity: try SequenceBuilder.requireIdentityType(type, domain: domain, at: nil)
    case .rowID, nil: break
    }
    return old
  }
}

extension SQLType {
  /// Whether every value of this type is stored as the same bytes as it is in the other.
  fileprivate func isHeldAlike(as other: SQLType) -> Bool {
    // Keys hold what the collation makes of a text.
    guard kind.order === other.kind.order else { return false }
    let texts: Set<TypeKind> = [.text, .varchar]
    switch (kind, other.kind) {
    case let (a, b) where texts.isSuperset(of: [a, b]):
      guard case .length(let new) = other.modifier else { return true }
      if case .length(let old) = modifier { return old <= new }
      return false
    case (.int2, .int4), (.int2, .int8), (.int4, .int8): return true
    case let (a, b) where a != b: return false
    case (.numeric, _):
      switch (modifier, other.modifier) {
      case (_, .none): return true
      case (.precisionScale(let precision, let scale), .precisionScale(let newPrecision, let newScale)):
        return scale == newScale && precision <= newPrecision
      default: return false
      }
    default:
      if case .fraction(let new) = other.modifier {
        if case .fraction(let old) = modifier { return old <= new }
        return new == 6
      }
      return modifier == other.modifier || (other.modifier == .none && kind != .char)
    }
  }
}

extension Expression {
  /// Whether it is another expression, perhaps cast to a type.
  fileprivate func isCast(of other: Expression, to type: SQLType) -> Bool {
    guard case .cast(let operand, let target, _) = self, target.kind == type.kind else { return false }
    return target.modifier == .none && (operand.isSame(as: other) || operand.isCast(of: other, to: type))
  }
}
