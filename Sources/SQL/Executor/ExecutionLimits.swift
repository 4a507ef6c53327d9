import Runtime

/// Bounds of one statement's use of the gateway.
///
/// Each operator that holds rows copies them, so the parts that hold references lie behind one.
package struct ExecutionLimits: Sendable {
  private final class Resources: Sendable {
    let memory: MemoryBudget?
    let spillSpace: SpillSpace?
    let spillSources: SpillSources?
    let threads: [any Loop]

    init(_ memory: MemoryBudget?, _ spillSpace: SpillSpace?, _ threads: [any Loop]) {
      self.memory = memory
      self.spillSpace = spillSpace
      spillSources = spillSpace?.sources
      self.threads = threads
    }
  }

  private var resources: Resources?

  /// Bytes that one sort or grouping may hold at the gateway (`work_mem`).
  package var memoryBytesMax = 64 << 20
  /// What the session may hold with all that it does; nil for as much as it wants.
  package var memory: MemoryBudget? {
    get { resources?.memory }
    set { resources = Resources(newValue, spillSpace, threads) }
  }
  /// Where sorts and groupings go beyond that; nil where they fail.
  package var spillSpace: SpillSpace? {
    get { resources?.spillSpace }
    set { resources = Resources(memory, newValue, threads) }
  }
  /// Those of `spillSpace`.
  var spillSources: SpillSources? { resources?.spillSources }
  /// Those on which a query may compute beside its own.
  package var threads: [any Loop] {
    get { resources?.threads ?? [] }
    set { resources = Resources(memory, spillSpace, newValue) }
  }
  /// Rows that a definition reads and writes at a time.
  package var insertBatchRows = 1_000
  /// Rows that a statement writes at a time. An INSERT with more of them may fill an empty table in bulk.
  package var queriedBatchRows = 4_000
  /// A bulk write sends a sorted run when it has so many bytes.
  package var runBytesMax = 4 << 20
  /// Rows that a rewrite of a table copies at most, where it cannot write them in bulk.
  package var rewriteRowsMax = 20_000_000

  package init() {}

  /// For one sort, grouping or the like.
  package func share() -> MemoryShare { MemoryShare(of: memory, bytesMax: memoryBytesMax) }
}
