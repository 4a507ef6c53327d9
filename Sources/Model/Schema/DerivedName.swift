/// The names of constraints, indexes and sequences that a statement leaves unnamed. Later migrations drop them by these names, so
/// they are PostgreSQL's to the byte.
package enum DerivedName {
  private static let bytesMax = 63

  /// `table_columns_suffix`, with a number behind it while that is taken. The longer of the first two parts is cut to fit.
  package static func of(
    _ table: String, _ columns: [String] = [], _ suffix: String, isTaken: (String) -> Bool = { _ in false }
  )
    -> String
  {
    let middle = columns.joined(separator: "_")
    var number = 0
    while true {
      let end = suffix + (number == 0 ? "" : String(number))
      let room = bytesMax - end.utf8.count - (columns.isEmpty ? 1 : 2)
      let middleCount = min(middle.utf8.count, max(room / 2, room - table.utf8.count))
      let parts = [table.cut(to: room - middleCount)] + (columns.isEmpty ? [] : [middle.cut(to: middleCount)]) + [end]
      let name = parts.joined(separator: "_")
      if !isTaken(name) { return name }
      number += 1
    }
  }
}

extension String {
  fileprivate func cut(to byteCount: Int) -> String {
    var text = self
    while text.utf8.count > byteCount { text.unicodeScalars.removeLast() }
    return text
  }
}
