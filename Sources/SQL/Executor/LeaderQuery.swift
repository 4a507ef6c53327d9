import Expressions
import Keys
import Operations
import Plan
import Schema
import Synchronization
import Values

/// Offers the executions of a query of few rows to the node that leads their tablets.
///
/// After each execution in a row that a node has not finished, twice as many begin at the gateway.
package final class LeaderQuery: Sendable {
  package let program: LeaderProgram
  private let place: TreePlace
  private let backoff = Mutex((failureCount: 0, skipsLeft: 0))

  /// Nil for a tree that no leader may run.
  /// - Parameter isCounted: for EXPLAIN ANALYZE (`LeaderProgram.isCounted`).
  package init?(_ tree: QueryTree, _ place: TreePlace, isCounted: Bool = false) {
    guard place.suitsLeader, let program = try? LeaderProgram(tree, isCounted: isCounted),
      place.readsSeveralTablets || !place.tablets.isEmpty || program.relations.isEmpty
    else { return nil }
    self.program = program
    self.place = place
  }

  /// One execution of the tree.
  package struct Attempt: Sendable {
    package let context: EvaluationContext
    /// Nil where it reads no table.
    package let tablet: TabletID?
  }

  /// - Parameter catalog: the one that the statement was planned for.
  /// - Returns: nil where the gateway has to run this execution.
  package func attempt(_ given: EvaluationContext, in catalog: CatalogSnapshot) -> Attempt? {
    let isSkipped = backoff.withLock { backoff in
      backoff.skipsLeft = max(-1, backoff.skipsLeft - 1)
      return backoff.skipsLeft >= 0
    }
    guard !isSkipped, given.hasSmallParameters, place.boundedValues.allSatisfy({ $0.holds(given) }) else { return nil }
    let context = given.withParameters(atLeast: program.tree.parameterCount)
    let tablet = tablet(in: catalog, context)
    return tablet != nil || program.relations.isEmpty ? Attempt(context: context, tablet: tablet) : nil
  }

  /// The tablet whose leader gets an execution: that of its first key. Nil where no node is likely to lead all its keys.
  private func tablet(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> TabletID? {
    guard place.choosesTablet else { return place.tablets.first }
    guard let search = program.firstScan?.searches[0] else { return nil }
    guard let selection = try? search.selection(context) else {
      return place.readsSeveralTablets ? search.relation.allKeys.firstKey.flatMap(catalog.map.tablet) : nil
    }
    guard let part = selection.firstKey.flatMap(catalog.map.part) else { return nil }
    // Hashing is there to spread tablets over the nodes.
    if place.readsSeveralTablets, search.relation.primaryKey.hashColumnCount == 0 { return part.tablet }
    let isLed = place.readsSeveralTablets || program.relations.count == 1 || place.tablets.contains(part.tablet)
    return isLed && selection.isWithin([part.range]) ? part.tablet : nil
  }

  /// - Returns: nil where the gateway has to run this execution.
  package func run(for executor: Executor) -> LeaderOutcome? {
    guard let attempt = attempt(executor.evaluation, in: executor.catalog),
      executor.seesAllWrites(to: program.relations)
    else { return nil }
    return run(attempt, for: executor)
  }

  /// The caller passes the last outcome to `rows(of:)`.
  package func run(_ attempt: Attempt, for executor: Executor, meter: ReadMeter? = nil) -> LeaderOutcome {
    guard let tablet = attempt.tablet else {
      do throws(SQLError) { return .rows(try program.run(over: NoRows(), attempt.context)) } catch {
        return .failed(error)
      }
    }
    var read = LeaderRead(program, attempt.context, in: tablet)
    read.readsOtherTablets = place.readsSeveralTablets
    read.meter = meter
    guard let transaction = executor.transaction else {
      return executor.dataPlane.ship(read, deadline: executor.deadline)
    }
    return program.isTooNew(for: transaction) ? .declined : transaction.ship(read, deadline: executor.deadline)
  }

  /// - Returns: nil where the gateway has to run the query.
  package func rows(of outcome: LeaderOutcome) -> [Row]? {
    switch outcome {
    case .rows(let rows):
      backoff.withLock { $0.failureCount = 0 }
      return rows
    // Such an error says nothing about the executions with other values.
    case .failed(let error) where error.isOfValues: break
    case .failed:
      backoff.withLock { backoff in
        backoff.failureCount += 1
        backoff.skipsLeft = (1 << min(backoff.failureCount, 9)) - 1
      }
    case .declined: break
    case .waits: preconditionFailure("a query has not waited for its leader")
    }
    return nil
  }
}

extension EvaluationContext {
  /// Whether its parameters leave cheap expressions cheap.
  package var hasSmallParameters: Bool {
    var bytes = 0
    for value in parameters {
      bytes += value.heapSizeEstimate
      if case .numeric = value, !Expression.constant(value, .numeric).isCheap { return false }
    }
    return bytes <= 128 << 10
  }
}
