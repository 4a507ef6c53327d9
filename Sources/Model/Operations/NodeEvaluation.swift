import Expressions
import Schema

/// What an expression sees of the node that evaluates it, once a session has folded its times and settings into it.
package struct NodeEvaluation: Sendable {
  private let random: @Sendable () -> UInt64
  private let clock: @Sendable () -> Int64

  /// From the Unix epoch to 2000-01-01 00:00 UTC.
  private static let epochMicroseconds: Int64 = 946_684_800_000_000

  package init(random: @escaping @Sendable () -> UInt64, wallMicroseconds: @escaping @Sendable () -> UInt64) {
    self.random = random
    clock = { Int64(clamping: wallMicroseconds()) - Self.epochMicroseconds }
  }

  /// For a request that begins now.
  package var context: EvaluationContext {
    let time = clock()
    return EvaluationContext(statementTime: time, transactionTime: time, random: random, clock: clock)
  }
}
