import PostgresClient
import Subscriptions

/// Finds what stands in an import's way in the source's settings, rights and values. It only reads.
struct SourceInspection {
  private let source: ImportSource
  /// Whether the destination has dialect 18, or will get it.
  private let isFor18: Bool
  private(set) var findings = ImportFindings()
  /// Otherwise `pg_dump` fails, too.
  private(set) var isReadable = true

  private var server: PostgresConnection { source.server }

  init(of source: ImportSource, _ tables: [ImportSource.Table], copiesDefinitions: Bool, isFor18: Bool)
    throws(PostgresError)
  {
    self.source = source
    self.isFor18 = isFor18
    try inspectServer()
    findings.notes += try Self.notes(onSettingsOf: source)
    try inspectRights()
    try noteWhatComesLate(tables)
    guard isReadable else { return }
    if copiesDefinitions { try inspectRules() }
    try inspectValues(of: tables)
  }

  private mutating func inspectServer() throws(PostgresError) {
    if let level = try server.value("SHOW wal_level"), level != "logical" {
      findings.obstacles.append(
        "The source has wal_level = \(level). Run ALTER SYSTEM SET wal_level = logical there, and restart it; "
          + "at a managed service, turn logical replication on.")
    }
    if try server.value("SELECT pg_is_in_recovery()") == "t" {
      findings.obstacles.append("The source is a standby. Name its primary.")
    }
    let free = "SELECT current_setting('max_replication_slots')::int - count(*) FROM pg_replication_slots"
    if let count = try server.value(free).flatMap({ Int($0) }), count < 2 {
      findings.obstacles.append(
        "The source has \(count) free replication slots, and an import needs 2. Raise max_replication_slots.")
    }
    if try server.value("SHOW synchronous_standby_names")?.contains("*") == true {
      findings.obstacles.append(
        "The source's synchronous_standby_names has a *, so its commits would take Apus for a standby. Name the standbys there."
      )
    }
    if let size = try server.value("SELECT nullif(current_setting('max_slot_wal_keep_size', true), '-1')") {
      findings.notes.append(
        "The import fails if the source writes more than \(size) of log during the copy (max_slot_wal_keep_size).")
    }
    findings.note(
      try server.values("SELECT gid FROM pg_prepared_xacts"),
      "The copy waits for the end of these prepared transactions")
  }

  /// No dump of a database has them. The list is of those that change the results of statements.
  static func notes(onSettingsOf source: ImportSource) throws(PostgresError) -> [String] {
    let server = source.server
    var findings = ImportFindings()
    let settings = """
      SELECT name || ' = ' || reset_val FROM pg_settings
      WHERE name IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'search_path', 'bytea_output', 'default_transaction_isolation', 'default_text_search_config')
        AND CASE name WHEN 'TimeZone' THEN reset_val !~ '^(Etc/)?(UTC|GMT)$'
          WHEN 'default_text_search_config' THEN reset_val !~ 'english$' ELSE reset_val <> boot_val END
        AND lower(name) NOT IN (SELECT lower(split_part(item, '=', 1)) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase,
          unnest(setconfig) item WHERE datname = current_database() AND setrole = 0)
      ORDER BY name
      """
    findings.note(
      try server.values(settings),
      "The source's server or role has these settings, and the database in Apus will not. "
        + "To keep them, run ALTER DATABASE … SET at the source, and in Apus if the import has begun")
    guard source.release >= 15 else { return findings.notes }
    findings.note(
      try server.values("SELECT parname FROM pg_parameter_acl ORDER BY 1"),
      "Apus has no privileges on parameters, so the grants on these are left out")
    return findings.notes
  }

  private mutating func inspectRights() throws(PostgresError) {
    let unreadable = try source.names(
      where:
        "relkind IN ('r', 'p', 'S') AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))"
    )
    findings.stop(at: unreadable, "The source's role cannot read these. Grant it USAGE on their schemas, and SELECT")
    let hidden = try source.names(where: "relkind = 'r' AND row_security_active(c.oid)")
    findings.stop(
      at: hidden,
      "The source's role cannot read all rows of these tables. Give it BYPASSRLS, or use NO FORCE ROW LEVEL SECURITY")
    isReadable = unreadable.isEmpty && hidden.isEmpty
    findings.stop(
      at: try source.names(where: "relkind = 'r' AND relpersistence = 'p' AND NOT pg_has_role(relowner, 'USAGE')"),
      "Only their owner can publish these tables. Make the source's role a member of it, with GRANT owner TO role")
    if try server.value("SELECT has_database_privilege(current_database(), 'CREATE')") != "t" {
      findings.obstacles.append("The source's role cannot create a publication. Grant it CREATE on the database.")
    }
  }

  private mutating func noteWhatComesLate(_ tables: [ImportSource.Table]) throws(PostgresError) {
    if try server.value("SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'") != nil {
      findings.notes.append(
        "The jobs of pg_cron are not copied, as they would run twice. Schedule them after --finish.")
    }
    findings.note(
      try source.ownReferenceSystems()?.rows.compactMap { $0[0] } ?? [],
      "--finish copies these rows of spatial_ref_sys, but ST_Transform takes only the SRIDs of EPSG and ESRI")
    findings.note(try source.filledViews(), "Materialized views stay empty until --finish refreshes them")
    findings.note(
      tables.filter(\.isCopiedAtEnd).map(\.name),
      "Unlogged tables, and tables with a unique index but no replica identity, cannot be followed. So --finish copies them"
    )
    findings.note(
      tables.filter { !$0.hasIdentity && !$0.isCopiedAtEnd }.map(\.name),
      "Tables without a primary key or replica identity would refuse UPDATE and DELETE at the source if those were published. "
        + "So only their inserts are followed, and --finish copies such a table again if it differs")
  }

