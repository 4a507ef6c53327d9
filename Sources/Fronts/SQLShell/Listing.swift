import PostgresClient

/// The query behind a command that lists objects, such as `\dt+ public.*`. Titles and columns are psql's.
struct Listing {
  let title: String?
  let sql: String
  /// The message that stands in place of an empty list.
  var whenEmpty: String?
  var hasCount = true

  /// What the user typed after the letters that choose the list.
  struct Request {
    let arguments: [String]
    let database: String
    var isVerbose = false
    var showsSystem = false

    /// The condition on an object `name` in the schema `n`.
    func condition(name: String, isVisible: String) throws(PostgresError) -> String {
      guard let text = arguments.first else {
        return isVisible + (showsSystem ? "" : " AND n.nspname NOT IN ('pg_catalog', 'information_schema')")
      }
      let pattern = try NamePattern(text, database: database)
      return pattern.matches(name) + " AND " + pattern.matchesSchema("n.nspname", or: isVisible)
    }

    var relationCondition: String {
      get throws(PostgresError) { try condition(name: "c.relname", isVisible: "pg_table_is_visible(c.oid)") }
    }

    /// The condition on an object that lies in no schema. Without a pattern, it hides the system's objects.
    func condition(name: String, partsMax: Int, isUsers: String) throws(PostgresError) -> String {
      guard let text = arguments.first else { return showsSystem ? "true" : isUsers }
      return try NamePattern(text, partsMax: partsMax, database: database).matches(name)
    }
  }

  static let relationsWithSchemas = "pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace"

  /// - Parameter letters: the command without its backslash, `S` and `+`.
  /// - Returns: nil for letters that name no list.
  static func named(_ letters: String, _ request: Request) throws(PostgresError) -> Listing? {
    switch letters {
    case "d": return try relations("tvms", request)
    case "du", "dg": return try roles(request)
    case "dp", "z": return try privileges(request)
    case "dn": return try schemas(request)
    case "l", "list": return try databases(request)
    case "nodes": return nodes
    case "tablets": return tablets(request)
    default: break
    }
    if letters.hasPrefix("df"), letters.dropFirst(2).allSatisfy({ "anptw".contains($0) }) {
      return try functions(String(letters.dropFirst(2)), request)
    }
    guard letters.hasPrefix("d"), letters.dropFirst().allSatisfy({ "tivms".contains($0) }) else { return nil }
    return try relations(String(letters.dropFirst()), request)
  }

  private static let relationType = """
    CASE c.relkind WHEN 'r' THEN 'table' WHEN 'p' THEN 'partitioned table' WHEN 'v' THEN 'view'
      WHEN 'm' THEN 'materialized view' WHEN 'S' THEN 'sequence' WHEN 'i' THEN 'index'
      WHEN 'I' THEN 'partitioned index' END AS "Type"
    """

  private static func accessList(_ column: String) -> String {
    #"array_to_string(\#(column), E'\n') AS "Access privileges""#
  }

