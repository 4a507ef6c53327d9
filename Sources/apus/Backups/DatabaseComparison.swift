import PostgresClient

/// Prints how two databases differ, each as of one snapshot.
struct DatabaseComparison {
  private let old: PostgresConnection
  private let new: PostgresConnection
  private let shownRowsMax: Int

  init(_ old: String, _ new: String, at target: PostgresConnection.Target, shownRowsMax: Int) throws(PostgresError) {
    func open(_ database: String) throws(PostgresError) -> PostgresConnection {
      var target = target
      target.database = database
      let connection = try PostgresConnection(target)
      _ = try connection.execute(
        """
        SET statement_timeout = 0; SET search_path = ''; SET TimeZone = UTC; SET DateStyle = ISO; SET row_security = off;
        SET IntervalStyle = postgres; SET extra_float_digits = 3; SET bytea_output = hex
        """)
      _ = try connection.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
      return connection
    }
    (self.old, self.new, self.shownRowsMax) = (try open(old), try open(new), shownRowsMax)
  }

  private static let isOwn =
    "n.nspname NOT IN ('pg_catalog', 'information_schema', 'sys') AND n.nspname NOT LIKE 'pg\\_t%'"
  private static let relations = "pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"

  /// Each yields a line for each definition of its kind.
  private static let definitions = [
    "SELECT 'schema ' || quote_ident(nspname) FROM pg_namespace n WHERE \(isOwn)",
    "SELECT 'extension ' || quote_ident(extname) || ' in ' || extnamespace::regnamespace::text FROM pg_extension",
    """
    SELECT CASE relkind WHEN 'S' THEN 'sequence ' WHEN 'r' THEN 'table ' WHEN 'p' THEN 'table ' ELSE 'view ' END || c.oid::regclass::text
      || coalesce(' ' || pg_get_expr(relpartbound, c.oid), '') || CASE WHEN relkind IN ('v', 'm') THEN ' AS' || pg_get_viewdef(c.oid) ELSE '' END
    FROM \(relations) WHERE \(isOwn) AND relkind IN ('r', 'p', 'v', 'm', 'S')
    """,
    """
    SELECT 'column ' || c.oid::regclass::text || '.' || quote_ident(attname) || ' ' || format_type(atttypid, atttypmod)
      || CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END || coalesce(' DEFAULT ' || pg_get_expr(adbin, adrelid), '')
      || CASE attidentity WHEN 'a' THEN ' IDENTITY ALWAYS' WHEN 'd' THEN ' IDENTITY' ELSE '' END
      || CASE attgenerated WHEN 's' THEN ' STORED' ELSE '' END || coalesce(' GRANTED ' || attacl::text, '')
      || coalesce(' COLLATE ' || (SELECT quote_ident(collname) FROM pg_collation WHERE oid = attcollation AND collname <> 'default'), '')
    FROM \(relations) JOIN pg_attribute a ON attrelid = c.oid LEFT JOIN pg_attrdef d ON adrelid = c.oid AND adnum = attnum
    WHERE \(isOwn) AND relkind IN ('r', 'p', 'c') AND attnum > 0 AND NOT attisdropped
    """,
    """
    SELECT 'constraint ' || quote_ident(conname) || ' of ' || CASE WHEN conrelid = 0 THEN contypid::regtype::text ELSE conrelid::regclass::text END
      || ' ' || pg_get_constraintdef(k.oid) FROM pg_constraint k JOIN pg_namespace n ON n.oid = connamespace WHERE \(isOwn)
    """,
    "SELECT pg_get_indexdef(c.oid) FROM \(relations) WHERE \(isOwn) AND relkind IN ('i', 'I')",
    """
    SELECT pg_get_functiondef(p.oid) FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE \(isOwn) AND prokind <> 'a'
    """,
    """
    SELECT pg_get_triggerdef(oid) || CASE tgenabled WHEN 'D' THEN ' DISABLED' WHEN 'R' THEN ' REPLICA' WHEN 'A' THEN ' ALWAYS' ELSE '' END
    FROM pg_trigger WHERE NOT tgisinternal
    """,
    "SELECT 'policy ' || p::text FROM pg_policies p",
    """
    SELECT concat_ws(' ', 'event trigger', quote_ident(evtname), evtevent, evttags, evtfoid::regproc, evtenabled, evtowner::regrole)
    FROM pg_event_trigger
    """,
    """
    SELECT 'type ' || t.oid::regtype::text || ' ' || CASE typtype WHEN 'd' THEN format_type(typbasetype, typtypmod)
        || CASE WHEN typnotnull THEN ' NOT NULL' ELSE '' END || coalesce(' DEFAULT ' || typdefault, '')
      ELSE (SELECT coalesce(array_agg(enumlabel ORDER BY enumsortorder)::text, '{}') FROM pg_enum WHERE enumtypid = t.oid) END
    FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE \(isOwn) AND typtype IN ('d', 'e')
    """,
    """
    SELECT 'options of ' || c.oid::regclass::text || ' ' || options FROM \(relations), concat_ws(' ',
      CASE WHEN relrowsecurity THEN 'ROW LEVEL SECURITY' END, CASE WHEN relforcerowsecurity THEN 'FORCED' END, reloptions::text,
      (SELECT 'TABLESPACE ' || quote_ident(spcname) FROM pg_tablespace WHERE oid = reltablespace),
      'PARTITION BY ' || pg_get_partkeydef(c.oid), (SELECT 'OF ' || string_agg(inhparent::regclass::text, ', ' ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = c.oid),
      (SELECT concat_ws(' ', format_type(seqtypid, NULL), 'START', seqstart, 'INCREMENT', seqincrement, 'FROM', seqmin, 'TO', seqmax,
        CASE WHEN seqcycle THEN 'CYCLE' END) FROM pg_sequence WHERE seqrelid = c.oid)) options
    WHERE \(isOwn) AND options <> ''
    """,
    """
    SELECT concat_ws(' ', 'owner of', name, pg_get_userbyid(owner), 'GRANTED ' || granted) FROM (
      SELECT c.oid::regclass::text, relowner, relacl::text FROM \(relations) WHERE \(isOwn) AND relkind IN ('r', 'p', 'v', 'm', 'S')
      UNION ALL SELECT 'schema ' || quote_ident(nspname), nspowner, nspacl::text FROM pg_namespace n WHERE \(isOwn)
      UNION ALL SELECT p.oid::regprocedure::text, proowner, proacl::text
        FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE \(isOwn)
      UNION ALL SELECT 'type ' || t.oid::regtype::text, typowner, typacl::text
        FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE \(isOwn) AND typtype IN ('d', 'e')) o (name, owner, granted)
    """,
    """
    SELECT concat_ws(' ', 'default privileges of', pg_get_userbyid(defaclrole), nullif(defaclnamespace, 0)::regnamespace, defaclobjtype, defaclacl)
    FROM pg_default_acl
    """,
    """
    SELECT 'comment on ' || coalesce(CASE classoid::regclass::text
      WHEN 'pg_class' THEN objoid::regclass::text
        || coalesce('.' || (SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = objoid AND attnum = objsubid), '')
      WHEN 'pg_proc' THEN objoid::regprocedure::text WHEN 'pg_type' THEN objoid::regtype::text
      WHEN 'pg_largeobject' THEN 'large object ' || objoid
      WHEN 'pg_namespace' THEN objoid::regnamespace::text END, 'an object of ' || classoid::regclass::text) || ' ' || quote_literal(description)
    FROM pg_description WHERE objoid >= 16384 AND description <> 'standard public schema'
    """,
  ]

