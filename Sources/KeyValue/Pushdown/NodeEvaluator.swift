import Expressions
import Operations
import Schema
import Tablet
import Values

/// Evaluates for the tablets of a node. A session has folded its times and settings into the expressions that it sends, so these
/// need only the node's clock and random numbers.
package struct NodeEvaluator: Evaluator {
  private let random: @Sendable () -> UInt64
  private let clock: @Sendable () -> Int64
  /// For the requests that nothing can cancel.
  private let sources: EvaluationContext.Sources

  /// From the Unix epoch to 2000-01-01 00:00 UTC.
  private static let epochMicroseconds: Int64 = 946_684_800_000_000

  package init(random: @escaping @Sendable () -> UInt64, wallMicroseconds: @escaping @Sendable () -> UInt64) {
    self.random = random
    clock = { Int64(clamping: wallMicroseconds()) - Self.epochMicroseconds }
    sources = EvaluationContext.Sources(random: random, clock: clock, isCanceled: nil)
  }

  package func prepare(_ relation: TableDescriptor) -> any RelationEvaluator { PreparedRelation(relation, on: self) }

  package func run(_ program: any WriteProgram, after result: MutationResult, over tablet: any LocalTransaction)
    throws(SQLError) -> MutationResult
  {
    try program.run(after: result, over: tablet, context(until: nil))
  }

  /// For a request that begins now.
  func context(until isCanceled: (@Sendable () -> Bool)?) -> EvaluationContext {
    let time = clock()
    let session = SessionContext(statementTime: time, transactionTime: time, settings: .standard)
    guard let isCanceled else { return EvaluationContext(session, parameters: [], sources: sources) }
    return EvaluationContext(
      session, parameters: [], sources: .init(random: random, clock: clock, isCanceled: isCanceled))
  }
}
