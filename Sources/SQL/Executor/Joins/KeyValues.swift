import Batches
import Expressions
import Plan
import SessionState
import Values

/// The keys of a join's left side, as a condition on a column of its right side. The tablets then send no other rows.
final class KeyValues {
  private let parts: [Column]
  private let type: TypeKind
  private let countMax: Int
  private let set: IntegerSet?

  /// Fewer values cost little as a list.
  private static let setCountMin = 100
  private static let listedMax = 50_000

  /// - Parameter countMax: more different values would leave out too few rows.
  init(
    of key: Expression, in batches: some Sequence<Batch>, atMost countMax: Int, _ context: EvaluationContext,
    _ executor: Executor
  )
    throws(SQLError)
  {
    var parts: [Column] = []
    let expression = BatchExpression(key.foldConstants(context))
    for batch in batches {
      let values = try expression.evaluate(batch, context)
      let nulls = values.nulls
      parts.append(nulls.isEmpty ? values : values.taking(nulls.otherRows(of: values.count)))
    }
    self.parts = parts
    self.countMax = countMax
    type = key.type.kind
    let integers = parts.compactMap { if case .integers(let values, _) = $0 { values } else { nil } }
    let suits =
      IntegerSet.takes(type) && integers.count == parts.count
      && integers.reduce(0) { $0 + $1.count } >= Self.setCountMin
      && executor.settings.optimizes
    set = suits ? IntegerSet(integers) : nil
  }

  /// `column IN (…)`; nil where there are too many values.
  func list(for column: Expression, atMost wanted: Int = .max) -> Expression? {
    guard set?.count ?? 0 <= wanted else { return nil }
    var index = KeyIndex(types: [type], nulls: .isValue)
    var constants: [Expression] = []
    for part in parts {
      let before = index.count
      let rows = index.insert([part], rowCount: part.count).firstRows(from: before)
      if index.count > min(countMax, wanted, Self.listedMax) { return nil }
      for row in rows {
        // Of integers, the other side's type may be narrower: what it cannot hold has no partner.
        guard let value = part.datum(Int(row), as: type).converted(from: type, to: column.type.kind) else { continue }
        constants.append(.constant(value, SQLType(column.type.kind)))
      }
    }
    return .inList(column, constants)
  }

  /// A filter of a scan with the test of one of its columns.
  func narrowing(_ filter: Expression?, by column: Expression) -> Expression? {
    var conditions = filter?.conjuncts ?? []
    guard let set, IntegerSet.takes(column.type.kind) else {
      return .conjunction(conditions + [list(for: column)].compactMap { $0 })
    }
    guard set.count <= countMax else { return filter }
    // A set is quick to test, and mostly leaves fewest rows. So it comes first, unless that hides an error of another condition.
    conditions.insert(set.test(column), at: conditions.allSatisfy(\.cannotFail) ? 0 : conditions.count)
    return .conjunction(conditions)
  }
}

extension Datum {
  /// The same number or text as a value of another type of its kind; nil where that type cannot hold it.
  fileprivate func converted(from: TypeKind, to: TypeKind) -> Datum? {
    if from == to { return self }
    let value: Int64
    switch self {
    case .int2(let own): value = Int64(own)
    case .int4(let own): value = Int64(own)
    case .int8(let own): value = own
    default: return self
    }
    switch to {
    case .int2: return Int16(exactly: value).map { .int2($0) }
    case .int4: return Int32(exactly: value).map { .int4($0) }
    default: return .int8(value)
    }
  }
}