  /// A row for each column of each table with rows: table, column, and whether that is of the primary key.
  private static let columns = """
    SELECT c.oid::regclass::text, quote_ident(attname),
      EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p' AND attnum = ANY (conkey))
    FROM \(relations) JOIN pg_attribute a ON attrelid = c.oid
    WHERE \(isOwn) AND (relkind = 'r' OR relkind = 'm' AND relispopulated) AND attnum > 0 AND NOT attisdropped ORDER BY 1, attnum
    """

  /// - Returns: whether they differ.
  func run() throws(PostgresError) -> Bool {
    var differs = false
    for query in Self.definitions {
      let (before, after) = (try old.execute(query).rows, try new.execute(query).rows)
      for (mark, lines) in [("-", Set(before).subtracting(after)), ("+", Set(after).subtracting(before))] {
        for line in lines.compactMap({ $0[0] }).sorted() { say("\(mark) " + line.replacing("\n", with: "\n\(mark) ")) }
        differs = differs || !lines.isEmpty
      }
    }
    let before = Dictionary(grouping: try old.execute(Self.columns).rows) { $0[0] ?? "" }
    let after = Dictionary(grouping: try new.execute(Self.columns).rows) { $0[0] ?? "" }
    for (table, own) in before.sorted(by: { $0.key < $1.key }) {
      let shared = own.filter { column in after[table]?.contains { $0[1] == column[1] } ?? false }
      if shared.isEmpty { continue }
      let key = shared.filter { $0[2] == "t" }
      let (all, keyed) = (shared.compactMap { $0[1] }, (key.isEmpty ? shared : key).compactMap { $0[1] })
      let query = """
        SELECT ROW(\(keyed.joined(separator: ", ")))::text COLLATE "C", ROW(\(all.joined(separator: ", ")))::text
        FROM \(try old.ownRows(of: table)) ORDER BY 1
        """
      if try compareRows(of: table, query) { differs = true }
    }
    let objects =
      #"SELECT oid::text COLLATE "C", ROW(oid, lomowner::regrole, lomacl)::text FROM pg_largeobject_metadata ORDER BY 1"#
    if try compareRows(of: "pg_largeobject_metadata", objects) { differs = true }
    // Only a superuser reads all pages.
    guard old.parameter("is_superuser") == "on" else { return differs }
    let pages =
      #"SELECT ROW(loid, pageno)::text COLLATE "C", ROW(loid, pageno, md5(data))::text FROM pg_largeobject ORDER BY 1"#
    if try compareRows(of: "pg_largeobject", pages) { differs = true }
    return differs
  }

