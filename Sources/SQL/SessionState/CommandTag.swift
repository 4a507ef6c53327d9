import SessionRegistry
import Values

/// How a command names itself when it is done.
package enum CommandTag {
  case select, insert, update, delete, merge, show, explain, fetch, call

  /// The number of rows at the end of a tag; 0 where it has none.
  package static func count(in tag: String) -> Int {
    var tag = tag
    return tag.withUTF8 { bytes in bytes.reduce(0) { (48...57).contains($1) ? $0 &* 10 &+ Int($1 - 48) : 0 } }
  }

  /// Whether its tag ends with a number of rows.
  package var isCounted: Bool { self != .show && self != .call && self != .explain }

  package func tag(count: Int) -> String {
    switch self {
    // Formatting a number costs a short statement a hundredth of its time.
    case .select where count == 1: "SELECT 1"
    case .insert where count == 1: "INSERT 0 1"
    case .update where count == 1: "UPDATE 1"
    case .select: "SELECT \(count)"
    case .insert: "INSERT 0 \(count)"
    case .update: "UPDATE \(count)"
    case .delete: "DELETE \(count)"
    case .merge: "MERGE \(count)"
    case .show: "SHOW"
    case .call: "CALL"
    case .explain: "EXPLAIN"
    case .fetch: "FETCH \(count)"
    }
  }
}

extension RowChanges {
  package mutating func add(_ count: Int, by tag: CommandTag) {
    switch tag {
    case .insert: inserted += count
    case .update: updated += count
    case .delete: deleted += count
    case .select, .merge, .show, .explain, .fetch, .call: break
    }
  }
}
