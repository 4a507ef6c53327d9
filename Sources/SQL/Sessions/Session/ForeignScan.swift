import SessionState
import Values

/// The cursor through which postgres_fdw reads a table of this cluster.
enum ForeignScan {
  /// postgres_fdw reads `ctid` for a change that it cannot send as one statement, and would fail to parse it as a `tid`.
  /// Its `application_name` may be any, but it always sets this path and numbers its cursors so.
  /// - Throws: 0A000 for such a cursor.
  static func refuseAddresses(among columns: [ResultColumn], ofCursor name: String, _ settings: Settings)
    throws(SQLError)
  {
    guard columns.contains(where: { $0.surrogate == .address }), settings.writtenPath == ["pg_catalog"],
      name.first == "c", UInt32(name.dropFirst()) != nil
    else { return }
    throw SQLError(
      .featureNotSupported, "postgres_fdw cannot name rows by ctid, as tables have no pages",
      hint:
        "Write the UPDATE or DELETE so that postgres_fdw sends it whole: without local tables, local or volatile functions, and row triggers."
    )
  }
}
