import Expressions
import Schema
import Values

/// Built-in functions that are written in SQL or PL/pgSQL.
enum ComposedFunction {
  private static let expressions = [general, StatisticsFunctions.bodies, ObjectAddressFunctions.bodies].reduce(
    into: [String: String]()
  ) { all, bodies in all.merge(bodies) { first, _ in first } }

  /// A `StreamPosition` by the node's clock, for expressions that cannot ask the cluster.
  private static let logPosition = "'0/0'::pg_lsn + extract(epoch FROM clock_timestamp()) * 4096000000"

  private static let general: [String: String] = [
    "pg_sleep_for": "pg_sleep(date_part('epoch', $1))",
    "pg_sleep_until": "pg_sleep(date_part('epoch', $1) - date_part('epoch', clock_timestamp()))",
    "timeofday": "to_char(clock_timestamp(), 'Dy Mon DD HH24:MI:SS.US YYYY TZ')",
    "getpgusername": "current_user",
    "pg_current_xact_id": "txid_current()::text::xid8",
    "pg_current_xact_id_if_assigned": "txid_current_if_assigned()::text::xid8",
    // A transaction that is DEFERRABLE waits for no other.
    "pg_safe_snapshot_blocking_pids": "CASE WHEN $1 IS NOT NULL THEN '{}'::int[] END",
    "pg_jit_available": "false",
    "_pg_truetypid": "CASE ($2).typtype WHEN 'd' THEN ($2).typbasetype ELSE ($1).atttypid END",
    "_pg_truetypmod": "CASE ($2).typtype WHEN 'd' THEN ($2).typtypmod ELSE ($1).atttypmod END",
    "_pg_char_max_length":
      "CASE WHEN $2 < 0 THEN NULL WHEN $1 IN (1042, 1043) THEN $2 - 4 WHEN $1 IN (1560, 1562) THEN $2 END",
    "_pg_char_octet_length":
      "CASE WHEN $1 NOT IN (25, 1042, 1043) THEN NULL WHEN $2 < 0 THEN 1 << 30 ELSE 4 * ($2 - 4) END",
    "_pg_numeric_precision": """
    CASE WHEN $1 = 1700 AND $2 >= 0 THEN ($2 - 4) / 65536
    ELSE (ARRAY[16, 32, 64, 24, 53])[array_position(ARRAY[21, 23, 20, 700, 701], $1::int)] END
    """,
    "_pg_numeric_precision_radix": "CASE WHEN $1 = 1700 THEN 10 WHEN $1 IN (20, 21, 23, 700, 701) THEN 2 END",
    "_pg_numeric_scale": "CASE WHEN $1 = 1700 AND $2 >= 0 THEN ($2 - 4) % 65536 WHEN $1 IN (20, 21, 23) THEN 0 END",
    "_pg_datetime_precision": """
    CASE WHEN $1 = 1082 THEN 0 WHEN $1 IN (1083, 1114, 1184, 1186, 1266) THEN least($2 & 65535, 6) END
    """,
    "_pg_interval_type":
      "CASE WHEN $1 = 1186 THEN upper(substring(format_type($1, $2) FROM '^interval[0-9()]* (.+)')) END",
    "_pg_index_position":
      "array_position(indkey::int2[], $2) + 1 FROM pg_catalog.pg_index WHERE indexrelid = $1",
    "nameconcatoid": "(left($1, 62 - length($2::text)) || '_' || $2)::name",
    "oidvectortypes": """
    coalesce(string_agg(format_type(type, NULL), ', ' ORDER BY place), CASE WHEN $1 IS NOT NULL THEN '' END)
    FROM unnest($1::oid[]) WITH ORDINALITY types (type, place)
    """,
    "pg_is_other_temp_schema": """
    $1 <> pg_my_temp_schema() AND $1 IN (SELECT oid FROM pg_catalog.pg_namespace WHERE starts_with(nspname, 'pg_temp_'))
    """,
    "pg_available_extensions": "name, default_version, comment FROM pg_catalog.pg_available_extensions",
    "pg_sequence_parameters": """
    seqstart, seqmin, seqmax, seqincrement, seqcycle, seqcache, seqtypid FROM pg_catalog.pg_sequence WHERE seqrelid = $1
    """,
    "pg_get_sequence_data": """
    state[1], state[2] = 1 FROM (
      SELECT CASE WHEN has_table_privilege($1, 'SELECT') AND $1 IN (SELECT seqrelid FROM pg_catalog.pg_sequence)
      THEN apus_sequence_state($1) END) own (state)
    """,
    "pg_numa_available": "false",
    "pg_listening_channels": "unnest(apus_channels())",
    // Messages wait in no queue, and no node is a standby.
    "pg_notification_queue_usage": "0::float8",
    "pg_last_wal_receive_lsn": "NULL::pg_lsn",
    "pg_last_wal_replay_lsn": "NULL::pg_lsn",
    "pg_last_xact_replay_timestamp": "NULL::timestamptz",
    "pg_current_wal_lsn": logPosition,
    "pg_current_wal_insert_lsn": logPosition,
    "pg_current_wal_flush_lsn": logPosition,
    // The formats are those of PostgreSQL 15, as the server's version is.
    "pg_control_system": "1300, 202209061, apus_system_identifier(), date_trunc('second', pg_postmaster_start_time())",
    "pg_control_recovery": "'0/0'::pg_lsn, 0, '0/0'::pg_lsn, '0/0'::pg_lsn, false",
    "pg_show_all_settings": "* FROM pg_catalog.pg_settings",
    "pg_lock_status": "* FROM pg_catalog.pg_locks",
    "pg_cursor": "* FROM pg_catalog.pg_cursors",
    "pg_prepared_statement": "* FROM pg_catalog.pg_prepared_statements",
    "pg_prepared_xact": "transaction, gid, prepared, 0::oid, 0::oid FROM pg_catalog.pg_prepared_xacts",
    "pg_get_replication_slots": """
    slot_name, plugin, slot_type, datoid, temporary, active, active_pid, xmin, catalog_xmin, restart_lsn, confirmed_flush_lsn,
    wal_status, safe_wal_size, two_phase FROM pg_catalog.pg_replication_slots
    """,
    "pg_available_extension_versions": """
    name, version, superuser, trusted, relocatable, schema, requires, comment FROM pg_catalog.pg_available_extension_versions
    """,
    "pg_filenode_relation":
      "oid::regclass FROM pg_catalog.pg_class WHERE relfilenode = $2 AND $2 <> 0 AND $1 IS NOT NULL",
    // The log goes to standard error.
    "pg_current_logfile": "NULL::text",
    "pg_database_collation_actual_version": "datcollversion FROM pg_catalog.pg_database WHERE oid = $1",
    "pg_indexam_has_property": """
    CASE lower($2) WHEN 'can_order' THEN amname = 'btree' WHEN 'can_unique' THEN amname = 'btree'
    WHEN 'can_multi_col' THEN amname NOT IN ('hash', 'spgist', 'hnsw', 'ivfflat')
    WHEN 'can_exclude' THEN amname NOT IN ('gin', 'brin', 'hnsw', 'ivfflat')
    WHEN 'can_include' THEN amname IN ('btree', 'gist', 'spgist') END FROM pg_catalog.pg_am WHERE oid = $1 AND amtype = 'i'
    """,
    "pg_index_has_property": """
    CASE lower($2) WHEN 'clusterable' THEN amname IN ('btree', 'gist') WHEN 'index_scan' THEN amname NOT IN ('gin', 'brin')
    WHEN 'bitmap_scan' THEN true WHEN 'backward_scan' THEN amname IN ('btree', 'hash') END
    FROM pg_catalog.pg_class c JOIN pg_catalog.pg_am m ON m.oid = relam WHERE c.oid = $1 AND relkind IN ('i', 'I')
    """,
    "pg_index_column_has_property": """
    CASE WHEN lower($3) = 'returnable' THEN amname = 'btree' WHEN lower($3) = 'distance_orderable' THEN false
    WHEN $2 > indnkeyatts THEN CASE lower($3) WHEN 'orderable' THEN false END
    WHEN lower($3) = 'search_nulls' THEN amname NOT IN ('hash', 'gin')
    WHEN lower($3) IN ('orderable', 'search_array') THEN amname = 'btree'
    WHEN lower($3) IN ('asc', 'desc') THEN amname = 'btree' AND (indoption[$2 - 1] & 1 = 1) = (lower($3) = 'desc')
    WHEN lower($3) IN ('nulls_first', 'nulls_last')
    THEN amname = 'btree' AND (indoption[$2 - 1] & 2 = 2) = (lower($3) = 'nulls_first') END
    FROM pg_catalog.pg_index JOIN pg_catalog.pg_class c ON c.oid = indexrelid JOIN pg_catalog.pg_am m ON m.oid = relam
    WHERE indexrelid = $1 AND $2 BETWEEN 1 AND indnatts
    """,
  ]

