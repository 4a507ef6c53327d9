import Expressions
import Keys
import Schema
import Values

extension StatementPlan {
  static func writesRowByRow(_ parts: [Body], runsRoutines: Bool) -> Bool {
    if parts.count > 1, runsRoutines || shareSequence(parts) { return true }
    return parts.contains { part in
      var late = part.returning?.subqueries ?? []
      // An upsert of several rows may compute them twice.
      if case .insert(let plan) = part {
        late += plan.subqueries.asked(by: plan.onConflict.expressions).map { plan.subqueries[$0] }
      }
      if late.containsCall(where: \.isOrdered) { return true }
      func shows(_ call: SlotSource) -> Bool { !call.onlyDraws && (parts.count > 1 ? call.isOrdered : call.isVolatile) }
      return part.subqueries.containsCall(where: shows) || part.source?.bound.containsCall(where: shows) == true
    }
  }

  /// Whether two parts may take numbers of one sequence.
  private static func shareSequence(_ parts: [Body]) -> Bool {
    let drawn = parts.map { $0.sequencesDrawn }.filter { !$0.isEmpty }
    let all = Set(drawn.joined())
    return drawn.count > 1 && (all.contains(nil) || all.count < drawn.joined().count)
  }
}

extension StatementPlan.Body {
  /// Nil stands for those that its calls name: only the execution knows them.
  fileprivate var sequencesDrawn: Set<TableID?> {
    let calls = subqueries.containsCall(where: \.onlyDraws) || source?.bound.containsCall(where: \.onlyDraws) == true
    var drawn: Set<TableID?> = calls ? [nil] : []
    guard case .insert(let plan) = self else { return drawn }
    switch plan.source {
    case .values(let rows): for id in rows.joined().flatMap(\.sequences) { drawn.insert(id) }
    case .query(_, let sources): for id in sources.flatMap(\.sequences) { drawn.insert(id) }
    }
    return drawn
  }
}

extension SlotSource {
  /// Whether it takes the next number of a sequence, which no stored row depends on.
  fileprivate var onlyDraws: Bool {
    switch self {
    case .nextValue, .seededRandom: true
    case .within(_, let call): call.onlyDraws
    default: false
    }
  }
}

extension Array {
  package func containsCall<Query>(where test: (SlotSource) -> Bool) -> Bool where Element == SubqueryPlan<Query> {
    contains { if case .call(let call) = $0.kind { test(call) } else { $0.query.bound.containsCall(where: test) } }
  }
}

extension SelectPlan {
  func containsCall(where test: (SlotSource) -> Bool) -> Bool {
    containsQuery { $0.subqueries.contains { if case .call(let call) = $0.kind { test(call) } else { false } } }
  }
}

extension [Expression] {
  /// Whether the session computes these values itself for so many estimated rows, since a replay cannot repeat what a tablet draws.
  /// With more rows, the cost of moving them would outweigh that.
  package func needRecording(forRows count: Double) -> Bool { count <= 10_000 && contains(where: \.isVolatile) }
}

extension PhysicalStatement.Body {
  /// Whether a leader would compute volatile values of the rows that it changes.
  package var needsRecording: Bool {
    switch self {
    case .insert(let plan): plan.needsRecording
    case .change(let plan): plan.direct.map(plan.needsRecording) ?? false
    case .select, .explain, .routine, .utility: false
    }
  }
}

extension PhysicalInsert {
  package var needsRecording: Bool { returning?.expressions.needRecording(forRows: 1) ?? false }
}

extension PhysicalChange {
  package func needsRecording(_ direct: DirectChange) -> Bool {
    ((direct.assignments ?? []).map(\.value) + (returning?.expressions ?? [])).needRecording(forRows: direct.rowCount)
  }
}

extension Expression {
  /// The functions of users that a stored expression leaves to the session.
  package var routines: [TableID] {
    guard case .call(.routine, let arguments, _) = self, case .constant(.oid(let id), _)? = arguments.first else {
      return operands.flatMap(\.routines)
    }
    return [TableID(id)] + arguments.flatMap(\.routines)
  }
}
