import PostgresClient
import Subscriptions
import Values

/// The database that `apus import` reads.
struct ImportSource {
  struct Table {
    /// Qualified and quoted.
    var name: String
    /// See `SourceWatch.hasIdentity`.
    var hasIdentity: Bool
    /// A publication cannot have an unlogged table. And without its deletes, the inserts of a table would break its unique indexes.
    var isCopiedAtEnd: Bool

    /// Whether the stream has all its changes.
    var isFollowed: Bool { hasIdentity && !isCopiedAtEnd }
  }

  let server: PostgresConnection
  /// With what this machine's environment and files add, since a node has neither.
  let target: PostgresConnection.Target

  init(_ address: String) throws(PostgresError) {
    // libpq's message would quote the password.
    guard var target = try? PostgresConnection.Target(connectionString: address) else {
      throw PostgresError(
        "the source is no valid address", hint: "Write postgresql://user:password@host:port/database.")
    }
    let resolved = target.resolved.parameters
    for name in [
      "host", "hostaddr", "port", "user", "dbname", "password", "sslmode", "sslrootcert", "sslcert", "sslkey",
    ] {
      target.parameters[name] = resolved[name]
    }
    (target.parameters["service"], target.parameters["passfile"]) = (nil, nil)
    self.target = target
    do throws(PostgresError) { server = try .forImport(target) } catch {
      throw PostgresError("cannot connect to the source", detail: error.message, hint: nil)
    }
    // A statement that waits there has to end with this command. Not every release and system can do that.
    _ = try? server.execute("SET client_connection_check_interval = 1000")
  }

  var release: Int { server.release }

  /// What pg_dump dumps, too.
  private static func relations(_ columns: String = "", where condition: String) -> String {
    """
    SELECT format('%I.%I', nspname, relname)\(columns) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE \(condition) AND nspname !~ '^pg_' AND nspname <> 'information_schema'
      AND c.oid NOT IN (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e')
    ORDER BY 1
    """
  }

  /// Those that hold rows themselves.
  func tables() throws(PostgresError) -> [Table] {
    let columns = """
      , \(SourceWatch.hasIdentity),
        relpersistence = 'u', EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion))
      """
    return try server.execute(Self.relations(columns, where: "relkind = 'r'")).rows.map {
      Table(name: $0[0] ?? "", hasIdentity: $0[1] == "t", isCopiedAtEnd: $0[2] == "t" || $0[1] != "t" && $0[3] == "t")
    }
  }

  /// - Parameter condition: about `pg_class c` and `pg_namespace n`.
  func names(where condition: String) throws(PostgresError) -> [String] {
    try server.values(Self.relations(where: condition))
  }

  /// The rows that users have added to PostGIS's `spatial_ref_sys`, with the name of that table.
  func ownReferenceSystems() throws(PostgresError) -> (table: String, rows: [[String?]])? {
    let query = """
      SELECT extconfig[1]::regclass, extcondition[1] FROM pg_extension
      WHERE extname = 'postgis' AND has_table_privilege(extconfig[1], 'SELECT')
      """
    guard let found = try server.execute(query).rows.first, let table = found[0] else { return nil }
    let own = try server.execute(
      "SELECT srid, auth_name, auth_srid, srtext, proj4text FROM \(table) \(found[1] ?? "") ORDER BY 1")
    return (table, own.rows)
  }

  func filledViews() throws(PostgresError) -> [String] { try names(where: "relkind = 'm' AND relispopulated") }

  func largeObjects() throws(PostgresError) -> [ImportFindings.Refusal] {
    try server.values("SELECT 'large objects' FROM pg_largeobject_metadata LIMIT 1").map {
      ImportFindings.Refusal(
        object: $0,
        reason:
          "No stream of changes has them. Give --skip-refused, and copy them with pg_dump when the source's writers have stopped."
      )
    }
  }

  /// A dump does not say that their triggers are off.
  func disabledConstraints() throws(PostgresError) -> [ImportFindings.Refusal] {
    try server.values(
      """
      SELECT DISTINCT format('the disabled triggers of constraint %I of %s', conname, conrelid::regclass)
      FROM pg_trigger JOIN pg_constraint c ON c.oid = tgconstraint WHERE tgisinternal AND tgenabled = 'D' ORDER BY 1
      """
    ).map {
      ImportFindings.Refusal(
        object: $0,
        reason: "Apus would enforce the constraint. Enable or drop it at the source, or accept that by --skip-refused.")
    }
  }

  /// Quoted.
  func columns(of table: String, where condition: String = "true") throws(PostgresError) -> [String] {
    try server.values(
      """
      SELECT quote_ident(attname) FROM pg_attribute
      WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped AND \(condition) ORDER BY attnum
      """, table)
  }

  func virtualColumns(of table: String, in schema: String) throws(PostgresError) -> [String] {
    try columns(of: [schema, table].map(SQLText.quotedIdentifier).joined(separator: "."), where: "attgenerated = 'v'")
  }

  func hasGivenUp(slot: String) throws(PostgresError) -> Bool {
    try server.value("SELECT to_jsonb(s) ->> 'wal_status' FROM pg_replication_slots s WHERE slot_name = $1", slot)
      == "lost"
  }

  func has(slot: String) throws(PostgresError) -> Bool {
    try server.value("SELECT 1 FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()", slot)
      != nil
  }

  // MARK: Publications

  /// The second one has the tables without a replica identity, and sends no updates and deletes.
  static func publications(of slot: String) -> [String] { [slot, slot + "_inserts"] }

  /// Makes the publications, and removes the tables that do not belong there.
  ///
  /// Each table has a statement of its own, so that none stays locked while another one's lock is awaited.
  /// - Returns: the tables that have yet to be published.
  func preparePublications(of tables: [Table], for slot: String) throws(PostgresError) -> [Table] {
    var missing: [Table] = []
    for (name, hasIdentity) in zip(Self.publications(of: slot), [true, false]) {
      if try server.value("SELECT 1 FROM pg_publication WHERE pubname = $1", name) == nil {
        // From release 18 on, the source refuses updates and deletes unless it sends the generated columns of a `FULL` identity.
        let generated = release >= 18 ? "WITH (publish_generated_columns = stored)" : ""
        try server.execute(
          """
          CREATE PUBLICATION \(name) \(hasIdentity ? generated : "WITH (publish = 'insert, truncate')");
          COMMENT ON PUBLICATION \(name) IS 'Made by apus import, which removes it at its end.'
          """)
      }
      let wanted = tables.filter { $0.hasIdentity == hasIdentity }
      let present = Set(
        try server.values(
          "SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = $1", name))
      for table in present.subtracting(wanted.map(\.name)) {
        try server.execute("ALTER PUBLICATION \(name) DROP TABLE ONLY \(table)")
      }
      missing += wanted.filter { !present.contains($0.name) }
    }
    return missing
  }

  func publish(_ table: Table, for slot: String) throws(PostgresError) {
    try server.execute(
      "ALTER PUBLICATION \(Self.publications(of: slot)[table.hasIdentity ? 0 : 1]) ADD TABLE ONLY \(table.name)")
  }
}
