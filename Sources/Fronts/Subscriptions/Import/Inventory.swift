import PostgresClient

/// The definitions and rights of a database, read from its catalogs: one text for each object, by the object's kind and name.
///
/// PostgreSQL's releases and Apus word some definitions differently, so only inventories of the same server can be compared.
package struct Inventory: Sendable {
  package let definitions: [String: String]
  package let checksum: UInt64

  /// The session has to have `PostgresConnection.importSettings`.
  package init(of server: PostgresConnection) throws(PostgresError) {
    var definitions: [String: String] = [:]
    // Each in a transaction of its own, which holds its locks only for a moment.
    for query in Self.relations + Self.routinesAndTypes + Self.others {
      for row in try server.execute(query).rows {
        definitions[row[0] ?? ""] = row.dropFirst().compactMap(\.self).filter { !$0.isEmpty }.joined(separator: " ")
      }
    }
    self.definitions = definitions
    checksum = ImportRecord.checksum(of: definitions.map { "\($0.key)\0\($0.value)\0" }.sorted().joined())
  }

  /// Those that one of the two lacks, or defines differently. The parts of a relation that one lacks are left out.
  package func objects(differingFrom other: Inventory) -> [String] {
    let all = Set(definitions.keys).union(other.definitions.keys).filter {
      !Self.areSame(definitions[$0], other.definitions[$0])
    }
    let lacking = all.filter { definitions[$0] == nil || other.definitions[$0] == nil }
    return all.filter { object in
      guard let relation = object.split(separator: " of ", maxSplits: 1).dropFirst().first else { return true }
      return !["table", "view", "materialized view", "type"].contains { lacking.contains("\($0) \(relation)") }
    }.sorted()
  }

  /// By bytes: `==` would also take the two forms of an accented letter for equal.
  package static func areSame(_ one: String?, _ other: String?) -> Bool {
    one.map { Array($0.utf8) } == other.map { Array($0.utf8) }
  }

  package static func isOwn(schema: String) -> String {
    "\(schema) IN (SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')"
  }

  /// Whether a user has made the object `o` of a catalog, and neither the system nor an extension.
  private static func isOwn(_ catalog: String, in schema: String? = nil) -> String {
    "o.oid >= 16384 AND o.oid NOT IN (SELECT objid FROM pg_depend WHERE classid = '\(catalog)'::regclass AND deptype = 'e')"
      + (schema.map { " AND " + isOwn(schema: $0) } ?? "")
  }

  private static func sorted(_ array: String) -> String {
    "(SELECT string_agg(item::text, ', ' ORDER BY item::text COLLATE \"C\") FROM unnest(\(array)) item)"
  }

  private static func rights(_ owner: String, _ list: String, _ kind: String) -> String {
    "'OWNER ' || \(owner)::regrole, 'PRIVILEGES ' || \(sorted("coalesce(\(list), acldefault('\(kind)', \(owner)))"))"
  }

  private static func comment(_ catalog: String, _ id: String = "o.oid") -> String {
    "'COMMENT ' || obj_description(\(id), '\(catalog)')"
  }

  private static func flag(_ condition: String, _ text: String) -> String { "CASE WHEN \(condition) THEN \(text) END" }

  /// The schema `sys` is Apus's own.
  private static let isOwnRelation =
    isOwn("pg_class", in: "relnamespace") + " AND (relnamespace::regnamespace::text <> 'sys' OR version() !~ 'Apus')"

  private static let relations = [
    """
    SELECT CASE relkind WHEN 'v' THEN 'view ' WHEN 'm' THEN 'materialized view ' ELSE 'table ' END || o.oid::regclass,
      \(rights("relowner", "relacl", "r")), \(flag("relrowsecurity", "'ROW LEVEL SECURITY'")), \(flag("relforcerowsecurity", "'FORCED'")),
      \(flag("relpersistence = 'u'", "'UNLOGGED'")), \(flag("relkind = 'r' AND relreplident <> 'd'", "'REPLICA IDENTITY ' || relreplident::text")),
      \(flag("relkind = 'p'", "'PARTITION BY ' || pg_get_partkeydef(o.oid)")),
      (SELECT 'OF ' || string_agg(inhparent::regclass::text, ', ' ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = o.oid), pg_get_expr(relpartbound, o.oid),
      \(flag("relkind = 'v'", sorted("reloptions"))), \(flag("relkind IN ('v', 'm')", "'AS' || pg_get_viewdef(o.oid)")), \(comment("pg_class"))
    FROM pg_class o WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND \(isOwnRelation)
    """,
    """
    SELECT format('column %I of %s', attname, o.oid::regclass), format_type(atttypid, atttypmod),
      'COLLATE ' || nullif(collname, 'default'), \(flag("attnotnull", "'NOT NULL'")),
      CASE attidentity WHEN 'a' THEN 'ALWAYS AS IDENTITY' WHEN 'd' THEN 'BY DEFAULT AS IDENTITY' END,
      CASE attgenerated WHEN '' THEN 'DEFAULT ' ELSE 'GENERATED AS ' END || pg_get_expr(adbin, adrelid),
      'PRIVILEGES ' || \(sorted("attacl")), 'COMMENT ' || col_description(o.oid, attnum),
      'at place ' || row_number() OVER (PARTITION BY o.oid ORDER BY attnum)
    FROM pg_class o JOIN pg_attribute ON attrelid = o.oid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
      LEFT JOIN pg_collation c ON c.oid = attcollation
    WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'c') AND attnum > 0 AND NOT attisdropped AND \(isOwnRelation)
    """,
    """
    SELECT format('constraint %I of %s', conname, conrelid::regclass), pg_get_constraintdef(c.oid), \(comment("pg_constraint", "c.oid")),
      \(flag("c.oid IN (SELECT tgconstraint FROM pg_trigger WHERE tgenabled = 'D')", "'DISABLED'"))
    FROM pg_class o JOIN pg_constraint c ON conrelid = o.oid
    WHERE contype <> 't' AND (contype <> 'n' OR NOT convalidated) AND conparentid = 0 AND \(isOwnRelation)
    """,
    """
    SELECT format('index %s of %s', indexrelid::regclass, indrelid::regclass), pg_get_indexdef(indexrelid),
      \(flag("indisreplident", "'REPLICA IDENTITY'")), \(comment("pg_class", "indexrelid"))
    FROM pg_class o JOIN pg_index ON indrelid = o.oid WHERE indisvalid AND \(isOwnRelation)
    """,
    """
    SELECT format('trigger %I of %s', tgname, tgrelid::regclass), pg_get_triggerdef(t.oid),
      CASE tgenabled WHEN 'D' THEN 'DISABLED' WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, \(comment("pg_trigger", "t.oid"))
    FROM pg_class o JOIN pg_trigger t ON tgrelid = o.oid WHERE NOT tgisinternal AND \(isOwnRelation)
    """,
    """
    SELECT format('policy %I of %I.%I', policyname, schemaname, tablename), 'AS ' || permissive, 'FOR ' || cmd, 'TO ' || \(sorted("roles")),
      'USING (' || qual || ')', 'WITH CHECK (' || with_check || ')' FROM pg_policies WHERE schemaname !~ '^pg_'
    """,
    """
    SELECT format('rule %I of %s', rulename, ev_class::regclass)
    FROM pg_class o JOIN pg_rewrite ON ev_class = o.oid WHERE rulename <> '_RETURN' AND \(isOwnRelation)
    """,
    // The two servers' default caches count as the same.
    """
    SELECT 'sequence ' || o.oid::regclass, \(rights("relowner", "relacl", "s")), \(flag("seqcycle", "'CYCLE'")),
      format('AS %s START %s INCREMENT %s MINVALUE %s MAXVALUE %s', seqtypid::regtype, seqstart, seqincrement, seqmin, seqmax),
      'CACHE ' || nullif(nullif(seqcache, 1), 100), 'OWNED BY ' || refobjid::regclass || '.' || attname, \(comment("pg_class"))
    FROM pg_class o JOIN pg_sequence ON seqrelid = o.oid
      LEFT JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = o.oid AND refclassid = classid AND deptype = 'a'
      LEFT JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
    WHERE \(isOwnRelation)
    """,
    """
    SELECT format('statistics %I of %s', stxname, stxrelid::regclass), pg_get_statisticsobjdef(s.oid)
    FROM pg_class o JOIN pg_statistic_ext s ON stxrelid = o.oid WHERE \(isOwnRelation)
    """,
  ]

  private static let routinesAndTypes = [
    """
    SELECT 'function ' || o.oid::regprocedure, \(rights("proowner", "proacl", "f")),
      \(flag("prokind <> 'a' AND prolang NOT IN (SELECT oid FROM pg_language WHERE lanname = 'internal')", "pg_get_functiondef(o.oid)")),
      aggtransfn, aggfinalfn, aggtranstype::regtype, agginitval, \(comment("pg_proc"))
    FROM pg_proc o LEFT JOIN pg_aggregate ON aggfnoid::oid = o.oid WHERE \(isOwn("pg_proc", in: "pronamespace"))
    """,
    """
    SELECT 'type ' || o.oid::regtype, \(rights("typowner", "typacl", "T")), \(flag("typtype = 'd'", "format_type(typbasetype, typtypmod)")),
      \(flag("typnotnull", "'NOT NULL'")), 'DEFAULT ' || typdefault,
      (SELECT 'COLLATE ' || nullif(collname, 'default') FROM pg_collation c WHERE c.oid = typcollation),
      (SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = o.oid),
      (SELECT 'RANGE OF ' || rngsubtype::regtype FROM pg_range WHERE rngtypid = o.oid),
      (SELECT string_agg(conname || ' ' || pg_get_constraintdef(c.oid), ', ' ORDER BY conname) FROM pg_constraint c WHERE contypid = o.oid),
      \(comment("pg_type"))
    FROM pg_type o WHERE typarray <> 0 AND (typrelid = 0 OR typrelid IN (SELECT oid FROM pg_class WHERE relkind = 'c'))
      AND \(isOwn("pg_type", in: "typnamespace"))
    """,
    """
    SELECT format('operator %s.%s(%s, %s)', oprnamespace::regnamespace, oprname, oprleft::regtype, oprright::regtype), oprcode, oprowner::regrole
    FROM pg_operator o WHERE \(isOwn("pg_operator", in: "oprnamespace"))
    """,
    """
    SELECT format('cast from %s to %s', castsource::regtype, casttarget::regtype), castfunc::regproc, castcontext, castmethod
    FROM pg_cast o WHERE \(isOwn("pg_cast"))
    """,
    """
    SELECT format('collation %s.%I', collnamespace::regnamespace, collname), collowner::regrole,
      to_jsonb(o) - '{oid,collnamespace,collowner,collversion}'::text[] FROM pg_collation o WHERE \(isOwn("pg_collation", in: "collnamespace"))
    """,
    """
    SELECT format('text search configuration %s.%I', cfgnamespace::regnamespace, cfgname),
      (SELECT string_agg(maptokentype || ' ' || mapdict::regdictionary, ', ' ORDER BY maptokentype, mapseqno) FROM pg_ts_config_map WHERE mapcfg = o.oid)
    FROM pg_ts_config o WHERE \(isOwn("pg_ts_config", in: "cfgnamespace"))
    """,
    """
    SELECT format('text search dictionary %s.%I', dictnamespace::regnamespace, dictname), dictinitoption
    FROM pg_ts_dict o WHERE \(isOwn("pg_ts_dict", in: "dictnamespace"))
    """,
  ]

  private static let others = [
    """
    SELECT 'the database', \(rights("datdba", "datacl", "d")), 'CONNECTION LIMIT ' || nullif(datconnlimit, -1),
      'COMMENT ' || shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = current_database()
    """,
    // With `default_transaction_read_only`, an operator stops the source's writers for the switch.
    """
    SELECT concat('setting ', lower(split_part(item, '=', 1)), ' for role ' || nullif(setrole, 0)::regrole, ' in the database'),
      substr(item, strpos(item, '=') + 1)
    FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) item
    WHERE datname = current_database() AND (setrole <> 0 OR item !~ '^default_transaction_read_only=')
    """,
    """
    SELECT 'schema ' || o.oid::regnamespace, \(rights("nspowner", "nspacl", "n")), \(comment("pg_namespace"))
    FROM pg_namespace o WHERE \(isOwn(schema: "o.oid"))
    """,
    """
    SELECT concat('default privileges (', defaclobjtype, ') for role ', defaclrole::regrole, ' in ' || nullif(defaclnamespace, 0)::regnamespace),
      \(sorted("defaclacl")) FROM pg_default_acl
    """,
    """
    SELECT 'publication ' || pubname, pubowner::regrole, to_jsonb(o) - '{oid,pubname,pubowner}'::text[],
      (SELECT string_agg(t::text, ', ' ORDER BY schemaname, tablename) FROM pg_publication_tables t WHERE t.pubname = o.pubname AND NOT puballtables)
    FROM pg_publication o WHERE pubname !~ '^apus_import_'
    """,
    """
    SELECT 'privileges on ' || o.oid::regprocedure, \(sorted("proacl")) FROM pg_proc o WHERE proacl IS NOT NULL AND NOT (\(isOwn("pg_proc")))
    UNION ALL SELECT 'privileges on ' || o.oid::regclass, \(sorted("relacl")) FROM pg_class o WHERE relacl IS NOT NULL AND NOT (\(isOwn("pg_class")))
    UNION ALL SELECT 'privileges on language ' || lanname, \(sorted("lanacl")) FROM pg_language WHERE lanacl IS NOT NULL
    """,
    "SELECT 'extension ' || extname, extnamespace::regnamespace FROM pg_extension",
    "SELECT 'event trigger ' || evtname, evtevent, evtfoid::regproc, evtenabled, evttags FROM pg_event_trigger",
    """
    SELECT 'server ' || srvname FROM pg_foreign_server
    UNION ALL SELECT 'operator class ' || opcname FROM pg_opclass o WHERE \(isOwn("pg_opclass"))
    UNION ALL SELECT 'conversion ' || conname FROM pg_conversion o WHERE \(isOwn("pg_conversion"))
    UNION ALL SELECT 'large objects' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
    """,
  ]
}
