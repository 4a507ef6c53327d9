import PostgresClient

/// The database that `apus import` reads.
struct ImportSource {
  struct Table {
    /// Qualified and quoted.
    var name: String
    /// Without a replica identity, the source refuses the updates and deletes that a publication would send.
    /// One with a generated column counts as none, since Apus finds no row by that column.
    /// Nor does `FULL` count with a virtual column, which no publication can send.
    var hasIdentity: Bool
    /// A publication cannot have an unlogged table. And without its deletes, the inserts of a table would break its unique indexes.
    var isCopiedAtEnd: Bool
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
      , relreplident = 'f' AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = 'v')
        OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisvalid AND indimmediate
        AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END
        AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey) AND attgenerated <> '')),
        relpersistence = 'u', EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion))
      """
    return try server.execute(Self.relations(columns, where: "relkind = 'r'")).rows.map {
      Table(name: $0[0] ?? "", hasIdentity: $0[1] == "t", isCopiedAtEnd: $0[2] == "t" || $0[1] != "t" && $0[3] == "t")
    }
  }

  func sequences() throws(PostgresError) -> [String] { try server.values(Self.relations(where: "relkind = 'S'")) }

  func filledViews() throws(PostgresError) -> [String] {
    try server.values(Self.relations(where: "relkind = 'm' AND relispopulated"))
  }

  /// Those that fire for the rows of a subscription.
  func replicaTriggers() throws(PostgresError) -> [String] {
    try server.values(
      "SELECT format('%I on %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE tgenabled IN ('A', 'R') AND NOT tgisinternal"
    )
  }

  /// The checks that are `NOT VALID`, and that some rows violate.
  func violatedChecks() throws(PostgresError) -> [String] {
    let checks = try server.execute(
      """
      SELECT format('%I on %s', conname, conrelid::regclass), conrelid::regclass, pg_get_expr(conbin, conrelid)
      FROM pg_constraint WHERE contype = 'c' AND NOT convalidated AND conrelid <> 0
      """
    ).rows.map { $0.map { $0 ?? "" } }
    var violated: [String] = []
    for check in checks where try server.value("SELECT 1 FROM \(check[1]) WHERE NOT (\(check[2])) LIMIT 1") != nil {
      violated.append(check[0])
    }
    return violated
  }

  /// Quoted, and without generated ones.
  func columns(of table: Table) throws(PostgresError) -> [String] {
    try server.values(
      """
      SELECT quote_ident(attname) FROM pg_attribute
      WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum
      """, table.name)
  }

  func has(slot: String) throws(PostgresError) -> Bool {
    try server.value("SELECT 1 FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()", slot)
      != nil
  }

  // MARK: Publications

  /// The second one has the tables without a replica identity, and sends no updates and deletes.
  static func publications(of slot: String) -> [String] { [slot, slot + "_inserts"] }

  /// Gives the publications these tables and no others, in the caller's transaction.
  /// - Returns: whether that has changed anything.
  @discardableResult
  func publish(_ tables: [Table], for slot: String) throws(PostgresError) -> Bool {
    var statements: [String] = []
    for (name, hasIdentity) in zip(Self.publications(of: slot), [true, false]) {
      if try server.value("SELECT 1 FROM pg_publication WHERE pubname = $1", name) == nil {
        statements.append("CREATE PUBLICATION \(name)" + (hasIdentity ? "" : " WITH (publish = 'insert, truncate')"))
      }
      // From release 18 on, the source refuses updates and deletes unless it sends the generated columns of a `FULL` identity.
      if hasIdentity, release >= 18,
        try server.value("SELECT pubgencols FROM pg_publication WHERE pubname = $1", name) != "s"
      {
        statements.append("ALTER PUBLICATION \(name) SET (publish_generated_columns = stored)")
      }
      let wanted = Set(tables.filter { $0.hasIdentity == hasIdentity && !$0.isCopiedAtEnd }.map(\.name))
      let present = try server.values(
        "SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = $1", name)
      for (action, names) in [("DROP", Set(present).subtracting(wanted)), ("ADD", wanted.subtracting(present))]
      where !names.isEmpty {
        let list = names.sorted().map { "ONLY " + $0 }.joined(separator: ", ")
        statements.append("ALTER PUBLICATION \(name) \(action) TABLE \(list)")
      }
    }
    for statement in statements { try server.execute(statement) }
    return !statements.isEmpty
  }
}
