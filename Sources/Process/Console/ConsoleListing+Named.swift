extension ConsoleListing {
  /// They read only schema `sys`, which answers while a majority of the nodes is away.
  static let named: [String: ConsoleListing] = [
    "nodes": ConsoleListing(
      query: """
        SELECT * FROM sys.nodes LEFT JOIN sys.node_metrics USING (node)
        """, order: "node", rowsMax: 2_048),
    "links": ConsoleListing(query: "SELECT * FROM sys.node_links", order: "node, peer", rowsMax: 10_000),
    "databases": ConsoleListing(query: "SELECT * FROM sys.databases", searched: ["database"], order: "database"),
    "tables": ConsoleListing(
      query: """
        SELECT s.*, cardinality(tablet_ids) AS tablets, scans_per_second, rows_written_per_second,
          scans_per_second + rows_written_per_second AS load
        FROM sys.table_sizes s LEFT JOIN sys.table_load l USING (table_id)
        WHERE kind <> 'index' AND $1 IN ('', s.database) AND ($2 = '' OR $2 = ANY (tablet_ids::text[]))
        """, arguments: ["database", "tablet"], searched: ["schema_name || '.' || table_name"],
      order: "schema_name, table_name, table_id"),
    "hot-tables": ConsoleListing(
      query: "SELECT *, scans_per_second + rows_written_per_second AS load FROM sys.table_load",
      order: "load DESC, table_id"),
    "table": ConsoleListing(
      query: """
        SELECT s.*, scans_per_second, rows_written_per_second
        FROM sys.table_sizes s LEFT JOIN sys.table_load l USING (table_id)
        WHERE $1::oid IN (s.table_id, part_of)
        """, arguments: ["table"], order: "part_of NULLS FIRST, kind, table_name, table_id"),
    "table-tablets": ConsoleListing(
      query: """
        SELECT * FROM sys.tablets WHERE table_id IN (SELECT table_id FROM sys.table_sizes WHERE $1::oid IN (table_id, part_of))
        """, arguments: ["table"], order: "table_id, tablet_id"),
    // `sys.tablets` may have only the relations of the session's database. The names count where a tablet has one relation.
    "hot-tablets": ConsoleListing(
      query: """
        SELECT * FROM (
          SELECT DISTINCT ON (tablet_id) tablet_id, requests_per_second, size_bytes, leader, replicas, places, lower_bound, upper_bound
          FROM sys.tablets WHERE requests_per_second > 0
        ) hot LEFT JOIN (
          SELECT tablet_id, count(*) AS relations, min(table_id::int8) AS table_id, min(schema_name) AS schema_name,
            min(table_name) AS table_name
          FROM sys.table_sizes, unnest(tablet_ids) tablet_id WHERE kind <> 'partitioned table' GROUP BY tablet_id
        ) contents USING (tablet_id)
        """, order: "requests_per_second DESC, tablet_id"),
    // JavaScript's numbers have too few digits for an id.
    "statements": ConsoleListing(
      query: """
        SELECT query_id::text, role_name, database, query, calls, rows, total_seconds, mean_seconds, max_seconds, mean_round_trips
        FROM sys.statements WHERE $1 IN ('', query_id::text)
        """, arguments: ["id"], searched: ["query", "role_name", "database"],
      order: "total_seconds DESC, query_id, role_name, database"),
    "sessions": ConsoleListing(
      query: """
        SELECT *, date_part('epoch', now() - state_change) AS state_seconds,
          date_part('epoch', now() - transaction_start) AS transaction_seconds
        FROM sys.sessions WHERE $1 = '' OR $1 = 'busy' AND state <> 'idle' OR $1 = 'locks' AND (waits_for <> 'admission' OR blocks > 0)
        """, arguments: ["only"],
      searched: ["pid", "role_name", "database", "application_name", "client_address", "state", "query"],
      order: "blocks DESC, transaction_start, pid"),
    "queues": ConsoleListing(
      query: "SELECT * FROM sys.queues WHERE waiting + waiting_for_thread + refused > 0",
      order: "waiting DESC, refused DESC, node, source, database"),
    "jobs": ConsoleListing(
      query: "SELECT *, date_part('epoch', now() - start) AS seconds FROM sys.jobs", order: "start, node, pid"),
    "schedules": ConsoleListing(
      query: """
        SELECT *, greatest(0, date_part('epoch', next_run - now())) AS seconds, date_part('epoch', now() - last_run) AS last_seconds,
          greatest(0, date_part('epoch', now() - next_run)) AS late_seconds
        FROM sys.schedules
        """,
      order: "failures DESC, database, kind, name"),
    "slots": ConsoleListing(
      query: "SELECT *, date_part('epoch', now() - confirmed_time) AS lag_seconds FROM sys.slots", order: "slot_name"),
    "subscriptions": ConsoleListing(query: "SELECT * FROM sys.subscriptions", order: "database, name"),
    "events": ConsoleListing(
      query: """
        SELECT * FROM sys.events
        WHERE $1 = '' OR $1 = 'notices' AND level <> 'info' OR $1 = 'warnings' AND level NOT IN ('info', 'notice')
        """, arguments: ["only"], searched: ["'node ' || node", "level", "message", "details"],
      order: "\"time\" DESC, node"),
    "history": ConsoleListing(
      query: """
        SELECT *, now() FROM sys.activity_history
        WHERE step_seconds = $1::int8 AND start > now() - $2::int * interval '1 second' AND (node IS NULL OR $3 = 'nodes')
        """, arguments: ["step", "seconds", "with"], order: "start DESC, node", rowsMax: 20_000),
  ]
}
