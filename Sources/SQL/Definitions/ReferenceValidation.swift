import Executor
import Keys
import Schema
import Values

/// Checks the stored rows against a foreign key while other transactions write to both tables.
///
/// Writers keep the foreign key already, so no new row breaks it. But they may give an old row another primary key without a check,
/// and a scan in several transactions could miss that row. So one snapshot serves the whole table.
struct ReferenceValidation {
  let key: String
  let table: TableID
  let scope: PartitionScope?
  let changes: SchemaChanges

  private static let attemptsMax = 100
  private static let pauseNanoseconds: UInt64 = 20_000_000

  /// Begins again where another statement changes one of the tables.
  /// - Throws: 23503.
  func run() async throws(SQLError) {
    for _ in 1..<Self.attemptsMax {
      do throws(SQLError) { return try await attempt() } catch {
        guard error.isWorthAnotherAttempt, await changes.loop.sleep(nanoseconds: Self.pauseNanoseconds) else {
          throw error
        }
      }
    }
    try await attempt()
  }

  private func attempt() async throws(SQLError) {
    let table = try changes.table(table)
    guard let key = table.foreignKeys.first(where: { $0.name == key }) else {
      throw SQLError(.undefinedObject, "the constraint was dropped by another statement")
    }
    try await SnapshotRows.with(changes.dataPlane, deadline: changes.deadline) { snapshot throws(SQLError) in
      try await snapshot.scan(table, in: scope) { rows throws(SQLError) in
        if let violation = try await snapshot.violations(of: key, by: rows, in: table).first { throw violation }
      }
    }
  }
}
