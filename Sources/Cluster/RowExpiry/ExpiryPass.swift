import Keys
import Schema
import SessionState
import Sessions
import Upkeep
import Values

/// Finds the expired rows of a table or a partition, and deletes them in batches.
struct ExpiryPass {
  struct Outcome {
    var searchSeconds = 0.0
    var error: SQLError?
  }

  enum Progress {
    case deleted(Int)
    /// So many expired rows are still there.
    case left(Int)
  }

  private let target: ExpiryTarget
  private let upkeep: Upkeep
  private let session: UpkeepSession
  private let isExpired: String
  private let report: @Sendable (Progress) async -> Void
  private var pace: ExpiryPace
  private var outcome: Outcome
  /// The rows of the present search that an error has kept.
  private var failedCount: Int
  /// The rows that a foreign key has kept, and that get another attempt.
  private var referenced: [(row: Row, error: SQLError)]

  /// No setting of a database or a role changes what the expression means.
  private static let pinned: KeyValuePairs = [
    "search_path": "pg_catalog, pg_temp", "timezone": "'UTC'", "datestyle": "ISO, MDY", "intervalstyle": "postgres",
  ]
  /// Bounds the disk space of one search.
  private static let foundRowsMax = 1_000_000
  /// A pass that has found so many rows will take a while, and counts its backlog with a second search.
  private static let countedRowsMin = 2_000
  /// Rows that refer to each other may only be able to go together, so their batches are larger.
  private static let referencedBatchRows = 5_000
  private static let referencedRoundsMax = 16

  static func run(_ target: ExpiryTarget, _ upkeep: Upkeep, report: @escaping @Sendable (Progress) async -> Void) async
    -> Outcome
  {
    let owner = upkeep.catalog.roleObject(target.rule.owner)?.name ?? ""
    do throws(SQLError) {
      return try await upkeep.withSession(
        of: owner, in: target.rows.homeDatabase, named: ExpiryPace.applicationName,
        settings: UpkeepSession.settings.merging(["role": owner, "lock_timeout": "100ms"]) { $1 },
        number: Int(target.rows.id.rawValue), author: .apus, expiring: target.rule.declarer
      ) { session throws(SQLError) in
        let option = try await session.run(
          "\(Self.pinned.map { "SET \($0) = \($1);" }.joined()) SELECT reloptions[1] FROM pg_class WHERE oid = \(target.rule.declarer.rawValue)"
        )
        let expression = (option.first?[0].string ?? "").dropFirst(Expiry.expressionOption.count + 1)
        var pass = ExpiryPass(
          target: target, upkeep: upkeep, session: session, isExpired: "(\(expression)) <= now()", report: report,
          pace: ExpiryPace(upkeep), outcome: Outcome(), failedCount: 0,
          referenced: [])
        try await pass.deleteAll()
        return pass.outcome
      }
    } catch { return Outcome(error: error) }
  }

  private mutating func deleteAll() async throws(SQLError) {
    // The next search finds the rows that stay again.
    var keptCount = 0
    var findsAllRows = false
    while true {
      let limit = Self.foundRowsMax + 2 * keptCount
      let source = "FROM \(target.declarerName) WHERE \(target.condition) AND \(findsAllRows ? "true" : isExpired)"
      let began = pace.seconds
      do throws(SQLError) {
        // A held cursor keeps no snapshot.
        try await session.run(
          "CLOSE ALL; DECLARE expired NO SCROLL CURSOR WITH HOLD FOR SELECT ctid \(source) LIMIT \(limit)")
      } catch {
        guard error.isOfRow, !findsAllRows else { throw error }
        // The expression fails for some row. Each batch computes it again, and halving the batch finds that row.
        findsAllRows = true
        continue
      }
      outcome.searchSeconds = pace.seconds - began
      var foundCount = 0
      var isCounted = findsAllRows
      keptCount = 0
      failedCount = 0
      while case let rows = try await session.run("FETCH \(pace.batchRows) FROM expired"), !rows.isEmpty {
        foundCount += rows.count
        keptCount += rows.count - (try await delete(rows[...], isRetry: false))
        guard !isCounted, foundCount >= Self.countedRowsMin else { continue }
        isCounted = true
        if let count = try? await session.run("SELECT count(*) \(source)").first?[0].count {
          await report(.left(count))
        }
      }
      keptCount -= try await deleteReferenced()
      if foundCount < limit { return await report(.left(findsAllRows ? failedCount : keptCount)) }
    }
  }

  /// Tries the rows again that other expired rows may have kept, for as long as some go. A chain mostly runs along the order of the
  /// search or against it, so each round reverses the order.
  private mutating func deleteReferenced() async throws(SQLError) -> Int {
    var count = 0
    for _ in 0..<Self.referencedRoundsMax {
      let rows: [Row] = referenced.reversed().map(\.row)
      let before = count
      referenced = []
      for start in stride(from: 0, to: rows.count, by: Self.referencedBatchRows) {
        count += try await delete(rows[start...].prefix(Self.referencedBatchRows), isRetry: true)
      }
      if count == before { break }
    }
    for (row, error) in referenced { await note(error, of: [row]) }
    referenced = []
    return count
  }

  /// Halves a batch that fails, so that a row that has to stay keeps no other one.
  private mutating func delete(_ rows: ArraySlice<Row>, isRetry: Bool) async throws(SQLError) -> Int {
    await pace.rest()
    let began = pace.seconds
    do throws(SQLError) {
      let count = try await deleteAtOnce(rows)
      pace.note(batchSeconds: pace.seconds - began)
      await report(.deleted(count))
      return count
    } catch {
      let isBusy = error.isConflict || error.state.code == "55P03" && !error.isRaised
      guard isBusy || error.isOfRow else { throw error }
      try await session.run("ROLLBACK")
      if error.state == .foreignKeyViolation || error.cause == .stillReferenced, target.refersToItself,
        !isRetry || rows.count == 1
      {
        referenced += rows.map { (row: $0, error: error) }
        return 0
      }
      if rows.count == 1 {
        if !isBusy { await note(error, of: rows) }
        return 0
      }
    }
    let first = try await delete(rows.prefix(rows.count / 2), isRetry: isRetry)
    return first + (try await delete(rows.dropFirst(rows.count / 2), isRetry: isRetry))
  }

  /// The pass fails with the error of the first row that has to stay, and names that row.
  private mutating func note(_ error: SQLError, of row: ArraySlice<Row>) async {
    failedCount += 1
    guard outcome.error == nil else { return }
    let names = target.keyNames.joined(separator: ", ")
    let key = try? await session.run("SELECT left(concat_ws(', ', \(names)), 200) \(source(row))").first?[0].string
    var named = error
    if let key { named.message = "row (\(names))=(\(key)): \(error.message)" }
    outcome.error = named
  }

  private func source(_ rows: some Sequence<Row>) -> String {
    "FROM \(target.declarerName) WHERE ctid OPERATOR(pg_catalog.=) ANY ('{\(rows.map(\.[0].string).joined(separator: ","))}')"
  }

  private func deleteAtOnce(_ rows: ArraySlice<Row>) async throws(SQLError) -> Int {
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

extension SQLError {
  /// Whether a value of a row, or a function that has run for a row, has caused it. Other rows may then go.
  fileprivate var isOfRow: Bool {
    if isRaised { return true }
    if isPassing || state.code.hasPrefix("57") { return false }
    // Outside of a function, these classes are about the statement or its table.
    return context != nil || !["42", "55"].contains(state.code.prefix(2))
  }
}
