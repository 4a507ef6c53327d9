import Expressions
import Plan
import Values

/// The places of columns in a row, by their ids.
struct Layout: Sendable {
  private let places: [Int: Int]

  init(_ columns: [PlanColumn]) { places = Dictionary(zip(columns.map(\.id), columns.indices)) { first, _ in first } }

  func settled(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] ?? $0 } }

  func require(_ expressions: [Expression]) throws(SQLError) { _ = try places(of: expressions.flatMap(\.columnsUsed)) }

  func places(of ids: [Int]) throws(SQLError) -> [Int] {
    let found = ids.compactMap { places[$0] }
    guard found.count == ids.count else {
      throw SQLError(.internalError, "a plan reads a column that its input does not have")
    }
    return found
  }

  func places(of keys: [SortKey]) throws(SQLError) -> [SortKey] {
    zip(keys, try places(of: keys.map(\.column))).map {
      SortKey(column: $1, descending: $0.descending, nullsFirst: $0.nullsFirst)
    }
  }
}