  /// - Parameter query: yields keys and rows as text, by the keys' bytes.
  private func compareRows(of table: String, _ query: String) throws(PostgresError) -> Bool {
    var (before, after) = (try Rows(query, on: old), try Rows(query, on: new))
    var (removed, added, changed, shown) = (0, 0, 0, [String]())
    while true {
      let (left, right) = (try before.first(), try after.first())
      guard let key = [left, right].compactMap({ $0?.key }).min(by: { $0.lexicographicallyPrecedes($1) }) else { break }
      let (old, new) = (left?.key == key ? before.take() : nil, right?.key == key ? after.take() : nil)
      if old.map({ Array($0.utf8) }) == new.map({ Array($0.utf8) }) { continue }
      if removed + added + changed < shownRowsMax {
        shown += [old.map { "- \($0)" }, new.map { "+ \($0)" }].compactMap { $0 }
      }
      if old == nil { added += 1 } else if new == nil { removed += 1 } else { changed += 1 }
    }
    for connection in [old, new] { _ = try connection.execute("CLOSE compared") }
    guard removed + added + changed > 0 else { return false }
    say(
      (["rows of \(table): \(added) added, \(removed) removed, \(changed) changed"] + shown).joined(separator: "\n  "))
    return true
  }

  private struct Rows {
    private let connection: PostgresConnection
    private var fetched: ArraySlice<[String?]> = []
    private var isAtEnd = false

    init(_ query: String, on connection: PostgresConnection) throws(PostgresError) {
      self.connection = connection
      _ = try connection.execute("DECLARE compared NO SCROLL CURSOR FOR \(query)")
    }

    mutating func first() throws(PostgresError) -> (key: [UInt8], row: String)? {
      if fetched.isEmpty, !isAtEnd {
        fetched = try connection.execute("FETCH 5000 FROM compared").rows[...]
        isAtEnd = fetched.isEmpty
      }
      return fetched.first.map { (Array(($0[0] ?? "").utf8), $0[1] ?? "") }
    }

    mutating func take() -> String? { fetched.popFirst().flatMap { $0[1] } }
  }
}
