import Binder
import CatalogChanges
import Keys
import Schema
import Syntax
import Values

/// How the rows of a table lie under a new key: as the statement says, or as the table's `KeyLayout` does.
struct ShardedKey {
  /// In the order of the stored key.
  var names: [String] = []
  var orders: [ShardingSyntax.KeyOrder] = []
  var split = KeptSplit()
  /// Those that a dump has for the key.
  var options: [OptionSyntax] = []
  /// A table of its colocation group, whose tablets count instead of `split`.
  var model: TableID?
  /// What the table has afterwards.
  var layout: KeyLayout

  /// For a table that has no primary key afterwards.
  init(without table: TableDescriptor, in catalog: CatalogSnapshot) {
    layout = table.keyLayout
    layout.declaredKey = []
    if layout.distributionColumn != nil { split = KeptSplit(tabletCount: catalog.parts(of: table).count) }
    if layout.colocation != nil { model = table.id }
  }

  /// - Throws: 0A000 for the key of a distributed table without the column that it is distributed by.
  init(
    names: [String], orders: [ShardingSyntax.KeyOrder], of table: TableDescriptor, in catalog: CatalogSnapshot
  ) throws(SQLError) {
    self.init(without: table, in: catalog)
    (self.names, self.orders) = (names, orders)
    if let position = layout.distributionColumn {
      let column = table.columns[position].name
      guard let place = names.firstIndex(of: column) else {
        throw SQLError(
          .featureNotSupported, "cannot create constraint on \"\(table.name)\"",
          detail: "The primary key of a distributed table has to include the distribution column \"\(column)\".")
      }
      self.names.insert(self.names.remove(at: place), at: 0)
      self.orders = [.hash]
      if place > 0 { layout.declaredKey = names.compactMap { table.position(ofColumnNamed: $0) } }
      return
    }
    for case .createTable(let dumped) in table.dumpedStatements {
      guard case .primaryKey(names, let own)? = dumped.constraints.first?.kind else { continue }
      (self.orders, split) = (own, KeptSplit(split: dumped.split, rows: dumped.splitRows))
      options = dumped.options
    }
  }
}

/// Where a relation was split when it was dumped, or before it got another key.
struct KeptSplit {
  var split: ShardingSyntax.Split?
  var rows: [[ExpressionSyntax]] = []

  func sharding(
    of key: PrimaryKey, _ columns: [ColumnDescriptor], _ context: BindingContext
  ) throws(SQLError) -> NewTable.Sharding {
    let builder = ShardingBuilder(context: context, key: key, columns: columns, kind: "tables")
    guard case .values? = split, key.hashColumnCount == 0 else { return try builder.build(split, rows) }
    // A tablet may have begun in the middle of a value, so what a dump has of the bounds may be equal, or no value at all.
    var bounds: Set<[UInt8]> = []
    for row in rows.prefix(TableBuilder.tabletCountMax - 1) {
      if case .range(let own)? = try? builder.build(split, [row]) { bounds.formUnion(own) }
    }
    return .range(splits: bounds.sorted(by: KeyRange.isLess))
  }
}

extension KeptSplit {
  init(tabletCount: Int?) { split = tabletCount.map { .tablets(count: $0, offset: 0) } }
}

extension TableDescriptor {
  /// What the comment of a dump has said of its sharding (`DumpedSharding`).
  var dumpedStatements: [StatementSyntax] {
    let script = keyLayout.dumpedSharding.isEmpty ? nil : try? SQLParser.parse(keyLayout.dumpedSharding)
    return script?.statements.map(\.syntax) ?? []
  }
}

extension PrimaryKey {
  /// The key of a table without a primary key, with the hash of a column before the row id.
  func led(byHashOf position: Int) -> PrimaryKey {
    PrimaryKey(
      constraintName: constraintName, hashColumnCount: 1,
      columns: [KeyColumn(column: position, descending: false)] + columns.suffix(1))
  }
}
