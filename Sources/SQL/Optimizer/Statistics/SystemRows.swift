import Expressions
import Plan
import Schema

/// Estimates the rows of a system relation that grows with the catalog, so that a join reads it by a key and not whole.
struct SystemRows {
  /// Of any other system relation.
  static let unknownCount = 100.0

  let count: Double
  private let keys: [Int: VirtualTable.Reach]
  private let schemaCount: Double

  /// Nil for a relation without keys, and in a catalog so small that the order of joins does not matter.
  init?(of view: VirtualTable, in catalog: CatalogSnapshot) {
    guard !view.keys.isEmpty, Double(catalog.tables.count) > Self.unknownCount else { return nil }
    count = Double(catalog.tables.count)
    keys = view.keys
    schemaCount = Double(max(1, catalog.tables.ids(.schema).count))
  }

  /// The rows with one value in a column; nil where that is no key.
  func count(ofKey column: Int) -> Double? {
    switch keys[column] {
    case .object: 1
    case .namesakes: schemaCount
    case .schema: count / schemaCount
    case nil: nil
    }
  }

  /// The rows that are made for some conditions on the columns' positions.
  func count(where conditions: [Expression]) -> Double {
    // Any value stands for a parameter here.
    let lists = conditions.compactMap { condition in
      condition.replacing { if case .parameter(_, let type) = $0 { .constant(.null, type) } else { nil } }.listedValues
    }
    let rows = lists.reduce(count) { rows, list in
      count(ofKey: list.column).map { rows * min(1, $0 * Double(list.values.count) / count) } ?? rows
    }
    return max(1, rows)
  }
}
