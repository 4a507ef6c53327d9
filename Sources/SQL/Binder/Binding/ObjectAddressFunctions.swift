/// The bodies of the `ComposedFunction`s that name an object by its catalog, its id and a column's number (PostgreSQL manual, 9.26.5).
enum ObjectAddressFunctions {
  static let bodies = [
    "pg_describe_object": "description FROM (\(objects)) object",
    "pg_identify_object": """
    kind, quote_ident(nspname), quote_ident(name),
    CASE WHEN kind IN ('type', 'rule', 'trigger', 'policy', 'default value') OR kind LIKE '% constraint' THEN identity
    ELSE concat(quote_ident(nspname) || '.', identity) END
    FROM (\(objects)) object LEFT JOIN pg_catalog.pg_namespace n ON n.oid = space
    """,
  ]

  private static func relationKind(_ id: String) -> String {
    """
    (SELECT CASE WHEN relkind IN ('i', 'I') THEN 'index' WHEN relkind = 'S' THEN 'sequence' WHEN relkind = 'v' THEN 'view'
    WHEN relkind = 'm' THEN 'materialized view' WHEN relkind = 'c' THEN 'composite type' ELSE 'table' END
    FROM pg_catalog.pg_class k WHERE k.oid = \(id))
    """
  }

  private static func described(relation id: String) -> String { "\(relationKind(id)) || ' ' || \(id)::regclass::text" }

  private static func qualified(relation id: String) -> String {
    "(SELECT relnamespace::regnamespace::text || '.' || quote_ident(relname) FROM pg_catalog.pg_class k WHERE k.oid = \(id))"
  }

  private static func qualified(type id: String) -> String {
    """
    (SELECT CASE WHEN typnamespace = 11 AND format_type(y.oid, NULL) NOT IN (typname, typelem::regtype::text || '[]')
      OR typnamespace = 11 AND typelem IN (16, 20, 21, 23, 700, 701, 1042, 1043, 1083, 1114, 1184, 1186, 1266, 1560, 1562, 1700)
      OR y.oid IN (1186, 1560, 1700) OR NOT pg_type_is_visible(y.oid) THEN '' ELSE typnamespace::regnamespace::text || '.' END
    || format_type(y.oid, NULL) FROM pg_catalog.pg_type y WHERE y.oid = \(id))
    """
  }

  /// The row of one catalog.
  private static func row(
    of catalog: String, _ kind: String, space: String = "NULL", name: String = "NULL", identity: String,
    shown: String, label: String? = nil
  ) -> String {
    """
    SELECT (\(kind))::text AS kind, (\(space))::oid AS space, (\(name))::text AS name, (\(identity))::text AS identity,
    (\(label ?? kind)) || ' ' || (\(shown))::text AS description
    FROM pg_catalog.\(catalog) o WHERE $1 = o.tableoid AND o.oid = $2
    """
  }

  /// Of a trigger, a policy or a rule.
  private static func part(of catalog: String, _ kind: String, name: String, table: String) -> String {
    row(
      of: catalog, "'\(kind)'", identity: "quote_ident(\(name)) || ' on ' || \(qualified(relation: table))",
      shown: "\(name) || ' on ' || \(described(relation: table))")
  }

  private static func plain(_ catalog: String, _ kind: String, name: String, space: String = "NULL") -> String {
    row(of: catalog, "'\(kind)'", space: space, name: name, identity: "quote_ident(\(name))", shown: name)
  }

  private static func named(_ catalog: String, _ kind: String, prefix: String, as type: String) -> String {
    row(
      of: catalog, "'\(kind)'", space: prefix + "namespace", name: prefix + "name",
      identity: "quote_ident(\(prefix)name)", shown: "o.oid::\(type)")
  }

  private static func column(_ number: String, of table: String) -> String {
    "(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = \(table) AND attnum = \(number))"
  }

