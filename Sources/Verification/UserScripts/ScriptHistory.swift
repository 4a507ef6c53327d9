import Simulation
import Synchronization

/// What the clients of one run have sent and heard, with the faults between.
final class ScriptHistory: Sendable {
  private struct Event {
    var nanoseconds: UInt64
    var actor: String
    var text: String
  }

  private let events = Mutex<[Event]>([])

  private static let rowsMax = 5

  func note(_ text: String, by actor: String, at nanoseconds: UInt64) {
    events.withLock { $0.append(Event(nanoseconds: nanoseconds, actor: actor, text: text)) }
  }

  /// A statement stands where its answer came, since that is the order in which locks were granted.
  func lines(until end: UInt64) -> [String] {
    let all = events.withLock { $0 }.filter { $0.nanoseconds <= end }
    let width = all.map(\.actor.count).max() ?? 0
    return all.map { event in
      let time = String((event.nanoseconds - all[0].nanoseconds) / 1_000_000)
      let actor = event.actor + String(repeating: " ", count: width - event.actor.count)
      return "\(String(repeating: " ", count: max(0, 6 - time.count)))\(time) ms  \(actor)  \(event.text)"
    }
  }

  /// A statement on one line. A line that may have a comment keeps its end, or the rest would read as a part of the comment.
  static func line(of sql: String) -> String {
    let lines = sql.split(whereSeparator: \.isNewline).map {
      $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
    .filter { !$0.isEmpty }
    return lines.dropLast().map { $0 + ($0.contains("--") ? "\n            " : " ") }.joined() + (lines.last ?? "")
  }

  static func text(of result: QueryAnswer.Result) -> String {
    if result.columns.isEmpty { return result.tag }
    if result.rows.isEmpty { return "no rows" }
    let rows = result.rows.prefix(rowsMax).map { row in
      zip(result.columns, row).map { "\($0) = \($1 ?? "NULL")" }.joined(separator: ", ")
    }
    return rows.joined(separator: "; ") + (result.rows.count > rowsMax ? "; … (\(result.rows.count) rows)" : "")
  }
}
