import Expressions
import Plan
import Runtime
import Values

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

  /// The rows of one run. The first run fills the table.
  static func open(by keys: Keys, over input: @escaping Opener, _ run: Run, _ context: EvaluationContext)
    throws(SQLError)
    -> any Operator
  {
    let id = ObjectIdentifier(keys)
    guard let known = run.hashedRows[id] else {
      return LateOperator { () throws(SQLError) in
        if run.hashedRows[id] == nil {
          let made = HashedRows(run.limits ?? ExecutionLimits())
          try await made.fill(from: input(run, context, .all), by: keys, context)
          run.hashedRows[id] = made
        }
        return try open(by: keys, over: input, run, context)
      }
    }
    guard let byKey = known.byKey else { return try input(run, context, .all) }
    guard !byKey.isEmpty, let key = try key(keys.wanted, of: [], context) else { return ListedRows([]) }
    return ListedRows(byKey[key] ?? [])
  }

  private init(_ limits: ExecutionLimits) { memory = limits.share() }

  private func fill(from input: any Operator, by keys: Keys, _ context: EvaluationContext) async throws(SQLError) {
    var bytes = 0
    while let rows = try await input.nextRows() {
      for row in rows {
        guard let key = try Self.key(keys.ofRow, of: row, context) else { continue }
        byKey?[key, default: []].append(row)
        bytes += row.sizeEstimate
      }
      guard memory.holds(bytes) else {
        byKey = nil
        return memory.hold(0)
      }
      try await Pace.breathe()
    }
  }

  /// Nil where a value is NULL.
  private static func key(_ parts: [CompiledExpression], of row: Row, _ context: EvaluationContext) throws(SQLError)
    -> GroupKey?
  {
    var values: Row = []
    for part in parts { values.append(try part.evaluate(row, context).joinable(as: part.type.kind)) }
    return values.contains(where: \.isNull) ? nil : GroupKey(values)
  }
}

extension Datum {
  /// The form in which it equals the values of the other side of a `JoinKey`, whose integers may have another width.
  func joinable(as kind: TypeKind) -> Datum { (exactly(as: .int8) ?? self).groupable(as: kind) }
}
