import Expressions
import Values

extension Expression {
  /// Whether a second test of one row would change which rows pass: `random() < 0.5` would leave a quarter of them. A later look
  /// at the clock is as right as the first.
  package var mustBeTestedOnce: Bool {
    guard isVolatile else { return false }
    return replacing { node in
      // `clock_timestamp()`
      if case .call(let id, _, let type) = node, id.rawValue == 2649 { .constant(.null, type) } else { nil }
    }.isVolatile
  }
}
