import Keys
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Sessions that read at one snapshot, as those of `pg_dump -j` do (PostgreSQL manual, 9.27.5). A snapshot is a hybrid time, so any
/// node can import it. The exporting transaction keeps the rows of that time for as long as it runs.
extension SQLSession {
  /// How far the clock of the exporting node may be ahead.
  private static let snapshotLeadMicrosecondsMax: UInt64 = 5_000_000

  func exportSnapshot() async throws(SQLError) -> String {
    guard hasNoSavepoint else { throw SQLError(.activeTransaction, "cannot export a snapshot from a subtransaction") }
    let data = try beginData()
    if routines.frames.isEmpty { data.beginStatement(reading: nil) }
    let time = try await data.takeSnapshot(for: .export).time
    // The transaction must not begin anew, with another snapshot.
    transaction?.noteStatement()
    return "\(time.microseconds).\(time.logical)"
  }

  /// `SET TRANSACTION SNAPSHOT`.
  func importSnapshot(_ text: String) async throws(SQLError) {
    guard transaction?.data == nil, transaction?.hasQueried == false, hasNoSavepoint else {
      throw SQLError(.activeTransaction, "SET TRANSACTION SNAPSHOT must be called before any query")
    }
    guard settings.currentCharacteristics.level.isolation > .readCommitted else {
      throw SQLError(
        .featureNotSupported,
        "a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE READ")
    }
    let now = clock.wallMicroseconds()
    guard text.contains("."), let time = SystemTime.hybridTime(text),
      time.microseconds <= now + Self.snapshotLeadMicrosecondsMax
    else { throw SQLError(.invalidParameterValue, "invalid snapshot identifier: \"\(text)\"") }
    if time.microseconds > now, await !loop.sleep(nanoseconds: (time.microseconds - now) * 1_000) {
      throw RunningStatement.Reason.userRequest.error
    }
    transaction?.read(asOf: text, imported: time)
  }
}

extension PhysicalStatement {
  var exportsSnapshot: Bool { slots.contains { if case .exportSnapshot = $0 { true } else { false } } }
}
