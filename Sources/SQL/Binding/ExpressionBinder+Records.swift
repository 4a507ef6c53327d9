import Expressions
import Schema
import Values

/// Rows as values: `ROW(a, b)`, and the name of a relation where a value is wanted.
extension ExpressionBinder {
  /// The columns of what is written as a row; nil for all else.
  func rowElements(of syntax: ExpressionSyntax) -> [ExpressionSyntax]? {
    switch syntax {
    case .row(let elements, _): elements
    case .column, .star: namedRow(syntax).map { $0.columns.map(\.value) }
    default: nil
    }
  }

  mutating func record(_ elements: [ExpressionSyntax], at location: Int?) throws(SQLError) -> Expression {
    var values: [Expression] = []
    for element in elements {
      if case .star = element, let row = namedRow(element) {
        for column in row.columns { values.append(try bindUnsettled(column.value)) }
      } else {
        values.append(try bindUnsettled(element))
      }
    }
    return try record(values, names: values.indices.map { "f\($0 + 1)" })
  }

  /// The row that a relation's name stands for; nil where no relation has this name, or a column has it.
  mutating func wholeRow(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression? {
    guard let row = namedRow(syntax) else { return nil }
    var values: [Expression] = []
    for column in row.columns { values.append(try bindUnsettled(column.value)) }
    let record = try record(values, names: row.columns.map(\.name))
    guard row.scope.isOptional, !values.isEmpty else { return record }
    // Behind an outer join there may be no row, which is another thing than a row of NULLs. Such a row counts as none here.
    return .when(
      [WhenClause(condition: .and(values.map { .isNull($0) }), result: .constant(.null, .record))], otherwise: record,
      .record)
  }

  /// What one field of a row is; nil where the row is made elsewhere.
  func field(_ name: String, of record: Expression) -> Expression? {
    switch record {
    case .call(.record, let arguments, _):
      guard case .constant(.array(let names), _)? = arguments.first else { return nil }
      let place = names.elements.firstIndex { if case .text(name) = $0 { true } else { false } }
      return place.map { arguments[$0 + 1] }
    case .when(_, let record?, _): return field(name, of: record)
    default: return nil
    }
  }

  mutating func record(_ values: [Expression], names: [String]) throws(SQLError) -> Expression {
    var arguments: [Expression] = [.constant(.array(ArrayValue(names.map { .text($0) }, of: .text)), .textArray)]
    for value in values {
      arguments.append(value.type.kind == .unknown ? try coerce(value, to: .text, .implicit, at: nil) : value)
    }
    return .call(.record, arguments, .record)
  }

  private func namedRow(
    _ syntax: ExpressionSyntax
  ) -> (scope: Scope, columns: [(name: String, value: ExpressionSyntax)])? {
    let (names, location, isStar): ([String], Int?, Bool)
    switch syntax {
    case .star(let written, let at): (names, location, isStar) = (written, at, true)
    case .column(let written, let at): (names, location, isStar) = (written, at, false)
    default: return nil
    }
    guard let name = names.last, names.count == 1 || names.count == 2 && isStar else { return nil }
    func isMeant(_ scope: Scope) -> Bool {
      scope.isNamed && scope.name == name && (names.count == 1 || scope.schema == names[0])
    }
    guard scopes.list.contains(where: isMeant) || scopes.outer.contains(where: { $0.contains(where: isMeant) }) else {
      return nil
    }
    // A column of this name comes first.
    if !isStar, (try? scopes.resolve(names, at: location)) != nil { return nil }
    if let place = scopes.list.firstIndex(where: isMeant) {
      let scope = scopes.list[place]
      let visible = scope.columns.indices.filter { !scope.columns[$0].isHidden }
      return (
        scope,
        visible.map {
          let name = scope.columns[$0].name
          return (name, .starColumn(scope: place, position: $0, name: name, at: location))
        }
      )
    }
    guard let scope = scopes.outer.lazy.flatMap({ $0 }).first(where: isMeant) else { return nil }
    return (scope, scope.columns.filter { !$0.isHidden }.map { ($0.name, .column([name, $0.name], at: location)) })
  }
}
