import PostgresClient
import Runtime
import Schema
import SessionState
import Values

/// The queries and commands that a subscriber sends to a PostgreSQL or an Apus.
struct Publisher: PublisherConnection {
  private let link: PublisherLink
  private let version: Int
  private let isApus: Bool

  private static let chunkBytes = 512 << 10
  private static let waitMilliseconds: Int32 = 200

  init(to connection: String, as name: String, _ runtime: Runtime) async throws(SQLError) {
    link = try await PublisherLink(to: connection, as: name, runtime)
    let server = try await link.run(or: "could not set up the connection to the publisher") { connection in
      let name = try connection.execute("\(connection.transferSettings) SELECT version()").rows.first?.first ?? nil
      return (release: connection.release, isApus: name?.contains("Apus") == true)
    }
    version = server.release
    isApus = server.isApus
  }

  @discardableResult
  private func rows(_ sql: String, or failure: String) async throws(SQLError) -> [[String]] {
    try await link.run(or: failure) { try $0.execute(sql).rows.map { $0.map { $0 ?? "" } } }
  }

  private func position(in text: String?) throws(SQLError) -> StreamPosition {
    guard let position = text.flatMap(StreamPosition.init(text:)) else {
      throw SQLError(.protocolViolation, "the publisher has answered without a position")
    }
    return position
  }

  private func list(_ names: [String]) -> String { names.map(SQLText.literal).joined(separator: ", ") }

  // MARK: Definitions

  func missingPublications(among names: [String]) async throws(SQLError) -> [String] {
    if names.isEmpty { return [] }
    let known = try await rows(
      "SELECT pubname FROM pg_publication WHERE pubname IN (\(list(names)))",
      or: "could not receive list of publications from the publisher")
    return names.filter { !known.contains([$0]) }
  }

  /// Without a partition whose rows come under the name of a table above it.
  func tableNames(of publications: [String]) async throws(SQLError) -> [TableName] {
    let failure = "could not receive list of replicated tables from the publisher"
    let tables = try await rows(
      """
      SELECT DISTINCT c.oid, t.schemaname, t.tablename FROM pg_publication_tables t
      JOIN pg_namespace n ON n.nspname = t.schemaname JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename
      WHERE t.pubname IN (\(list(publications))) ORDER BY 2, 3
      """, or: failure)
    let partitions = try await rows(
      "SELECT inhrelid, inhparent FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid WHERE c.relispartition",
      or: failure)
    let (ids, parents) = (Set(tables.map { $0[0] }), Dictionary(partitions.map { ($0[0], $0[1]) }) { $1 })
    return tables.filter { !sequence(first: $0[0]) { parents[$0] }.dropFirst().contains(where: ids.contains) }
      .map { TableName(schema: $0[1], name: $0[2]) }
  }

  func createSlot(_ name: String) async throws(SQLError) {
    try await rows(
      "CREATE_REPLICATION_SLOT \(SQLText.quotedIdentifier(name)) LOGICAL pgoutput NOEXPORT_SNAPSHOT",
      or: "could not create replication slot \"\(name)\"")
  }

  func dropSlot(_ name: String) async throws(SQLError) {
    try await rows(
      "DROP_REPLICATION_SLOT \(SQLText.quotedIdentifier(name)) WAIT",
      or: "could not drop replication slot \"\(name)\" on publisher")
  }

  // MARK: A copy

  /// Begins a transaction that sees exactly the commits before the returned position.
  func beginSnapshot(slot: String) async throws(SQLError) -> StreamPosition {
    let failure = "could not create the temporary replication slot for a copy"
    try await rows("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ", or: failure)
    let answer = try await rows("CREATE_REPLICATION_SLOT \(slot) TEMPORARY LOGICAL pgoutput USE_SNAPSHOT", or: failure)
    return try position(in: answer.first?.dropFirst().first)
  }

  func endSnapshot() async throws(SQLError) { try await rows("COMMIT", or: "could not end a copy") }

  /// How many more connections with a slot it allows.
  func roomForCopies() async throws(SQLError) -> Int {
    let answer = try await rows(
      """
      SELECT least(current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots),
        current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication WHERE pid <> pg_backend_pid()))
      """, or: "could not count the publisher's slots")
    return answer.first?.first.flatMap { Int($0) } ?? 0
  }

  func endCopies(of slot: String) async throws(SQLError) {
    try await rows(SourceWatch.endCopies(of: slot), or: "could not end earlier copies")
  }

