import Executor
import Expressions
import Operations
import Runtime
import Scheduling
import SessionRegistry
import SessionState
import SystemCatalog
import Values

/// Gives the parts of queries that come to a node what a session gives its own queries: a query thread, memory and a clock.
package enum QueryParts {
  package static func runner(on dataPlane: any DataPlane, runtime: Runtime, scheduler: Scheduler) -> PartRunner {
    // The gateway of the query has checked the privileges, and counts the scans.
    let session = Executor.Session(
      dataPlane: dataPlane, settings: Settings(user: "", connectionsMax: 0),
      facts: SessionFacts(ofNodeIn: ""), registry: SessionRegistry(), virtualTables: .standard)
    return {
      [clock = runtime.clock, random = runtime.random, memory = runtime.memory] part, transaction in
      guard let origin = part.arguments.session else { return nil }
      var limits = ExecutionLimits()
      limits.memoryBytesMax = min(limits.memoryBytesMax, part.memoryBytesMax)
      limits.memory = memory
      let evaluation = EvaluationContext(
        statementTime: origin.statementTime, transactionTime: origin.transactionTime, settings: origin.settings,
        parameters: part.arguments.parameters, random: { random.next() },
        clock: { Int64(clamping: clock.wallMicroseconds()) &- SystemTime.epochMicroseconds },
        isCanceled: { Task.isCancelled })
      let executor = Executor(
        session: session, evaluation: evaluation, deadline: nil, limits: limits, transaction: transaction)
      let thread = scheduler.makeQueryLoop(for: .peers(DatabaseTag(of: part.database)))
      let heap = memory.openAccount()
      return try? await thread.compute { () throws(SQLError) in
        let statement = HeapAccount.Statement(of: heap)
        let answer = try? await PartRun.answer(to: part, by: executor)
        _ = statement.end()
        return answer
      }
    }
  }
}
