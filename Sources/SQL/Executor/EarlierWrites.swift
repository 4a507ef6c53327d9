import Expressions
import Keys
import Plan
import Schema
import Synchronization
import Syntax
import Values

/// The rows that the parts of WITH have written, for an `ON CONFLICT DO UPDATE` later in the statement.
/// One statement changes a row once.
struct EarlierWrites: Sendable {
  /// What a later upsert does when it meets such a row. In PostgreSQL that depends on which of the two parts runs first.
  enum Verdict: Sendable {
    case skip
    case fail(SQLError)
  }

  /// By document key.
  var rows: [[UInt8]: Verdict] = [:]
}

extension Executor {
  var earlierWrites: EarlierWrites { commonRows.outermost.earlierWrites.withLock { $0 } }

  /// Executes a part of WITH, and notes its rows if a later part upserts into the same table.
  func change(
    _ body: StatementPlan.Body, of part: CommonTable, before later: [StatementPlan.Body], random: () -> UInt64
  ) async throws(SQLError) -> WriteOutcome {
    guard let (table, keyed) = body.returningKeys, let upsert = later.lazy.compactMap({ $0.upsert(into: table) }).first
    else { return try await change(body, random: random) }
    var outcome = try await change(keyed, random: random)
    let verdict = EarlierWrites.Verdict(of: upsert, meeting: body, part)
    let keyCount = table.keyPositions.count
    var keys: [[UInt8]] = []
    for row in outcome.returned { keys.append(try table.documentKey(keyValues: Array(row.suffix(keyCount)))) }
    commonRows.outermost.earlierWrites.withLock { for key in keys { $0.rows[key] = verdict } }
    outcome.returned = outcome.returned.map { Array($0.dropLast(keyCount)) }
    return outcome
  }
}

extension EarlierWrites.Verdict {
  fileprivate init(of upsert: InsertPlan, meeting body: StatementPlan.Body, _ part: CommonTable) {
    if case .query(let source, _) = upsert.source, source.reads(part) {
      self = .fail(ConflictResolution.secondUpdate)
    } else if upsert.subqueries.contains(where: { $0.query.reads(part) }) {
      // PostgreSQL runs the part in the middle of the upsert, which then leaves the row alone.
      self = .skip
    } else if body.upsert(into: upsert.table) != nil {
      self = .fail(ConflictResolution.secondUpdate)
    } else {
      self = .fail(
        .unsupported(
          "ON CONFLICT DO UPDATE of a row that WITH \(part.name) writes in the same statement",
          hint: "Use two statements."))
    }
  }
}

extension StatementPlan.Body {
  fileprivate func upsert(into table: TableDescriptor) -> InsertPlan? {
    guard case .insert(let plan) = self, plan.table.id == table.id, case .update = plan.onConflict else { return nil }
    return plan
  }

  /// The same change, which returns each row's key behind its other values; nil unless it leaves rows behind.
  fileprivate var returningKeys: (TableDescriptor, StatementPlan.Body)? {
    func keyed(_ returning: [Expression]?, _ table: TableDescriptor) -> [Expression] {
      (returning ?? []) + table.keyPositions.map { .column($0, table.columns[$0].type) }
    }
    switch self {
    case .insert(var plan):
      plan.returning = keyed(plan.returning, plan.table)
      return (plan.table, .insert(plan))
    case .update(var plan):
      let joined = keyed(plan.joined?.returning, plan.table)
      plan.returning = keyed(plan.returning, plan.table)
      plan.joined?.returning = joined
      return (plan.table, .update(plan))
    case .joinedWrite(var plan) where plan.assigned != nil:
      plan.returning = keyed(plan.returning, plan.table)
      return (plan.table, .joinedWrite(plan))
    case .joinedWrite, .delete, .select, .explain, .routine, .utility: return nil
    }
  }
}
