import Expressions
import Keys
import Schema
import Values

/// `ALTER TABLE … SPLIT`: a table that has grown gets more tablets. They are cut in two where they are, like those that have grown,
/// so no row is copied, and statements wait for a moment at most.
extension SQLSession {
  func split(
    _ table: TableDescriptor, _ split: ShardingSyntax.Split, _ rows: [[ExpressionSyntax]], _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard table.partitioning == nil else { throw .unsupported("SPLIT for a partitioned table") }
    // A tablet is cut when no transaction has anything there: this one would wait for itself.
    try requireNoBlock("ALTER TABLE … SPLIT")
    guard case .tablets(let count, _) = split, table.isHashSharded || (1...TableBuilder.tabletCountMax).contains(count)
    else {
      guard case .range(let keys) = try sharding(of: table, split, rows) else { return }
      return try await cut(table, at: keys.map { table.storage.keyPrefix + $0 })
    }
    if table.isHashSharded { _ = try sharding(of: table, split, rows) }
    let parts = changes.catalog.parts(of: table).map(\.range)
    if count >= parts.count {
      return try await cut(table, at: evenCuts(of: table, in: parts, tabletCount: count, changes))
    }
    // Only small tablets can be merged. The rows are copied into new ones, while others read them and wait with writing.
    let keys = try await evenCuts(of: table, in: [table.wholeRange], tabletCount: count, changes)
    let splits = keys.map { Array($0.dropFirst(table.storage.keyPrefix.count)) }
    try await move(
      table, to: table.tablespace, table.isHashSharded ? .hash(tabletCount: count) : .range(splits: splits), changes)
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
    guard let keys = EvenCuts(rows: rows, parts: parts).keys(forTablets: tabletCount) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" has too few rows for \(tabletCount) tablets",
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
      try table.primaryKey.append(values, columns: table.columns, to: &key)
      keys.append(key)
    }
    return keys.sorted(by: KeyRange.isLess)
  }

  // MARK: Cutting

  /// Has the tablets of a table cut at document keys where they are not yet: each tablet at one key at a time.
  private func cut(_ table: TableDescriptor, at keys: [[UInt8]]) async throws(SQLError) {
    while true {
      let catalog = dataPlane.catalog
      guard catalog.tables[table.id]?.storage == table.storage else {
        throw SQLError(
          .objectNotInPrerequisiteState, "table \"\(table.name)\" was rewritten or dropped while it was to be split")
      }
      var left: [TabletID: [[UInt8]]] = [:]
      for key in keys {
        guard let part = catalog.map.part(with: key), part.range.lower != key else { continue }
        left[part.tablet, default: []].append(key)
      }
      if left.isEmpty { return }
      for (tablet, keys) in left.sorted(by: { $0.key < $1.key }) where catalog.tablets[tablet]?.split == nil {
        try await plan(.splitTablet(tablet, .plan(key: keys[keys.count / 2])))
      }
      try await awaitCuts { catalog in left.keys.contains { catalog.tablets[$0]?.split == nil } }
    }
  }

  /// Has a tablet cut in two where that leaves each half about as much.
  /// - Returns: the number of the new one.
  func splitTablet(_ number: Int64) async throws(SQLError) -> Datum {
    try requireNoBlock("apus_split_tablet")
    let id = TabletID(UInt64(bitPattern: number))
    func parts() -> Set<TabletID> { Set(dataPlane.catalog.tablets.values.filter { $0.parent == id }.map(\.id)) }
    guard dataPlane.catalog.tablets[id] != nil else {
      throw SQLError(
        .undefinedObject, "there is no tablet \(number)", hint: "SELECT tablet_id FROM sys.tablets lists them.")
    }
    let before = parts()
    try await plan(.splitTablet(id, .plan(key: [])))
    try await awaitCuts { $0.tablets[id]?.split == nil }
    guard let new = parts().subtracting(before).max() else {
      throw SQLError(
        .objectNotInPrerequisiteState, "tablet \(number) has too little data to be cut in two",
        hint: "ALTER TABLE … SPLIT AT VALUES cuts it where you say.")
    }
    return .int8(Int64(bitPattern: new.rawValue))
  }

  private func plan(_ change: CatalogChange) async throws(SQLError) {
    _ = try await dataPlane.change(change, deadline: statementDeadline())
  }

  /// A cut waits for transactions that have something in the tablet. What is planned is done, also where this statement is cancelled.
  private func awaitCuts(until isDone: (CatalogSnapshot) -> Bool) async throws(SQLError) {
    while !isDone(dataPlane.catalog) {
      guard await loop.sleep(nanoseconds: 10_000_000) else { throw RunningStatement.Reason.userRequest.error }
    }
  }
}