  /// The rows arrive after all definitions.
  private mutating func inspectRules() throws(PostgresError) {
    let advice = "Change them at the source, or make the tables without them and use --rows-only"
    findings.stop(
      at: try server.values(
        "SELECT format('%I on %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE tgenabled IN ('A', 'R') AND NOT tgisinternal"
      ),
      "These triggers are enabled ALWAYS or REPLICA, and would fire again for each imported row. \(advice)")
    findings.stop(
      at: try server.values("SELECT evtname FROM pg_event_trigger WHERE evtenabled IN ('A', 'R')"),
      "These event triggers are enabled ALWAYS or REPLICA, and would fire for the import's own statements. \(advice)")
    findings.note(
      isFor18
        ? []
        : try server.values(
          "SELECT DISTINCT conname FROM pg_constraint WHERE contype = 'n' AND conname !~ '_not_null[0-9]*$' ORDER BY 1"),
      "These NOT NULL constraints hold in Apus, but keep their names only on the tables of a database of dialect 18")
    let checks = """
      SELECT format('%I on %s', conname, conrelid::regclass), conrelid::regclass::text, format('NOT (%s)', pg_get_expr(conbin, conrelid))
      FROM pg_constraint WHERE contype = 'c' AND NOT convalidated AND conrelid IN (\(Self.tables)) \(source.release >= 18 ? "AND conenforced" : "")
      UNION ALL SELECT format('%I on %s', conname, conrelid::regclass), conrelid::regclass::text, format('%I IS NULL', attname)
      FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE contype = 'n' AND NOT convalidated AND conrelid IN (\(Self.tables))
      UNION ALL SELECT format('%I of %s in %s.%I', conname, contypid::regtype, attrelid::regclass, attname),
        format('(SELECT %I AS value FROM %s) t', attname, attrelid::regclass), format('NOT (%s)', pg_get_expr(conbin, 0))
      FROM pg_constraint JOIN pg_attribute ON atttypid = contypid WHERE contypid <> 0 AND NOT convalidated AND attrelid IN (\(Self.tables))
      """
    findings.stop(
      at: try withRows(checks), "These checks are NOT VALID, and would refuse rows that the source has. \(advice)")
  }

  private static let tables =
    "SELECT oid FROM pg_class WHERE relkind = 'r' AND \(Inventory.isOwn(schema: "relnamespace")) AND has_table_privilege(oid, 'SELECT')"

  /// Reads only the tables that can have such a value.
  private mutating func inspectValues(of tables: [ImportSource.Table]) throws(PostgresError) {
    let intervals = """
      SELECT format('%s.%I', attrelid::regclass, attname), attrelid::regclass, format('%I::text ~ ''infinity''', attname)
      FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE 'interval'::regtype IN (t.oid, typelem, typbasetype) AND attrelid IN (\(Self.tables))
      """
    findings.stop(
      at: source.release >= 17 && !isFor18 ? try withRows(intervals) : [],
      "These columns have infinite intervals, which need a database of dialect 18")
    // Neither function fetches a long value. Even compressed, 32 MiB take more than 100 kB.
    let large = """
      SELECT attrelid::regclass, 'ONLY ' || attrelid::regclass, string_agg(format('coalesce(%s(%I), 0)::bigint',
        CASE WHEN atttypid IN ('text'::regtype, 'varchar'::regtype, 'bytea'::regtype) THEN 'octet_length' ELSE 'pg_column_size' END, attname), ' + ')
        || ' > \(32 << 20)'
      FROM pg_attribute WHERE attlen = -1 AND NOT attisdropped AND attrelid IN (\(Self.tables) AND pg_relation_size(nullif(reltoastrelid, 0)) > 100000)
      GROUP BY attrelid
      """
    findings.stop(
      at: try withRows(large),
      "These tables have rows beyond Apus's limit of 32 MiB. Divide the long values among several rows")
    guard !["UTF8", "LATIN1"].contains(server.parameter("server_encoding")) else { return }
    var foreign: [String] = []
    for table in tables {
      do throws(PostgresError) {
        try server.execute("SELECT count(convert_to(ROW(t.*)::text, 'UTF8')) FROM ONLY \(table.name) t")
      } catch  where error.sqlState?.hasPrefix("22") == true { foreign.append(table.name) }
    }
    findings.stop(at: foreign, "These tables have text that does not convert to UTF-8. Mend it, or store it as bytea")
  }

  /// - Parameter candidates: a query for names, each with a relation and a condition.
  /// - Returns: the names whose condition holds for a row.
  private func withRows(_ candidates: String) throws(PostgresError) -> [String] {
    var found: [String] = []
    for row in try server.execute(candidates).rows.map({ $0.map { $0 ?? "" } })
    where try server.value("SELECT 1 FROM \(row[1]) WHERE \(row[2]) LIMIT 1") != nil { found.append(row[0]) }
    return found
  }
}
