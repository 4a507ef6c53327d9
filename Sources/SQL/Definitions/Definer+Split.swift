import CatalogChanges
import Executor
import Expressions
import Keys
import Operations
import Schema
import Syntax
import Values

/// `ALTER TABLE … SPLIT`: a table that has grown gets more tablets. They are cut in two where they are, like those that have grown,
/// so no row is copied, and statements wait for a moment at most.
extension Definer {
  package func split(
    _ table: TableDescriptor, _ split: ShardingSyntax.Split, _ rows: [[ExpressionSyntax]], _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard table.partitioning == nil else {
      throw .unsupported("SPLIT for a \(table.isRegional ? "regional" : "partitioned") table")
    }
    // A tablet is cut when no transaction has anything there: this one would wait for itself.
    try session.requireNoBlock("ALTER TABLE … SPLIT")
    guard case .tablets(let count, _) = split, table.isHashSharded || (1...TableBuilder.tabletCountMax).contains(count)
    else {
      guard case .range(let keys) = try sharding(of: table, split, rows) else { return }
      return try await splits.cut(table, at: keys.map { table.storage.keyPrefix + $0 })
    }
    if table.isHashSharded { _ = try sharding(of: table, split, rows) }
    let parts = changes.catalog.parts(of: table).map(\.range)
    if count >= parts.count {
      return try await splits.cut(table, at: evenCuts(of: table, in: parts, tabletCount: count, changes))
    }
    let alone = try await leavingGroup(table, changes)
    // Only small tablets can be merged. The rows are copied into new ones.
    let keys = try await evenCuts(of: table, in: [table.wholeRange], tabletCount: count, changes)
    let bounds = keys.map { Array($0.dropFirst(table.storage.keyPrefix.count)) }
    try await move(
      alone, to: table.tablespace,
      table.isHashSharded ? catalog.sharding(of: alone.keyLayout, tabletCount: count) : .range(splits: bounds), changes)
  }

  private var splits: TabletSplits {
    TabletSplits(dataPlane: dataPlane, loop: session.loop, deadline: executor.deadline)
  }

  private func sharding(
    of table: TableDescriptor, _ split: ShardingSyntax.Split, _ rows: [[ExpressionSyntax]]
  ) throws(SQLError) -> NewTable.Sharding {
    try ShardingBuilder(context: bindingContext(), key: table.primaryKey, columns: table.columns, kind: "tables")
      .build(split, rows)
  }

  // MARK: Where

  private static let sampleSize = 10_000

  private func evenCuts(
    of table: TableDescriptor, in parts: [KeyRange], tabletCount: Int, _ changes: SchemaChanges
  ) async throws(SQLError) -> [[UInt8]] {
    if tabletCount == parts.count { return [] }
    // Hashes are spread evenly, however few rows there are.
    let rows =
      try await table.isHashSharded
      ? TabletBounds.hash(table.storage, tabletCount: Self.sampleSize).map(\.lower) : sample(of: table, changes)
    let choice = table.isHashSharded ? nil : BoundChoice(for: table, in: changes.catalog)
    guard let keys = EvenCuts(rows: rows, parts: parts, choice: choice).keys(forTablets: tabletCount) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" has too few rows for \(tabletCount) tablets",
        detail: choice?.isStrict == true
          ? "All nodes know where tablets begin, so the rule of its tablespace allows no whole value there." : nil,
        hint: "Say where it is to be split: SPLIT AT VALUES.")
    }
    return keys
  }

  /// Keys of rows that are there, in order.
  private func sample(of table: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) -> [[UInt8]] {
    let projection = table.keyPositions.map { Expression.column($0, table.columns[$0].type) }
    let rows = try await changes.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(filter: nil, output: .sample(projection: projection, size: Self.sampleSize)),
        isOrdered: false))
    var sample = TableSample()
    while let batch = try await rows.next() { sample.add(batch) }
    var keys: [[UInt8]] = []
    for values in sample.even().rows {
      var key = table.storage.keyPrefix
      try table.appendKey(values, to: &key)
      keys.append(key)
    }
    return keys.sorted(by: KeyRange.isLess)
  }
}
