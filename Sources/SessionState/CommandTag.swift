import Values

/// How a command names itself when it is done.
package enum CommandTag {
  case select, insert, update, delete, show, explain, fetch

  package func tag(count: Int) -> String {
    switch self {
    case .select: "SELECT \(count)"
    case .insert: "INSERT 0 \(count)"
    case .update: "UPDATE \(count)"
    case .delete: "DELETE \(count)"
    case .show: "SHOW"
    case .explain: "EXPLAIN"
    case .fetch: "FETCH \(count)"
    }
  }
}
