import Expressions
import Plan
import Runtime
import Values

/// The hash tables that the loops of one execution have built, and the runs that decide when they build one.
final class LoopTables {
  /// By the addresses of their keys.
  fileprivate var built: [ObjectIdentifier: HashedRows] = [:]
  private var runCounts: [ObjectIdentifier: Int] = [:]

  /// - Returns: the runs of an `adaptive` operator, this one included.
  func countRun(of node: PlanNode) -> Int {
    let count = runCounts[ObjectIdentifier(node), default: 0] + 1
    runCounts[ObjectIdentifier(node)] = count
    return count
  }
}

/// Rows that are the same for all runs of a loop, by their keys. They stand in for an index that the table lacks.
final class HashedRows {
  final class Keys: Sendable {
    fileprivate let wanted: [CompiledExpression]
    fileprivate let ofRow: [CompiledExpression]

    init(_ keys: [JoinKey]) {
      wanted = keys.map { CompiledExpression($0.left) }
      ofRow = keys.map { CompiledExpression($0.right) }
    }
  }

  private let memory: MemoryShare
  /// Nil where memory does not hold them.
  private var byKey: [GroupKey: [Row]]? = [:]
  /// Those whose key raises an error. Each run gets them, and its conditions decide whether it meets that error.
  private var unkeyed: [Row] = []

  /// The rows of one run. The first run fills the table.
  static func open(by keys: Keys, over input: @escaping Opener, _ run: Run, _ context: EvaluationContext)
    throws(SQLError)
    -> any Operator
  {
    let id = ObjectIdentifier(keys)
    guard let known = run.loopTables.built[id] else {
      return LateOperator { () throws(SQLError) in
        if run.loopTables.built[id] == nil {
          let made = HashedRows(run.limits ?? ExecutionLimits())
          try await made.fill(from: input(run, context, .all), by: keys, context)
          run.loopTables.built[id] = made
        }
        return try open(by: keys, over: input, run, context)
      }
    }
    guard let byKey = known.byKey, case .success(let key) = key(keys.wanted, of: [], context) else {
      return try input(run, context, .all)
    }
    let rows = key.flatMap { byKey[$0] } ?? []
    return ListedRows(known.unkeyed.isEmpty ? rows : rows + known.unkeyed)
  }

  private init(_ limits: ExecutionLimits) { memory = limits.share() }

  private func fill(from input: any Operator, by keys: Keys, _ context: EvaluationContext) async throws(SQLError) {
    var bytes = 0
    while let rows = try await input.nextRows() {
      for row in rows {
        switch Self.key(keys.ofRow, of: row, context) {
        case .success(nil): continue
        case .success(let key?): byKey?[key, default: []].append(row)
        case .failure: unkeyed.append(row)
        }
        bytes += row.sizeEstimate
      }
      guard memory.holds(bytes) else {
        byKey = nil
        unkeyed = []
        return memory.hold(0)
      }
      try await Pace.yieldIfDue()
    }
  }

  /// Nil where a value is NULL.
  private static func key(_ parts: [CompiledExpression], of row: Row, _ context: EvaluationContext)
    -> Result<GroupKey?, SQLError>
  {
    Result { () throws(SQLError) in
      var values: Row = []
      for part in parts { values.append(try part.evaluate(row, context).joinable(as: part.type.kind)) }
      return values.contains(where: \.isNull) ? nil : GroupKey(values)
    }
  }
}

extension Datum {
  /// The form in which it equals the values of the other side of a `JoinKey`, whose integers may have another width.
  func joinable(as kind: TypeKind) -> Datum { (exactly(as: .int8) ?? self).groupable(as: kind) }
}
