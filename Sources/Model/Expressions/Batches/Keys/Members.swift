import Batches
import Values

/// The values on the right of `IN`.
package struct Members: Sendable {
  private var index: KeyIndex
  private var hasNull = false

  package init(of type: TypeKind) { index = KeyIndex(types: [type], nulls: .matchesNothing) }

  package mutating func insert(_ column: Column) {
    if index.insert([column], rowCount: column.count).contains(-1) { hasNull = true }
  }

  /// The truth of `IN` for each value.
  package func test(_ column: Column) -> Column {
    let numbers = index.numbers(of: [column], rowCount: column.count)
    var nulls = index.count > 0 || hasNull ? column.nulls : Nulls()
    if hasNull { for row in numbers.indices where numbers[row] < 0 { nulls.insert(row) } }
    return .integers(numbers.mapped { $0 < 0 ? 0 : 1 }, nulls)
  }
}
