import Keys
import SQL
import Schema
import SessionState
import Upkeep
import Values

/// Finds the expired rows of a table or a partition, and deletes them in batches.
struct ExpiryPass {
  struct Outcome {
    var searchSeconds = 0.0
    var error: SQLError?
  }

  private let target: ExpiryTarget
  private let upkeep: Upkeep
  private let session: UpkeepSession
  private let isExpired: String
  private let didDelete: @Sendable (Int) async -> Void
  private var pace: Pace
  private var outcome: Outcome

  /// No setting of a database or a role changes what the expression means.
  private static let pinned: KeyValuePairs = [
    "search_path": "pg_catalog, pg_temp", "timezone": "'UTC'", "datestyle": "ISO, MDY", "intervalstyle": "postgres",
  ]
  /// Bounds the disk space of one search.
  private static let foundRowsMax = 1_000_000

  static func run(_ target: ExpiryTarget, _ upkeep: Upkeep, didDelete: @escaping @Sendable (Int) async -> Void) async
    -> Outcome
  {
    let owner = upkeep.catalog.roleObject(target.rule.owner)?.name ?? ""
    do throws(SQLError) {
      return try await upkeep.withSession(
        of: owner, in: target.rows.homeDatabase, named: Pace.applicationName,
        settings: UpkeepSession.settings.merging(["role": owner, "lock_timeout": "100ms"]) { $1 },
        number: Int(target.rows.id.rawValue), expiring: target.rule.declarer
      ) { session throws(SQLError) in
        let option = try await session.run(
          "\(Self.pinned.map { "SET \($0) = \($1);" }.joined()) SELECT reloptions[1] FROM pg_class WHERE oid = \(target.rule.declarer.rawValue)"
        )
        let expression = (option.first?[0].string ?? "").dropFirst(Expiry.expressionOption.count + 1)
        var pass = ExpiryPass(
          target: target, upkeep: upkeep, session: session, isExpired: "(\(expression)) <= now()", didDelete: didDelete,
          pace: Pace(upkeep, keyColumnCount: target.keyColumnCount), outcome: Outcome())
        try await pass.deleteAll()
        return pass.outcome
      }
    } catch { return Outcome(error: error) }
  }

  private mutating func deleteAll() async throws(SQLError) {
    // The next search finds the rows that stay again.
    var keptCount = 0
    while true {
      let limit = Self.foundRowsMax + keptCount
      let began = pace.seconds
      // A held cursor keeps no snapshot.
      try await session.run(
        "CLOSE ALL; DECLARE expired NO SCROLL CURSOR WITH HOLD FOR SELECT ctid FROM \(target.declarerName) WHERE \(target.condition) AND \(isExpired) LIMIT \(limit)"
      )
      outcome.searchSeconds = pace.seconds - began
      var foundCount = 0
      keptCount = 0
      while case let rows = try await session.run("FETCH \(pace.batchRows) FROM expired"), !rows.isEmpty {
        foundCount += rows.count
        keptCount += rows.count - (try await delete(rows[...]))
      }
      if foundCount < limit { return }
    }
  }

  /// Halves a batch that fails, so that a row that has to stay keeps no other one.
  private mutating func delete(_ rows: ArraySlice<Row>) async throws(SQLError) -> Int {
    await pace.rest()
    let began = pace.seconds
    do throws(SQLError) {
      let count = try await deleteAtOnce(rows)
      pace.note(batchSeconds: pace.seconds - began)
      await didDelete(count)
      return count
    } catch {
      let isConflict = ["55P03", "40P01", "40001"].contains(error.state.code)
      guard isConflict || !error.isPassing && !["42", "55", "57"].contains(error.state.code.prefix(2)) else {
        throw error
      }
      try await session.run("ROLLBACK")
      if rows.count == 1 {
        if !isConflict { outcome.error = error }
        return 0
      }
    }
    let first = try await delete(rows.prefix(rows.count / 2))
    return first + (try await delete(rows.dropFirst(rows.count / 2)))
  }

  private func deleteAtOnce(_ rows: ArraySlice<Row>) async throws(SQLError) -> Int {
    func source(_ rows: some Sequence<Row>) -> String {
      "FROM \(target.declarerName) WHERE ctid OPERATOR(pg_catalog.=) ANY ('{\(rows.map(\.[0].string).joined(separator: ","))}')"
    }
    let locked = try await session.run("BEGIN; SELECT ctid \(source(rows)) AND \(isExpired) FOR UPDATE SKIP LOCKED")
    // A later change of the table waits for these locks.
    guard ExpiryTarget(target.rows.id, in: upkeep.catalog, isOff: upkeep.isOff)?.rule == target.rule else {
      throw SQLError(.objectNotInPrerequisiteState, "the table has changed")
    }
    if locked.isEmpty { return try await session.run("ROLLBACK").count }
    // Triggers get the settings of the owner's sessions.
    let resets = Self.pinned.map { "SET LOCAL \($0.key) TO DEFAULT;" }.joined()
    return try await session.run("\(resets) DELETE \(source(locked)) RETURNING 1; COMMIT").count
  }
}
