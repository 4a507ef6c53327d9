import Batches
import Expressions
import Operations
import Values

/// One node of a plan while it runs. It never waits itself: it tells its caller what to wait for.
package protocol Operator: AnyObject {
  /// After `end`, every call yields `end`.
  func next() throws(SQLError) -> Step
}

package enum Step {
  /// At least one.
  case rows([Row])
  /// The same, only for a caller whose demand `takesColumns`.
  case columns(Batch)
  case end
  /// The other tasks of the thread have their turn.
  case pause
  /// The caller does this work before it calls again: a read of a remote tablet, a lock, a file.
  case wait(() async throws(SQLError) -> Void)
  /// The operator needs rows by their keys. The caller may first advance other runs, whose keys then share the read.
  case lookup(Lookup)
}

/// Starts the operator of a compiled node.
typealias Opener = @Sendable (Run, EvaluationContext, Demand) throws(SQLError) -> any Operator

/// Which rows the caller of an operator wants, and in which form.
struct Demand {
  /// It takes no more than these; nil for all.
  var bound: Int?
  /// It will probably stop after these.
  var expected: Int?
  var takesColumns = false
  /// By the ids of columns: it drops the rows that have none of these values, so the operator may leave them out.
  var sieves: [Int: KeyValues] = [:]

  var mayStopEarly: Bool { bound != nil || expected != nil }

  static var all: Demand { Demand() }

  static func first(_ count: Int?) -> Demand { Demand(bound: count, expected: count) }

  /// For the input of an operator that takes rows, and may drop some.
  var unbounded: Demand { Demand(expected: expected) }

  /// The same, for an operator that lets the values of its input's columns through.
  var sieved: Demand { Demand(expected: expected, sieves: sieves) }

  /// - Parameter ids: for columns of an operator, the columns of its input that have the same values.
  func sieves(through ids: [Int: Int]) -> [Int: KeyValues] {
    var below: [Int: KeyValues] = [:]
    for (id, values) in sieves { if let own = ids[id] { below[own] = values } }
    return below
  }

  /// A batch in the form that the caller takes.
  func step(_ batch: Batch, _ types: [TypeKind]) -> Step {
    takesColumns ? .columns(batch) : .rows(batch.rows(types: types))
  }
}

extension Operator {
  /// Does the waiting.
  /// - Returns: rows, columns or the end.
  func nextResult() async throws(SQLError) -> Step {
    while true {
      let step: Step
      do throws(SQLError) { step = try next() } catch {
        // A statement that was to stop during a long computation reports that, whatever the computation has met since.
        if error.isOfValues { try Pace.checkCancellation() }
        throw error
      }
      switch step {
      case .pause: try await Pace.yieldIfDue()
      case .wait(let work): try await work()
      case .lookup(let lookup): try await lookup.serve()
      case let result: return result
      }
    }
  }

  /// The next rows, at least one, for a reader that may wait; nil at the end.
  package func nextRows() async throws(SQLError) -> [Row]? {
    if case .rows(let rows) = try await nextResult() { rows } else { nil }
  }

  /// Waits for the first rows.
  /// - Returns: all rows, these among them.
  package func started() async throws(SQLError) -> any Operator {
    guard let first = try await nextRows() else { return ListedRows([]) }
    return AppendOperator([ListedRows(first), self])
  }

  /// The same for a query of few rows, which may compute them all before its reader asks.
  /// - Returns: `ListedRows`, unless it has to wait again.
  package func completed() async throws(SQLError) -> any Operator {
    guard var rows = try await nextRows() else { return ListedRows([]) }
    while true {
      let work: () async throws(SQLError) -> Void
      switch try next() {
      case .rows(let more):
        rows += more
        continue
      case .end: return ListedRows(rows)
      case .columns: throw SQLError(.internalError, "a query yields columns to a reader of rows")
      case .pause: work = Pace.yieldIfDue
      case .wait(let own): work = own
      case .lookup(let lookup): work = lookup.serve
      }
      let rest = LateOperator { () throws(SQLError) in
        try await work()
        return self
      }
      return AppendOperator([ListedRows(rows), rest])
    }
  }

  /// The next rows at a leader; nil at the end.
  func nextWithoutWaiting() throws(SQLError) -> [Row]? {
    switch try next() {
    case .rows(let rows): return rows
    case .end: return nil
    case .columns, .pause, .wait, .lookup: throw SQLError(.internalError, "an operator waits at a leader")
    }
  }
}

/// Rows that are there already.
package final class ListedRows: Operator {
  private var rows: [Row]

  package init(_ rows: [Row]) { self.rows = rows }

  package func next() -> Step { rows.isEmpty ? .end : .rows(exchange(&rows, with: [])) }
}

/// Rows that have to be waited for: from tablets, from a file, or from another thread.
package final class AwaitedRows: Operator {
  /// Nil at the end, which frees the source.
  private var fetch: (() async throws(SQLError) -> Step)?
  private var ready: Step?

  /// - Parameter fetch: yields rows, columns or the end.
  init(fetch: @escaping () async throws(SQLError) -> Step) { self.fetch = fetch }

  /// - Parameter rows: yields at least one row, or nil at the end.
  package convenience init(rows: @escaping () async throws(SQLError) -> [Row]?) {
    self.init(fetch: { () throws(SQLError) in try await rows().map(Step.rows) ?? .end })
  }

  convenience init(_ batches: any RowBatches) { self.init(rows: { () throws(SQLError) in try await batches.next() }) }

  package func next() -> Step {
    if case .end? = ready { fetch = nil }
    guard let fetch else { return .end }
    return ready.take() ?? .wait { () throws(SQLError) in self.ready = try await fetch() }
  }
}

/// An operator that is chosen, or gets its arguments, by work that has to be waited for.
final class LateOperator: Operator {
  private let open: () async throws(SQLError) -> any Operator
  private var opened: (any Operator)?

  init(_ open: @escaping () async throws(SQLError) -> any Operator) { self.open = open }

  func next() throws(SQLError) -> Step {
    try opened?.next() ?? .wait { () throws(SQLError) in self.opened = try await self.open() }
  }
}

extension Batch {
  init(_ rows: [Row], types: [TypeKind]) {
    let places = Array(types.indices)
    var builder = BatchBuilder(types: types, places: places)
    for row in rows { builder.append(row, at: places) }
    self = builder.finish()
  }
}
