import Keys
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

/// `pg_stat_statements`: the statements that all live nodes have run (PostgreSQL manual, F.32).
enum StatementsView {
  /// Planning counts as execution, and there are no buffers and no JIT compilation: these columns are 0.
  private static let planColumns = zeros(
    "plans total_plan_time min_plan_time max_plan_time mean_plan_time stddev_plan_time")
  private static let bufferColumns = zeros(
    """
    shared_blks_hit shared_blks_read shared_blks_dirtied shared_blks_written local_blks_hit local_blks_read
    local_blks_dirtied local_blks_written temp_blks_read temp_blks_written blk_read_time blk_write_time
    temp_blk_read_time temp_blk_write_time
    """)
  private static let jitColumns = zeros(
    """
    jit_functions jit_generation_time jit_inlining_count jit_inlining_time jit_optimization_count
    jit_optimization_time jit_emission_count jit_emission_time
    """)

  private typealias Column = (name: String, type: SQLType, value: @Sendable (StatementTotals) -> Datum)

  private static func zeros(_ names: String) -> [Column] {
    names.split(whereSeparator: \.isWhitespace).map { name -> Column in
      if name.hasSuffix("_time") { return (String(name), .float8, { _ in .float8(0) }) }
      return (String(name), .int8, { _ in .int8(0) })
    }
  }

  private static let figures: [Column] = {
    let counted: [Column] = [
      ("calls", .int8, { .int8(Int64(clamping: $0.calls)) }),
      ("total_exec_time", .float8, { .float8($0.total) }),
      ("min_exec_time", .float8, { .float8($0.minimum) }),
      ("max_exec_time", .float8, { .float8($0.maximum) }),
      ("mean_exec_time", .float8, { .float8($0.mean) }),
      ("stddev_exec_time", .float8, { .float8($0.deviation) }),
      ("rows", .int8, { .int8(Int64(clamping: $0.rows)) }),
    ]
    let uncounted: [Column] = [
      ("wal_records", .int8, { _ in .null }), ("wal_fpi", .int8, { _ in .null }),
      ("wal_bytes", .numeric, { _ in .null }),
    ]
    return planColumns + counted + bufferColumns + uncounted + jitColumns
  }()

  static let statements = VirtualTable(
    schema: "pg_catalog", name: "pg_stat_statements", oid: 15_030,
    columns: [("userid", .oid), ("dbid", .oid), ("toplevel", .boolean), ("queryid", .int8), ("query", .text)]
      + figures.map { ($0.name, $0.type) }
  ) { input in
    let databases = ServerCatalog.databases(input.dataPlane, input.facts)
    let rights = input.rights
    return await input.registry.statements.clusterTotals().compactMap { totals -> Row? in
      let key = totals.key
      guard let database = databases.first(where: { $0.name.utf8.elementsEqual(key.database.utf8) }) else { return nil }
      let isShown = rights.hasPrivileges(of: key.role) || rights.hasPrivileges(of: .readAllStats)
      let statement: Row = isShown ? [.int8(key.id), .text(totals.text)] : [.null, .text("<insufficient privilege>")]
      return [.oid(key.role.rawValue), .oid(database.oid), .bool(true)] + statement
        + figures.map { $0.value(totals) }
    }
  }
}
