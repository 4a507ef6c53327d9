import Values

/// The rows of an input's step. Of few rows it keeps none that it has handed out, so the reader can change that row without a copy.
struct RowQueue {
  private var rows: [Row]
  private var position = 0

  /// More rows may be those of a kept table, which taking one would copy.
  private static let takenCountMax = 128

  init(_ rows: [Row] = []) { self.rows = rows }

  var count: Int { rows.count - position }
  var isEmpty: Bool { count == 0 }
  var first: Row? { isEmpty ? nil : rows[position] }

  mutating func next() -> Row? {
    if isEmpty { return nil }
    position += 1
    return rows.count > Self.takenCountMax ? rows[position - 1] : exchange(&rows[position - 1], with: [])
  }
}