  /// Those that run a query which they get as a text, by their names and the numbers of their arguments.
  private static let programs: [String: [Int: String]] = [
    "ts_rewrite": [
      2: """
      DECLARE result tsquery := $1; target tsquery; substitute tsquery;
      BEGIN
        FOR target, substitute IN EXECUTE $2 LOOP result := coalesce(ts_rewrite(result, target, substitute), result); END LOOP;
        RETURN result;
      END
      """
    ],
    "ts_stat": [
      1: "BEGIN RETURN QUERY SELECT * FROM pg_catalog.ts_stat($1, ''); END",
      2: """
      BEGIN
        RETURN QUERY EXECUTE format($query$
          SELECT lexeme, count(*)::int, sum(entries)::int FROM (
            SELECT lexeme, CASE WHEN $1 !~* '[a-d]' THEN coalesce(cardinality(positions), 1)
              ELSE (SELECT count(*) FROM unnest(weights) weight WHERE strpos(upper($1), weight) > 0) END AS entries
            FROM (%s
            ) documents (document), unnest(document)
          ) lexemes WHERE entries > 0 GROUP BY 1 ORDER BY 1 DESC$query$, rtrim($1, E'; \n\r\t')) USING $2;
      END
      """,
    ],
  ]

  static func exists(named name: String) -> Bool { expressions[name] != nil || programs[name] != nil }

  /// - Parameter types: of the arguments.
  /// - Returns: nil for any other function.
  static func descriptor(of builtIn: BuiltinFunction, taking types: [SQLType]) -> FunctionDescriptor? {
    let program = programs[builtIn.name]?[types.count]
    guard let body = program ?? expressions[builtIn.name].map({ "SELECT \($0)" }) else { return nil }
    var function = FunctionDescriptor(
      name: builtIn.name, parameters: types.map { FunctionDescriptor.Parameter(name: "", type: $0) },
      result: SQLType(builtIn.returnType), returnsSet: builtIn.returnsSet,
      columns: builtIn.outputs.map { FunctionDescriptor.Parameter(name: $0.name, type: SQLType($0.type)) }, body: body,
      isStrict: program != nil, volatility: builtIn.volatility)
    if program != nil { function.traits.language = .plpgsql }
    return function
  }
}