  private static func relations(_ letters: String, _ request: Request) throws(PostgresError) -> Listing {
    let kinds: [Character: String] = ["t": "'r', 'p'", "i": "'i', 'I'", "v": "'v'", "m": "'m'", "s": "'S'"]
    var columns = [
      #"n.nspname AS "Schema", c.relname AS "Name""#, relationType, #"pg_get_userbyid(c.relowner) AS "Owner""#,
    ]
    var tables = relationsWithSchemas
    if letters.contains("i") {
      columns.append(#"t.relname AS "Table""#)
      tables += " LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = c.oid"
      tables += " LEFT JOIN pg_catalog.pg_class t ON t.oid = i.indrelid"
    }
    if request.isVerbose {
      columns.append(
        #"CASE c.relpersistence WHEN 't' THEN 'temporary' WHEN 'u' THEN 'unlogged' ELSE 'permanent' END AS "Persistence""#
      )
      if letters.contains(where: { "tim".contains($0) }) {
        columns.append(#"(SELECT amname FROM pg_catalog.pg_am WHERE oid = c.relam) AS "Access method""#)
      }
      columns.append(
        #"pg_size_pretty(pg_table_size(c.oid)) AS "Size", obj_description(c.oid, 'pg_class') AS "Description""#)
    }
    let sql = """
      SELECT \(columns.joined(separator: ", ")) FROM \(tables)
      WHERE c.relkind IN (\(letters.compactMap { kinds[$0] }.joined(separator: ", ")))
        AND \(try request.relationCondition)
      ORDER BY 1, 2
      """
    let missing = request.arguments.first.map { "relation named \"\($0)\"" } ?? "relations"
    return Listing(title: "List of relations", sql: sql, whenEmpty: "Did not find any \(missing).")
  }

  private static func functions(_ letters: String, _ request: Request) throws(PostgresError) -> Listing {
    let isTrigger = "p.prorettype = 'pg_catalog.trigger'::regtype"
    let kinds: [Character: String] = [
      "a": "p.prokind = 'a'", "w": "p.prokind = 'w'", "p": "p.prokind = 'p'", "t": isTrigger,
      "n": "p.prokind = 'f' AND NOT \(isTrigger)",
    ]
    var conditions = [try request.condition(name: "p.proname", isVisible: "pg_function_is_visible(p.oid)")]
    if !letters.isEmpty { conditions.append("(\(letters.compactMap { kinds[$0] }.joined(separator: " OR ")))") }
    // Further patterns are those of the arguments' types, and a dash ends the arguments.
    for (index, text) in request.arguments.dropFirst().enumerated() {
      if text == "-" {
        conditions.append("p.pronargs <= \(index)")
        continue
      }
      let type = try NamePattern(text, database: request.database)
      conditions.append(
        """
        EXISTS (SELECT FROM pg_catalog.pg_type t JOIN pg_catalog.pg_namespace s ON s.oid = t.typnamespace
          WHERE t.oid = p.proargtypes[\(index)] AND \(type.matchesSchema("s.nspname", or: "pg_type_is_visible(t.oid)"))
            AND (\(type.matches("t.typname")) OR \(type.matches("format_type(t.oid, NULL)"))))
        """)
    }
    let details = """
      , CASE p.provolatile WHEN 'i' THEN 'immutable' WHEN 's' THEN 'stable' ELSE 'volatile' END AS "Volatility",
      CASE p.proparallel WHEN 'r' THEN 'restricted' WHEN 's' THEN 'safe' ELSE 'unsafe' END AS "Parallel",
      pg_get_userbyid(p.proowner) AS "Owner", CASE WHEN p.prosecdef THEN 'definer' ELSE 'invoker' END AS "Security",
      \(accessList("p.proacl")), (SELECT lanname FROM pg_catalog.pg_language WHERE oid = p.prolang) AS "Language",
      coalesce(pg_get_function_sqlbody(p.oid), p.prosrc) AS "Source code",
      obj_description(p.oid, 'pg_proc') AS "Description"
      """
    let sql = """
      SELECT n.nspname AS "Schema", p.proname AS "Name", pg_get_function_result(p.oid) AS "Result data type",
        pg_get_function_arguments(p.oid) AS "Argument data types",
        CASE p.prokind WHEN 'a' THEN 'agg' WHEN 'w' THEN 'window' WHEN 'p' THEN 'proc' ELSE 'func' END AS "Type"
        \(request.isVerbose ? details : "")
      FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
      WHERE \(conditions.joined(separator: " AND ")) ORDER BY 1, 2, 4
      """
    return Listing(title: "List of functions", sql: sql)
  }

  private static func roles(_ request: Request) throws(PostgresError) -> Listing {
    let condition = try request.condition(name: "r.rolname", partsMax: 1, isUsers: "r.rolname !~ '^pg_'")
    let sql = #"""
      SELECT r.rolname AS "Role name",
        concat_ws(E'\n',
          nullif(concat_ws(', ', CASE WHEN r.rolsuper THEN 'Superuser' END,
            CASE WHEN NOT r.rolinherit THEN 'No inheritance' END, CASE WHEN r.rolcreaterole THEN 'Create role' END,
            CASE WHEN r.rolcreatedb THEN 'Create DB' END, CASE WHEN NOT r.rolcanlogin THEN 'Cannot login' END,
            CASE WHEN r.rolreplication THEN 'Replication' END, CASE WHEN r.rolbypassrls THEN 'Bypass RLS' END), ''),
          CASE WHEN r.rolconnlimit = 0 THEN 'No connections' WHEN r.rolconnlimit = 1 THEN '1 connection'
            WHEN r.rolconnlimit > 1 THEN r.rolconnlimit::text || ' connections' END,
          'Password valid until ' || r.rolvaliduntil::text) AS "Attributes",
        ARRAY(SELECT g.rolname FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles g ON g.oid = m.roleid
          WHERE m.member = r.oid ORDER BY 1) AS "Member of"
        \#(request.isVerbose ? ", shobj_description(r.oid, 'pg_authid') AS \"Description\"" : "")
      FROM pg_catalog.pg_roles r WHERE \#(condition) ORDER BY 1
      """#
    return Listing(title: "List of roles", sql: sql, hasCount: false)
  }

  /// The roles of the policy `p`, or null for PUBLIC.
  static func policyRoles(separator: String) -> String {
    "(SELECT string_agg(rolname::text, '\(separator)' ORDER BY rolname) FROM pg_catalog.pg_roles WHERE oid = ANY (p.polroles))"
  }

  private static func privileges(_ request: Request) throws(PostgresError) -> Listing {
    let sql = #"""
      SELECT n.nspname AS "Schema", c.relname AS "Name", \#(relationType), \#(accessList("c.relacl")),
        coalesce((SELECT string_agg(a.attname::text || E':\n  ' || array_to_string(a.attacl, E'\n  '), E'\n' ORDER BY a.attnum)
          FROM pg_catalog.pg_attribute a WHERE a.attrelid = c.oid AND NOT a.attisdropped AND a.attacl IS NOT NULL), '')
          AS "Column privileges",
        coalesce((SELECT string_agg(concat(p.polname, CASE WHEN NOT p.polpermissive THEN ' (RESTRICTIVE)' END,
            ' (' || nullif(p.polcmd::text, '*') || ')', ':', E'\n  (u): ' || pg_get_expr(p.polqual, p.polrelid),
            E'\n  (c): ' || pg_get_expr(p.polwithcheck, p.polrelid), E'\n  to: ' || \#(policyRoles(separator: ", "))),
            E'\n' ORDER BY p.polname)
          FROM pg_catalog.pg_policy p WHERE p.polrelid = c.oid), '') AS "Policies"
      FROM \#(relationsWithSchemas)
      WHERE c.relkind IN ('r', 'p', 'v', 'm', 'S') AND \#(try request.relationCondition) ORDER BY 1, 2
      """#
    return Listing(title: "Access privileges", sql: sql)
  }

  private static func schemas(_ request: Request) throws(PostgresError) -> Listing {
    let isUsers = "nspname !~ '^pg_' AND nspname <> 'information_schema'"
    let details = ", \(accessList("nspacl")), obj_description(oid, 'pg_namespace') AS \"Description\""
    let sql = """
      SELECT nspname AS "Name", pg_get_userbyid(nspowner) AS "Owner" \(request.isVerbose ? details : "")
      FROM pg_catalog.pg_namespace WHERE \(try request.condition(name: "nspname", partsMax: 2, isUsers: isUsers))
      ORDER BY 1
      """
    return Listing(title: "List of schemas", sql: sql)
  }

  private static func databases(_ request: Request) throws(PostgresError) -> Listing {
    let sql = """
      SELECT datname AS "Name", pg_get_userbyid(datdba) AS "Owner", pg_encoding_to_char(encoding) AS "Encoding",
        datcollate AS "Collate", datctype AS "Ctype",
        coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale') AS "ICU Locale",
        CASE datlocprovider WHEN 'i' THEN 'icu' ELSE 'libc' END AS "Locale Provider", \(accessList("datacl"))
        \(request.isVerbose ? ", shobj_description(oid, 'pg_database') AS \"Description\"" : "")
      FROM pg_catalog.pg_database d WHERE \(try request.condition(name: "datname", partsMax: 1, isUsers: "true"))
      ORDER BY 1
      """
    return Listing(title: "List of databases", sql: sql)
  }

  private static let nodes = Listing(
    title: nil,
    sql: "SELECT node, is_live, cloud, region, zone, sql_address, http_address, leaders, replicas FROM sys.nodes "
      + "ORDER BY node")

  private static func tablets(_ request: Request) -> Listing {
    let names = request.arguments.first.map { Quoting.parts(ofName: $0) } ?? []
    let conditions = zip(["table_name", "schema_name"], names.reversed()).map { "\($0) = \(Quoting.literal($1))" }
    let sql = """
      SELECT tablet_id, schema_name, table_name, leader, replicas, term, commit_index, size_bytes FROM sys.tablets
      WHERE \((conditions + ["true"]).joined(separator: " AND ")) ORDER BY tablet_id
      """
    return Listing(title: nil, sql: sql)
  }
}
