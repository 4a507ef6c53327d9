import Expressions
import Keys
import MVCC
import Operations
import Schema
import Values

/// Finds the stored rows of a table that break `NOT NULL`, a check, a domain, a foreign key, a global key or an exclusion constraint.
/// It leaves out constraints that are `NOT VALID`, which promise nothing about older rows.
package struct ConstraintCheck {
  package struct Result: Sendable {
    /// One line for each broken constraint.
    package var findings: [String] = []
    /// One warning for each constraint whose condition has raised an error, or may have held when the rows were written.
    package var unverified: [SQLError] = []
  }

  private struct Constraint {
    let title: String
    /// Whether its condition depends on the time or the session, as `due > now()` does.
    var isChangeable = false
    /// Describes each of the rows that break it.
    let violations: ([Row]) async throws(SQLError) -> [String]
    var count = 0
    var example: String?
    var failure: SQLError?
  }

  private let table: TableDescriptor
  private let snapshot: SnapshotRows
  private let executor: Executor

  /// - Parameters:
  ///   - table: as it is before the call, so that the snapshot is later than the validation of its constraints.
  ///   - executor: evaluates conditions, and calls their functions.
  package static func run(on table: TableDescriptor, by executor: Executor) async throws(SQLError) -> Result {
    try await SnapshotRows.with(executor.dataPlane, deadline: executor.deadline) { snapshot throws(SQLError) in
      try await ConstraintCheck(table: table, snapshot: snapshot, executor: executor).run()
    }
  }

  private func run() async throws(SQLError) -> Result {
    var constraints = Array([notNulls, domains, checks, foreignKeys, parents, globalKeys, try exclusions()].joined())
    var result = Result()
    if constraints.isEmpty { return result }
    try await snapshot.scan(table) { rows throws(SQLError) in
      for place in constraints.indices where constraints[place].failure == nil {
        do throws(SQLError) {
          let found = try await constraints[place].violations(rows)
          constraints[place].count += found.count
          constraints[place].example = constraints[place].example ?? found.first
        } catch {
          // 25006: a function of the condition has tried to write.
          guard error.isOfRow || error.state == "25006" else { throw error }
          constraints[place].failure = error
        }
      }
    }
    for constraint in constraints {
      if constraint.isChangeable, constraint.count > 0 {
        let cause = "it depends on the time or the session, and is false now for \(constraint.count) of the rows"
        result.unverified.append(SQLError(.checkViolation, "\(constraint.title) is not verified: \(cause)"))
      } else if let example = constraint.example {
        result.findings.append("\(constraint.title) is violated by \(constraint.count) of the rows. \(example)")
      }
      if let failure = constraint.failure {
        result.unverified.append(SQLError(failure.state, "\(constraint.title) is not verified: \(failure.message)"))
      }
    }
    return result
  }

  // MARK: Constraints of single rows

  /// A key cannot hold a NULL.
  private var notNulls: [Constraint] {
    table.columns.indices.filter { table.columns[$0].isNotNull && !table.keyPositions.contains($0) }.map { position in
      constraint("not-null constraint of column \"\(table.columns[position].name)\"") { $0[position].isNull }
    }
  }

  private var domains: [Constraint] {
    table.columns.enumerated().flatMap { position, column in
      (column.domain?.rules ?? []).filter { $0.check?.isValidated ?? true }.map { rule in
        let name = rule.check.map { "check constraint \"\($0.name)\"" } ?? "not-null constraint"
        let title = "\(name) of the domain of column \"\(column.name)\""
        return constraint(title, condition: rule.check?.expression) { row throws(SQLError) in
          try await executor.isBroken(rule, by: row[position])
        }
      }
    }
  }

  private var checks: [Constraint] {
    table.orderedChecks.filter(\.isValidated).map { check in
      let condition = check.expression.conditionForSession ?? check.expression
      return constraint("check constraint \"\(check.name)\"", condition: condition) { row throws(SQLError) in
        if case .bool(false) = try await executor.value(ofStored: condition, row) { true } else { false }
      }
    }
  }

  private func constraint(
    _ title: String, condition: Expression? = nil, isBroken: @escaping (Row) async throws(SQLError) -> Bool
  ) -> Constraint {
    let shown = table.hasUserKey ? table.userKeyPositions : table.columns.indices.filter { !table.columns[$0].isHidden }
    // A user's function is volatile unless it says otherwise, so that tells nothing.
    let isChangeable = condition?.contains { !$0.callsRoutine && $0.volatility != .immutable } ?? false
    return Constraint(title: title, isChangeable: isChangeable) { rows throws(SQLError) in
      var found: [String] = []
      for row in rows where try await isBroken(row) {
        found.append("\(table.shownKey(shown, shown.map { row[$0] }, in: snapshot.catalog)) is one of them.")
      }
      return found
    }
  }

  // MARK: Constraints between rows

  private var foreignKeys: [Constraint] {
    table.foreignKeys.filter(\.isValidated).map { key in
      Constraint(title: "foreign key constraint \"\(key.name)\"") { rows throws(SQLError) in
        try await snapshot.violations(of: key, by: rows, in: table).map { $0.detail ?? $0.message }
      }
    }
  }

  private var parents: [Constraint] {
    guard table.regionalRule?.alignedFrom != nil, let key = table.parentKey else { return [] }
    let rule = Constraint(title: "the placement with \"\(key.name)\"") { rows throws(SQLError) in
      let numbers = try await ReferencedKeys(of: key, on: table, in: snapshot.catalog)
        .partitions(referredToBy: rows, reading: snapshot.rows)
      return zip(rows, numbers).filter { $1 != nil && $1 != table.partitionNumber(of: $0) }.map { row, _ in
        "\(table.shownKey(key.columns, key.values(in: row), in: snapshot.catalog)) lies in another region."
      }
    }
    return [rule]
  }

  private var globalKeys: [Constraint] {
    snapshot.catalog.globalKeys(of: table).filter(\.index.state.isReadable).map { key in
      Constraint(title: "global key \"\(key.index.name)\"") { rows throws(SQLError) in
        try await key.duplicates(among: rows, of: table, reading: snapshot.rows).map {
          key.relation.uniqueViolation(by: $0, snapshot.catalog.labeling()).detail ?? ""
        }
      }
    }
  }

  private func exclusions() throws(SQLError) -> [Constraint] {
    try table.indexes.filter { $0.isExclusion && $0.state.isReadable }.map { index throws(SQLError) in
      let exclusion = try Exclusion(index, of: table, in: snapshot.catalog)
      return Constraint(title: "exclusion constraint \"\(index.name)\"") { rows throws(SQLError) in
        try await conflicts(of: rows[...], by: exclusion)
      }
    }
  }

  /// The comparison stops at the first conflict, so halves of the rows find the others.
  private func conflicts(of rows: ArraySlice<Row>, by exclusion: Exclusion) async throws(SQLError) -> [String] {
    do throws(SQLError) {
      try await exclusion.check(Array(rows), isNew: true, reading: snapshot.rows)
      return []
    } catch {
      guard error.state == .exclusionViolation else { throw error }
      if rows.count == 1 { return [error.detail ?? error.message] }
      let first = try await conflicts(of: rows.prefix(rows.count / 2), by: exclusion)
      return try await first + conflicts(of: rows.dropFirst(rows.count / 2), by: exclusion)
    }
  }
}