  private static let objects: String = {
    let (own, ofDefault) = (column("$3", of: "o.oid"), column("o.adnum", of: "o.adrelid"))
    let arguments = """
      (SELECT string_agg(\(qualified(type: "a.id")), ',' ORDER BY place) FROM unnest(proargtypes::oid[]) WITH ORDINALITY a (id, place))
      """
    let rows: [String] = [
      row(
        of: "pg_class", "\(relationKind("o.oid")) || CASE WHEN $3 <> 0 THEN ' column' ELSE '' END",
        space: "relnamespace", name: "relname",
        identity: "quote_ident(relname) || CASE WHEN $3 <> 0 THEN '.' || quote_ident(\(own)) ELSE '' END",
        shown: "o.oid::regclass",
        label: "CASE WHEN $3 = 0 THEN '' ELSE 'column ' || \(own) || ' of ' END || \(relationKind("o.oid"))"),
      row(
        of: "pg_type", "'type'", space: "typnamespace", name: "typname", identity: qualified(type: "o.oid"),
        shown: "format_type(o.oid, NULL)"),
      row(
        of: "pg_proc", "CASE prokind WHEN 'a' THEN 'aggregate' WHEN 'p' THEN 'procedure' ELSE 'function' END",
        space: "pronamespace", identity: "concat(quote_ident(proname), '(', \(arguments), ')')",
        shown: "o.oid::regprocedure", label: "'function'"),
      row(
        of: "pg_constraint", "CASE conrelid WHEN 0 THEN 'domain constraint' ELSE 'table constraint' END",
        space: "connamespace",
        identity:
          "quote_ident(conname) || ' on ' || coalesce(\(qualified(relation: "o.conrelid")), \(qualified(type: "o.contypid")))",
        shown: "concat(conname, ' on ' || \(described(relation: "o.conrelid")))", label: "'constraint'"),
      row(
        of: "pg_attrdef", "'default value'",
        identity: "'for ' || \(qualified(relation: "o.adrelid")) || '.' || quote_ident(\(ofDefault))",
        shown: "'for column ' || \(ofDefault) || ' of ' || \(described(relation: "o.adrelid"))"),
      row(
        of: "pg_cast", "'cast'",
        identity: "'(' || \(qualified(type: "o.castsource")) || ' AS ' || \(qualified(type: "o.casttarget")) || ')'",
        shown: "'from ' || format_type(castsource, NULL) || ' to ' || format_type(casttarget, NULL)"),
      row(
        of: "pg_operator", "'operator'", space: "oprnamespace",
        identity:
          "oprname || '(' || coalesce(\(qualified(type: "o.oprleft")), 'NONE') || ',' || \(qualified(type: "o.oprright")) || ')'",
        shown: "o.oid::regoperator"),
      part(of: "pg_rewrite", "rule", name: "rulename", table: "o.ev_class"),
      part(of: "pg_trigger", "trigger", name: "tgname", table: "o.tgrelid"),
      part(of: "pg_policy", "policy", name: "polname", table: "o.polrelid"),
      named("pg_collation", "collation", prefix: "coll", as: "regcollation"),
      named("pg_ts_config", "text search configuration", prefix: "cfg", as: "regconfig"),
      named("pg_ts_dict", "text search dictionary", prefix: "dict", as: "regdictionary"),
      plain("pg_ts_parser", "text search parser", name: "prsname", space: "prsnamespace"),
      plain("pg_ts_template", "text search template", name: "tmplname", space: "tmplnamespace"),
      plain("pg_namespace", "schema", name: "nspname"), plain("pg_language", "language", name: "lanname"),
      plain("pg_extension", "extension", name: "extname"), plain("pg_database", "database", name: "datname"),
      plain("pg_tablespace", "tablespace", name: "spcname"), plain("pg_am", "access method", name: "amname"),
      plain("pg_event_trigger", "event trigger", name: "evtname"),
      // Only superusers read `pg_authid`.
      """
      SELECT 'role', NULL::oid, rolname::text, quote_ident(rolname), 'role ' || rolname FROM pg_catalog.pg_roles
      WHERE $1 = 1260 AND oid = $2
      """,
    ]
    return rows.joined(separator: " UNION ALL ")
  }()
}
