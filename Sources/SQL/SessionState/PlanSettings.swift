/// The settings that steer the optimizer.
package struct PlanSettings: Equatable, Sendable {
  /// A way to run a part of a query. With its `enable_…` setting off, the optimizer takes it only where it has no other.
  package enum Method: String, CaseIterable, Sendable {
    case sequentialScan = "enable_seqscan"
    case indexScan = "enable_indexscan"
    case indexOnlyScan = "enable_indexonlyscan"
    case bitmapScan = "enable_bitmapscan"
    case hashJoin = "enable_hashjoin"
    case nestedLoop = "enable_nestloop"
    case sort = "enable_sort"
    case incrementalSort = "enable_incremental_sort"
    case hashAggregate = "enable_hashagg"
    case memoize = "enable_memoize"
    case material = "enable_material"
  }

  /// `plan_cache_mode`.
  package enum CacheMode: String, Sendable {
    case auto
    case generic = "force_generic_plan"
    case custom = "force_custom_plan"
  }

  /// A rewrite of a plan, by its name in `apus.disabled_rule`.
  package enum Rule: String, CaseIterable, Sendable {
    case filterPushdown = "filter_pushdown"
    case decorrelation
    case listedSubqueries = "listed_subqueries"
    case knownValues = "known_values"
    case pruning
    case limitBelowWindow = "limit_below_window"
    case lateSubqueries = "late_subqueries"
    case lateRows = "late_rows"
    case nearPartitions = "near_partitions"
    case exchange
  }

  package private(set) var disabledMethods: Set<Method> = []
  package private(set) var cacheMode = CacheMode.auto
  package private(set) var disabledRule: Rule?
  package private(set) var prunesPartitions = true
  /// `force_parallel_mode`: the optimizer takes an exchange wherever it can, whatever it costs.
  package private(set) var forcesExchange = false
  /// `cursor_tuple_fraction`: the part of its rows that a cursor is planned for.
  package private(set) var cursorShare = 0.1

  package init() {}

  /// - Parameter value: of a setting.
  init(reading value: (String) -> String) {
    disabledMethods = Set(Method.allCases.filter { value($0.rawValue) == "off" })
    cacheMode = CacheMode(rawValue: value("plan_cache_mode")) ?? .auto
    prunesPartitions = value("enable_partition_pruning") != "off"
    forcesExchange = ["on", "regress"].contains(value("force_parallel_mode"))
    cursorShare = max(1e-10, Double(value("cursor_tuple_fraction")) ?? cursorShare)
    disabledRule = Rule(rawValue: value("apus.disabled_rule"))
  }
}
