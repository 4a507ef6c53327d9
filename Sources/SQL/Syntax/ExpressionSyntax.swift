/// A scalar expression as the user wrote it. Locations are byte offsets in the statement's text.
package indirect enum ExpressionSyntax: Sendable {
  case constant(ConstantSyntax, at: Int?)
  /// `a`, `t.a` or `s.t.a`.
  case column([String], at: Int?)
  /// `*` or `t.*`.
  case star([String], at: Int?)
  /// One of the columns that a star stands for, by its place: there may be several of one name.
  case starColumn(scope: Int, position: Int, name: String, at: Int?)
  /// `$n`, from 1.
  case parameter(Int, at: Int?)
  /// An operator with one operand (prefix) or two.
  case operation(String, [ExpressionSyntax], at: Int?)
  case and([ExpressionSyntax], at: Int?)
  case or([ExpressionSyntax], at: Int?)
  case not(ExpressionSyntax, at: Int?)
  case isNull(ExpressionSyntax, isNegated: Bool, at: Int?)
  case isBool(ExpressionSyntax, BooleanTest, at: Int?)
  case isDistinct(ExpressionSyntax, ExpressionSyntax, isNegated: Bool, at: Int?)
  case inList(ExpressionSyntax, [ExpressionSyntax], isNegated: Bool, at: Int?)
  case between(ExpressionSyntax, ExpressionSyntax, ExpressionSyntax, isNegated: Bool, isSymmetric: Bool, at: Int?)
  /// `x op ANY (array)`, or ALL.
  case quantified(String, ExpressionSyntax, ExpressionSyntax, isAll: Bool, at: Int?)
  case caseWhen(
    ExpressionSyntax?, [(condition: ExpressionSyntax, result: ExpressionSyntax, at: Int?)],
    otherwise: ExpressionSyntax?, at: Int?)
  case coalesce([ExpressionSyntax], at: Int?)
  case extremum([ExpressionSyntax], isGreatest: Bool, at: Int?)
  case nullIf(ExpressionSyntax, ExpressionSyntax, at: Int?)
  case cast(ExpressionSyntax, TypeNameSyntax, at: Int?)
  case call(FunctionCallSyntax)
  /// `CURRENT_TIMESTAMP` and its kin, named without `SVFOP_`, with their precision where one is given.
  case valueFunction(String, precision: Int?, at: Int?)
  case row([ExpressionSyntax], at: Int?)
  case array([ExpressionSyntax], at: Int?)
  /// `a[1]`, `a[1:2][3:]`.
  case subscripts(ExpressionSyntax, [SubscriptSyntax], at: Int?)
  /// `(a).b`.
  case field(ExpressionSyntax, String, at: Int?)
  case collate(ExpressionSyntax, [String], at: Int?)
  case subquery(SubquerySyntax)
  /// `DEFAULT` in place of a value.
  case defaultValue(at: Int?)
  /// What the grammar knows and this database does not, by name.
  case unsupported(String, at: Int?)

  package enum BooleanTest: Sendable { case isTrue, isNotTrue, isFalse, isNotFalse, isUnknown, isNotUnknown }
}

/// One pair of brackets behind an expression. A single subscript is `upper`.
package struct SubscriptSyntax: Sendable {
  package var isSlice: Bool
  package var lower: ExpressionSyntax?
  package var upper: ExpressionSyntax?
}

/// A query inside of an expression.
package struct SubquerySyntax: Sendable {
  package enum Kind: Sendable {
    case exists
    /// `(SELECT …)`: one value.
    case scalar
    /// `ARRAY (SELECT …)`.
    case array
    /// `test operator ANY (SELECT …)`, or ALL; `IN` is `= ANY`.
    case quantified(String, test: ExpressionSyntax, isAll: Bool)
  }
  package var kind: Kind
  package var query: SelectSyntax
  /// The same for two that are written alike.
  package var writing: [UInt8]
  package var location: Int?
  /// Set for each column of `SET (a, b) = (SELECT …)`. Its query reads this column, from 1, of the written one, named `assignedRow`.
  package var assignedColumn: Int?
  package static let assignedRow = "source"
}

package enum ConstantSyntax: Hashable, Sendable {
  case integer(Int32)
  /// Any other number, as text.
  case number(String)
  case string(String)
  case bitString(String)
  case boolean(Bool)
  case null
}

package struct FunctionCallSyntax: Sendable {
  package var name: [String]
  package var arguments: [ExpressionSyntax]
  /// Of arguments that were given by name, as `days => 5`; empty for others, and where none was.
  package var argumentNames: [String] = []
  /// `VARIADIC` stands before the last argument.
  package var isVariadic = false
  /// `count(*)`.
  package var isStar = false
  package var isDistinct = false
  package var filter: ExpressionSyntax?
  package var orderBy: [SortSyntax] = []
  /// The order stands behind the arguments: `WITHIN GROUP (ORDER BY …)`.
  package var isWithinGroup = false
  /// `OVER (…)`: a window function.
  package var window: WindowSyntax?
  /// `AS t (a int, b text)` behind a call in FROM.
  package var columnDefinitions: [JSONRecords.Column] = []
  /// Set where the call has the name of a function of SQL/JSON, or is `IS JSON`.
  package var json: JSONSyntax?
  /// The first of its parts that is not supported, as `OVER`.
  package var unsupportedPart: String?
  package var location: Int?

  package init(
    name: [String], arguments: [ExpressionSyntax], argumentNames: [String] = [], isVariadic: Bool = false,
    isStar: Bool = false, isDistinct: Bool = false, filter: ExpressionSyntax? = nil, orderBy: [SortSyntax] = [],
    isWithinGroup: Bool = false, window: WindowSyntax? = nil, unsupportedPart: String? = nil, location: Int? = nil
  ) {
    self.name = name
    self.arguments = arguments
    self.argumentNames = argumentNames
    self.isVariadic = isVariadic
    self.isStar = isStar
    self.isDistinct = isDistinct
    self.filter = filter
    self.orderBy = orderBy
    self.isWithinGroup = isWithinGroup
    self.window = window
    self.unsupportedPart = unsupportedPart
    self.location = location
  }
}

