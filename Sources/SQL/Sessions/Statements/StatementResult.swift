import Executor
import Plan
import SessionState
import Values

/// What a statement gives when it has begun.
enum StatementResult {
  case command(tag: String)
  /// `count` where the tag's number is not that of the rows.
  case rows(any Operator, columns: [ResultColumn]?, CommandTag, count: Int?)

  /// Whether all that it yields is here.
  var isComplete: Bool {
    switch self {
    case .command: true
    case .rows(_, _, let tag, _): tag != .select && tag != .fetch
    }
  }
}
