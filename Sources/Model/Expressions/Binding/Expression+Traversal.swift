import Values

extension Expression {
  /// The operands, in the order of evaluation.
  package var operands: [Expression] {
    switch self {
    case .constant, .column, .placeholder, .parameter: []
    case .call(_, let arguments, _): arguments
    case .cast(let operand, _, _), .not(let operand), .isNull(let operand), .isBool(let operand, _),
      .inSession(_, let operand):
      [operand]
    case .and(let operands), .or(let operands): operands
    case .coalesce(let operands, _), .greatest(let operands, _), .least(let operands, _): operands
    case .isDistinct(let left, let right), .quantified(_, let left, let right, _): [left, right]
    case .when(let clauses, let otherwise, _):
      clauses.flatMap { [$0.condition, $0.result] } + (otherwise.map { [$0] } ?? [])
    case .inList(let operand, let elements): [operand] + elements
    }
  }

  /// The same node over other operands.
  package func mapOperands(_ map: (Expression) -> Expression) -> Expression {
    switch self {
    case .constant, .column, .placeholder, .parameter: self
    case .call(let id, let arguments, let type): .call(id, arguments.map(map), type)
    case .cast(let operand, let type, let isExplicit): .cast(map(operand), to: type, isExplicit: isExplicit)
    case .and(let operands): .and(operands.map(map))
    case .or(let operands): .or(operands.map(map))
    case .not(let operand): .not(map(operand))
    case .isNull(let operand): .isNull(map(operand))
    case .isBool(let operand, let expected): .isBool(map(operand), expected: expected)
    case .isDistinct(let left, let right): .isDistinct(map(left), map(right))
    case .when(let clauses, let otherwise, let type):
      .when(
        clauses.map { WhenClause(condition: map($0.condition), result: map($0.result)) },
        otherwise: otherwise.map(map), type)
    case .coalesce(let operands, let type): .coalesce(operands.map(map), type)
    case .greatest(let operands, let type): .greatest(operands.map(map), type)
    case .least(let operands, let type): .least(operands.map(map), type)
    case .inList(let operand, let elements): .inList(map(operand), elements.map(map))
    case .quantified(let id, let operand, let array, let isAll): .quantified(id, map(operand), map(array), isAll: isAll)
    case .inSession(let session, let operand): .inSession(session, map(operand))
    }
  }

  /// Whether any node, this one included, satisfies a condition.
  package func contains(where condition: (Expression) -> Bool) -> Bool {
    condition(self) || hasOperand { $0.contains(where: condition) }
  }

  /// As `operands.contains(where:)`. The usual nodes need no list for it.
  package func hasOperand(where condition: (Expression) -> Bool) -> Bool {
    switch self {
    case .constant, .column, .placeholder, .parameter: false
    case .call(_, let arguments, _): arguments.contains(where: condition)
    case .cast(let operand, _, _): condition(operand)
    default: operands.contains(where: condition)
    }
  }

  /// Whether operands nest more than `depth` levels. Looks no deeper than that.
  package func isDeeper(than depth: Int) -> Bool {
    depth <= 0 || hasOperand { $0.isDeeper(than: depth - 1) }
  }

  /// Whether it has more nodes than that, counted as often as they occur. Looks at no more.
  package func isLarger(than count: Int) -> Bool {
    var left = count
    func fits(_ expression: Expression) -> Bool {
      left -= 1
      return left >= 0 && !expression.hasOperand { !fits($0) }
    }
    return !fits(self)
  }

  /// The operands of a top-level AND, or the expression alone.
  package var conjuncts: [Expression] {
    if case .and(let operands) = self { return operands.flatMap(\.conjuncts) }
    return [self]
  }

  /// Whether it reads a column or a placeholder, and so may differ from row to row.
  package var readsColumns: Bool {
    contains { node in
      switch node {
      case .column, .placeholder: true
      default: false
      }
    }
  }

  /// The positions of the columns that it reads.
  package var columnsUsed: Set<Int> {
    var columns: Set<Int> = []
    collectColumns(into: &columns)
    return columns
  }

  private func collectColumns(into columns: inout Set<Int>) {
    if case .column(let index, _) = self { columns.insert(index) }
    for operand in operands { operand.collectColumns(into: &columns) }
  }

  /// The types of users that it has to do with.
  var ownTypes: Set<SQLType> {
    operands.reduce(type.ownObject == nil ? [] : [type]) { $0.union($1.ownTypes) }
  }

  package var containsParameter: Bool { contains { if case .parameter = $0 { true } else { false } } }

  /// Whether it may give another result for the same row within one statement.
  package var isVolatile: Bool { volatility == .volatile }

  /// The most changeable of what it consists of.
  package var volatility: Volatility {
    if case .inSession(let session, let node) = self, session.isFixed {
      return node.operands.map(\.volatility).max() ?? .immutable
    }
    return operands.reduce(ownVolatility) { max($0, $1.volatility) }
  }

  /// That of this node alone.
  var ownVolatility: Volatility {
    switch self {
    // `text || anynonarray` and its mirror image are casts to text.
    case .call(let id, let operands, _) where id.rawValue == 2003 || id.rawValue == 2004:
      operands.map { $0.type.composite == nil ? Cast.volatility(from: $0.type.kind, to: .text) : .stable }.max()
        ?? .stable
    case .call(_, let operands, _) where isAgeOfInstants && !operands.allSatisfy(\.isConstant): .stable
    // A function that this node does not know may be anything.
    case .call(let id, _, _), .quantified(let id, _, _, _): FunctionCatalog.function(id)?.volatility ?? .volatile
    case .cast(let operand, let type, _) where type.composite != nil || operand.type.composite != nil: .stable
    // A row is written field by field.
    case .cast(let row, let type, _) where (row.type.kind.element ?? row.type.kind) == .record && type.kind.isText:
      row.contains { $0.type.composite != nil || Cast.volatility(from: $0.type.kind, to: .text) == .stable }
        ? .stable : .immutable
    case .cast(let operand, let type, _): Cast.volatility(from: operand.type.kind, to: type.kind)
    case .parameter: .stable
    default: .immutable
    }
  }

  /// The same over columns at other positions.
  package func mapColumns(_ position: (Int) -> Int) -> Expression {
    if case .column(let index, let type) = self { return .column(position(index), type) }
    return mapOperands { $0.mapColumns(position) }
  }
}

extension Cast {
  /// Conversions between text and what is written by settings, and those that need the session's zone, are stable.
  static func volatility(from: TypeKind, to: TypeKind) -> Volatility {
    if from.element != nil || to.element != nil {
      return volatility(from: from.element ?? from, to: to.element ?? to)
    }
    if from == to || from.isText && to.isText { return .immutable }
    func dependsOnSettings(_ type: TypeKind) -> Bool {
      type.category == "D" || type.category == "T" || type == .float4 || type == .float8 || type == .bytea
        || type.isObjectName || type.rangeSubtype?.category == "D"
    }
    if [.point, .box, .polygon].contains(from) && to.isText { return .stable }
    if from.isSpatial || to.isSpatial { return .immutable }
    if from == .time && to.isText || from.isText && [.bytea, .float4, .float8].contains(to) { return .immutable }
    if from.isText || to.isText { return dependsOnSettings(from) || dependsOnSettings(to) ? .stable : .immutable }
    return (from == .timestampTZ) != (to == .timestampTZ) || to == .timeTZ ? .stable : .immutable
  }
}
