import Binder
import Expressions
import Schema
import Syntax
import Values

/// Puts parameters in the place of those literals of a statement whose values matter only when it runs: what a condition compares
/// rows with, what INSERT and UPDATE store, and OFFSET.
///
/// All others stay. The binder reads those of the select list, GROUP BY and ORDER BY. The planner reads LIMIT, those beside a
/// column, as in `data->>'a'`, which an index may have too, and those that decide whether a partial index has the rows.
struct LiteralLifter {
  private let shape: TextShape
  private let context: BindingContext
  /// The names of the columns that the partial indexes of its tables test.
  private var predicateColumns: Set<String> = []
  /// By parameter.
  private(set) var literals: [LiftedLiteral] = []
  private(set) var types: [SQLType] = []

  private static let comparisons: Set = ["=", "<>", "<", "<=", ">", ">=", "~~", "~~*", "!~~", "!~~*", "@>", "<@", "&&"]
  private static let plainFunctions: Set = ["lower", "upper"]

  init(_ shape: TextShape, in context: BindingContext) {
    self.shape = shape
    self.context = context
  }

  /// For each literal of the shape, whether it was lifted.
  var mask: [Bool] {
    var mask = [Bool](repeating: false, count: shape.literals.count)
    for literal in literals { mask[literal.index] = true }
    return mask
  }

  /// - Returns: nil for anything but SELECT, INSERT, UPDATE and DELETE without parameters.
  mutating func lift(_ statement: ParsedScript.Statement) -> ParsedScript.Statement? {
    guard statement.parameterCount == 0, statement.readTime == nil else { return nil }
    var lifted = statement
    switch statement.syntax {
    case .select(let select): lifted.syntax = .select(query(select))
    case .insert(var insert):
      if var source = insert.source {
        source.values = source.values.map { $0.map { value($0) } }
        insert.source = query(source)
      }
      if var conflict = insert.onConflict {
        conflict.assignments = conflict.assignments.map { assignments($0) }
        insert.onConflict = conflict
      }
      lifted.syntax = .insert(insert)
    case .update(var update):
      note(update.relation)
      update.assignments = assignments(update.assignments)
      update.filter = update.filter.map { condition($0) }
      lifted.syntax = .update(update)
    case .delete(var delete):
      note(delete.relation)
      delete.filter = delete.filter.map { condition($0) }
      lifted.syntax = .delete(delete)
    default: return nil
    }
    lifted.parameterCount = literals.count
    return lifted
  }

  private mutating func assignments(_ targets: [TargetSyntax]) -> [TargetSyntax] {
    targets.map { target in
      var target = target
      if target.isWhole { target.value = value(target.value) }
      return target
    }
  }

  private mutating func query(_ select: SelectSyntax) -> SelectSyntax {
    var select = select
    select.from = select.from.map { source($0) }
    select.filter = select.filter.map { condition($0) }
    select.offset = select.offset.map { value($0) }
    let branches = select.setOperation?.branches.map { query($0) }
    if let branches { select.setOperation?.branches = branches }
    return select
  }

  private mutating func source(_ from: FromSyntax) -> FromSyntax {
    switch from {
    case .join(var join):
      (join.left, join.right) = (source(join.left), source(join.right))
      join.condition = join.condition.map { condition($0) }
      return .join(join)
    case .subquery(let select, let alias, let columnAliases, let isLateral):
      return .subquery(query(select), alias: alias, columnAliases: columnAliases, isLateral: isLateral)
    case .relation(let relation):
      note(relation)
      return from
    case .functions, .unsupported: return from
    }
  }

  private mutating func note(_ relation: RelationSyntax) {
    guard let table = context.object(relation) else { return }
    for predicate in table.indexes.compactMap(\.predicate) {
      predicateColumns.formUnion(predicate.expression.columnsUsed.map { table.columns[$0].name })
    }
  }

  private mutating func condition(_ test: ExpressionSyntax) -> ExpressionSyntax {
    switch test {
    case .and(let operands, let at): return .and(operands.map { condition($0) }, at: at)
    case .or(let operands, let at): return .or(operands.map { condition($0) }, at: at)
    case .not(let operand, let at): return .not(condition(operand), at: at)
    case .operation(let name, let operands, let at) where operands.count == 2 && Self.comparisons.contains(name):
      return .operation(
        name, [compared(operands[0], with: operands[1]), compared(operands[1], with: operands[0])], at: at)
    case .inList(let operand, let elements, let isNegated, let at):
      return .inList(operand, elements.map { compared($0, with: operand) }, isNegated: isNegated, at: at)
    case .between(let operand, let low, let high, let isNegated, false, let at):
      return .between(
        operand, compared(low, with: operand), compared(high, with: operand), isNegated: isNegated, isSymmetric: false,
        at: at)
    case .quantified(let name, let operand, let array, let isAll, let at):
      return .quantified(name, operand, compared(array, with: operand), isAll: isAll, at: at)
    case .subquery(var subquery):
      let first = literals.count
      subquery.query = query(subquery.query)
      // Two that are written alike in this text need not be in the next.
      if literals.count > first { subquery.writing += "$\(first)".utf8 }
      return .subquery(subquery)
    default: return test
    }
  }

  private mutating func compared(_ operand: ExpressionSyntax, with other: ExpressionSyntax) -> ExpressionSyntax {
    if case .subquery = operand { return condition(operand) }
    let columns = other.columnNames
    guard operand.columnNames.isEmpty, !columns.isEmpty, predicateColumns.isDisjoint(with: columns) else {
      return operand
    }
    return value(operand)
  }

  private mutating func value(_ expression: ExpressionSyntax) -> ExpressionSyntax {
    switch expression {
    case .constant(let constant, let at?):
      // The parser also joins strings over lines, and folds signs that stand apart.
      guard let literal = shape.literal(at: at), shape.constant(literal).isSame(as: constant),
        !literals.contains(where: { $0.index == literal.index })
      else { return expression }
      literals.append(literal)
      types.append(constant.ownType)
      return .parameter(literals.count, at: at)
    case .cast(let operand, let type, let at) where type.modifiers.isEmpty && type.word == nil:
      return .cast(value(operand), type, at: at)
    case .operation(let name, let operands, let at): return .operation(name, operands.map { value($0) }, at: at)
    case .array(let elements, let at): return .array(elements.map { value($0) }, at: at)
    case .coalesce(let operands, let at): return .coalesce(operands.map { value($0) }, at: at)
    case .call(var call) where call.name.count == 1 && Self.plainFunctions.contains(call.name[0]):
      call.arguments = call.arguments.map { value($0) }
      return .call(call)
    default: return expression
    }
  }
}

extension ExpressionSyntax {
  /// The columns that it reads, as far as `LiteralLifter` looks into it.
  fileprivate var columnNames: [String] {
    switch self {
    case .column(let names, _): names.suffix(1)
    case .cast(let operand, _, _), .collate(let operand, _, _), .subscripts(let operand, _, _): operand.columnNames
    case .operation(_, let operands, _), .array(let operands, _), .coalesce(let operands, _):
      operands.flatMap(\.columnNames)
    case .call(let call): call.arguments.flatMap(\.columnNames)
    default: []
    }
  }
}

extension ConstantSyntax {
  /// Strings are compared by their bytes.
  fileprivate func isSame(as other: ConstantSyntax) -> Bool {
    guard case .string(let text) = self, case .string(let others) = other else { return self == other }
    return text.utf8.elementsEqual(others.utf8)
  }
}