  /// The columns that publications send of a table, and the `FROM` and `WHERE` clauses of its published rows.
  func selection(of table: TableName, in publications: [String]) async throws(SQLError) -> (
    columns: [String], clauses: String
  ) {
    // Column lists and row filters came with release 15. Before release 18 no generated column is sent.
    let conditions = [
      version >= 15 ? " AND a.attname = ANY (t.attnames)" : "",
      (12..<18).contains(version) ? " AND a.attgenerated = ''" : "",
    ]
    let found = try await rows(
      """
      SELECT t.pubname, c.relkind, \(version >= 15 ? "t.rowfilter" : "NULL"), a.attname FROM pg_publication_tables t
      JOIN pg_namespace n ON n.nspname = t.schemaname JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename
      LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped\(conditions.joined())
      WHERE t.pubname IN (\(list(publications))) AND t.schemaname = \(list([table.schema])) AND t.tablename = \(list([table.name]))
      ORDER BY a.attnum
      """, or: "could not fetch table info for table \"\(table.shown)\" from publisher")
    let lists = Set(Dictionary(grouping: found) { $0[0] }.values.map { $0.map { $0[3] }.filter { !$0.isEmpty } })
    guard let columns = lists.first else {
      throw SQLError(
        .undefinedObject, "table \"\(table.shown)\" is in none of the publications",
        hint: "Run ALTER SUBSCRIPTION ... REFRESH PUBLICATION.")
    }
    guard lists.count == 1 else {
      throw SQLError(
        .featureNotSupported, "cannot use different column lists for table \"\(table.shown)\" in different publications"
      )
    }
    let filters = Set(found.map { $0[2] })
    let condition = filters.contains("") ? "" : " WHERE " + filters.sorted().map { "(\($0))" }.joined(separator: " OR ")
    return (columns, "FROM \(found[0][1] == "p" ? "" : "ONLY ")\(table.quoted)\(condition)")
  }

  func beginCopy(of table: TableName, _ query: String) async throws(SQLError) {
    // PostgreSQL may show a table as empty that was rewritten after the snapshot. The first statement takes the lock.
    let rewritten = """
      \(query) LIMIT 0; SELECT FROM pg_class WHERE oid = \(list([table.quoted]))::regclass AND relfilenode <> pg_relation_filenode(oid)
      """
    if !isApus, try await !rows(rewritten, or: "could not start the copy").isEmpty {
      throw SQLError(.serializationFailure, "the publisher has rewritten the table")
    }
    try await rows("COPY (\(query)) TO STDOUT", or: "could not start the copy")
  }

  /// Whole rows, and whether they are the last ones. There may be none.
  func copyData() async throws(SQLError) -> (bytes: [UInt8], isLast: Bool) {
    try await link.run(or: "could not receive the copy") { connection in
      let (rows, isLast) = try connection.copyRows(
        bytesMax: Self.chunkBytes, waitingMilliseconds: Self.waitMilliseconds)
      if isLast { _ = try connection.lastResult(nil) }
      return (rows.reduce(into: [UInt8]()) { $0 += $1 }, isLast)
    }
  }

  // MARK: The stream

  /// Up to where the publisher has written.
  func currentPosition() async throws(SQLError) -> StreamPosition {
    try position(
      in: try await rows("IDENTIFY_SYSTEM", or: "could not identify the publisher").first?.dropFirst(2).first)
  }

  func startStream(of own: SubscriptionDescriptor, from position: StreamPosition, isBinary: Bool) async throws(SQLError)
  {
    let names = own.publications.map(SQLText.quotedIdentifier).joined(separator: ",")
    let binary = isBinary && version >= 14 ? ", binary 'true'" : ""
    try await rows(
      "START_REPLICATION SLOT \(SQLText.quotedIdentifier(own.slot ?? "")) LOGICAL \(position) "
        + "(proto_version '1', publication_names \(SQLText.literal(names))\(binary))",
      or: "could not start WAL streaming")
  }

  /// What has arrived, up to a limit. It waits a moment where that is nothing.
  func messages() async throws(SQLError) -> [StreamMessage] {
    try await link.run(or: "could not receive data from WAL stream") { connection in
      let (rows, isLast) = try connection.copyRows(
        bytesMax: Self.chunkBytes, waitingMilliseconds: Self.waitMilliseconds)
      guard isLast else { return try rows.compactMap { try StreamMessage($0) } }
      _ = try connection.lastResult(.seconds(10))
      throw PostgresError(message: "The publisher has ended the stream.")
    }
  }

  func send(_ message: [UInt8]) async throws(SQLError) {
    try await link.run(or: "could not send data to WAL stream") { connection in
      try connection.sendCopy(message)
      try connection.flush()
    }
  }
}

extension TableName {
  var quoted: String { "\(SQLText.quotedIdentifier(schema)).\(SQLText.quotedIdentifier(name))" }
  var shown: String { "\(schema).\(name)" }
}
