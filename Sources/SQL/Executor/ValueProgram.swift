import Coding
import Expressions
import Plan
import Synchronization
import Values

/// The stored query of an index or a generated column (`ValueQuery`), as a compiled plan.
package final class ValueProgram: Sendable {
  private let query: ValueQuery
  private let open: Opener

  /// By the stored bytes.
  private static let known = Mutex<[[UInt8]: ValueProgram]>([:])
  private static let knownMax = 256
  private static let bytesMax = 64 << 20
  /// Operators pause after some thousand rows. These are enough for several operators over a million.
  private static let pausesMax = 5_000

  private init(_ bytes: [UInt8]) throws(SQLError) {
    guard let query = try? ValueQuery(bytes) else {
      throw SQLError(.internalError, "the query of a function cannot be read")
    }
    let root = query.stages.reduce(PlanNode(.values([[]]), columns: [])) {
      $0.expanded(by: $1).piped(through: $1.pipeline)
    }
    var compiler = PlanCompiler(for: root, isAtLeader: false, isCounted: false)
    self.query = query
    open = try compiler.compile(root)
  }

  /// - Parameter arguments: the coded query, then its inputs.
  package static func value(_ arguments: [Datum], _ caller: EvaluationContext) throws(SQLError) -> Datum {
    let bytes: [UInt8] = if case .bytes(let coded)? = arguments.first { coded } else { [] }
    let context = caller.ofOtherStatement(parameters: Array(arguments.dropFirst()))
    if let program = known.withLock({ $0[bytes] }) { return try program.value(context) }
    let program = try ValueProgram(bytes)
    known.withLock { known in
      if known.count == knownMax { known = [:] }
      known[bytes] = program
    }
    return try program.value(context)
  }

  private func value(_ context: EvaluationContext) throws(SQLError) -> Datum {
    let values = try firstColumn(context)
    switch query.result {
    case .exists: return .bool(!values.isEmpty)
    case .scalar:
      guard values.count <= 1 else { throw .moreThanOneRow }
      return values.first ?? .null
    case .array: return .array(ArrayValue(values, of: query.type.kind.element ?? .text))
    }
  }

  private func firstColumn(_ context: EvaluationContext) throws(SQLError) -> [Datum] {
    let root = try open(Run(context), context, query.result == .exists ? .first(1) : .all)
    var values: [Datum] = []
    var bytes = 0
    var pauseCount = 0
    steps: while bytes <= Self.bytesMax, pauseCount <= Self.pausesMax {
      do throws(SQLError) {
        switch try root.next() {
        case .rows(let rows):
          let more = rows.map { $0.first ?? .null }
          if query.result == .exists { return more }
          values += more
          bytes += more.sizeEstimate
        case .end: return values
        case .pause:
          try context.checkCancellation()
          pauseCount += 1
        case .columns, .wait, .lookup: break steps
        }
      } catch {
        guard error.state == .outOfMemory else { throw error }
        break
      }
    }
    throw SQLError(
      .programLimitExceeded, "the query of a function in an index or a generated column is too large",
      detail: "It may take 1,000,000 rows from a function, and keep 64 MiB.")
  }
}

/// The stages name columns by their places, which serve as ids here.
extension PlanNode {
  private func under(_ operation: Operation, _ types: [SQLType]) -> PlanNode {
    PlanNode(operation, [self], columns: types.enumerated().map { PlanColumn($0, $1) })
  }

  fileprivate func expanded(by stage: ValueQuery.Stage) -> PlanNode {
    if stage.expansions.isEmpty { return self }
    let calls = stage.expansions.flatMap { own in
      own.columns.map { SetCall(call: own.call, column: $0, type: .unknown) }
    }
    guard stage.hasOrdinality else { return under(.expand(calls), types + calls.map(\.type)) }
    // Only the functions of FROM have it, which come first.
    let functions = stage.expansions.map {
      FunctionSource(call: $0.call, types: $0.columns.map { _ in .unknown }, name: "")
    }
    return PlanNode(
      .functions(functions, hasOrdinality: true), columns: (0...calls.count).map { PlanColumn($0, .unknown) })
  }

  fileprivate func piped(through pipeline: RowPipeline) -> PlanNode {
    func projected(_ output: [Expression]) -> PlanNode {
      under(.project(filter: pipeline.filter, output), output.map(\.type))
    }
    switch pipeline.output {
    case .rows(let output, nil), .sample(let output, _): return projected(output)
    case .rows(let output, let limit?):
      return projected(output).under(.limit(RowLimit(limit: .constant(.int8(Int64(limit)), .int8))), output.map(\.type))
    case .top(let output, let keys, _):
      return projected(output).under(.sort(keys, presortedCount: 0), output.map(\.type))
    case .groups(let keys, let aggregates):
      return projected(columns.map(\.value)).under(
        .group(Grouping(by: keys, aggregates)), keys.map(\.type) + aggregates.map(\.type))
    }
  }
}