/// The rows that a window function sees, as `PARTITION BY a ORDER BY b ROWS 2 PRECEDING`.
package struct WindowSyntax: Sendable {
  /// The named window that this one is, or adds to.
  package var base: String?
  /// `OVER w`: the named window as it is, with its frame.
  package var isNameAlone = false
  package var partition: [ExpressionSyntax] = []
  package var order: [SortSyntax] = []
  package var frame = WindowFrameSyntax()
  package var location: Int?
}

package struct WindowFrameSyntax: Sendable {
  package enum Bound: Sendable {
    case unbounded
    case currentRow
    /// So many rows before the current one.
    case preceding(ExpressionSyntax)
    case following(ExpressionSyntax)
  }
  package var countsRows = false
  package var start = Bound.unbounded
  package var end = Bound.currentRow
  /// `GROUPS`: offsets count groups of peers.
  package var countsGroups = false
  package var exclusion: Exclusion?

  /// What `EXCLUDE` takes out of the frame.
  package enum Exclusion: String, Sendable {
    case currentRow = "CURRENT ROW"
    case group = "GROUP"
    case ties = "TIES"
  }
}

/// A type's name: parts, modifiers, array bounds.
package struct TypeNameSyntax: Hashable, Sendable {
  package var names: [String]
  package var modifiers: [Int]
  /// A modifier before these that is no number, as in `geometry(Point, 4326)`.
  package var word: String?
  package var isArray: Bool
  package var location: Int?

  package init(names: [String], modifiers: [Int], isArray: Bool, location: Int? = nil) {
    self.names = names
    self.modifiers = modifiers
    self.isArray = isArray
    self.location = location
  }
}

package struct SortSyntax: Sendable {
  package var expression: ExpressionSyntax
  package var isDescending: Bool
  /// Nil where it is not said.
  package var nullsFirst: Bool?
  /// `USING op`.
  package var usingOperator: String?

  package init(expression: ExpressionSyntax, isDescending: Bool, nullsFirst: Bool? = nil, usingOperator: String? = nil)
  {
    self.expression = expression
    self.isDescending = isDescending
    self.nullsFirst = nullsFirst
    self.usingOperator = usingOperator
  }
}

extension ExpressionSyntax {
  /// Where PostgreSQL points for this expression.
  package var location: Int? {
    switch self {
    case .constant(_, let at), .column(_, let at), .star(_, let at), .starColumn(_, _, _, let at),
      .parameter(_, let at), .operation(_, _, let at),
      .and(_, let at), .or(_, let at), .not(_, let at), .isNull(_, _, let at), .isBool(_, _, let at),
      .isDistinct(_, _, _, let at), .inList(_, _, _, let at), .between(_, _, _, _, _, let at),
      .quantified(_, _, _, _, let at), .caseWhen(_, _, _, let at), .coalesce(_, let at), .extremum(_, _, let at),
      .nullIf(_, _, let at), .valueFunction(_, _, let at), .row(_, let at), .array(_, let at),
      .subscripts(_, _, let at),
      .field(_, _, let at),
      .collate(_, _, let at), .defaultValue(let at), .unsupported(_, let at):
      at
    case .cast(let operand, let type, let at): at ?? type.location ?? operand.location
    case .call(let call): call.location
    case .subquery(let subquery): subquery.location
    }
  }

  /// Where the text of this expression begins (the leftmost location in it).
  package var start: Int? {
    switch self {
    case .operation(_, let operands, let at): operands.first.flatMap { min($0.start, at) } ?? at
    case .isNull(let operand, _, let at), .isBool(let operand, _, let at), .inList(let operand, _, _, let at),
      .between(let operand, _, _, _, _, let at), .quantified(_, let operand, _, _, let at),
      .isDistinct(let operand, _, _, let at), .collate(let operand, _, let at):
      min(operand.start, at)
    case .cast(let operand, let type, let at): min(min(operand.start, type.location), at)
    case .and(let operands, let at), .or(let operands, let at): min(operands.first?.start ?? at, at)
    default: location
    }
  }
}

private func min(_ a: Int?, _ b: Int?) -> Int? {
  guard let a, let b else { return a ?? b }
  return Swift.min(a, b)
}

extension ExpressionSyntax {
  /// `*`, `t.*` or `(value).*`.
  package var isStar: Bool {
    switch self {
    case .star, .field(_, "*", _): true
    default: false
    }
  }
}
