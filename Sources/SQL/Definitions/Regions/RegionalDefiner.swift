import Binder
import Executor
import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Syntax
import Values

/// `ALTER TABLE … SET (placement = …)`, and what other changes of definitions mean for regional tables.
struct RegionalDefiner {
  let definer: Definer

  func place(_ table: TableDescriptor, by options: [OptionSyntax], isReset: Bool, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    guard !isReset else {
      throw .unsupported("RESET (\(RowPlacement.parameter))", hint: "Say where the rows go, with SET TABLESPACE.")
    }
    let placement = try Self.placement(in: options)
    try placement.requireLiteralPrefixes()
    try await place(table.id, as: placement, changes)
    try await settle(around: table.id, changes)
  }

  private static func placement(in options: [OptionSyntax]) throws(SQLError) -> RowPlacement {
    guard options.count == 1, case .text(let text) = options[0].value else {
      throw SQLError(
        .invalidParameterValue, "\(RowPlacement.parameter) takes a JSON text, and stands alone in its list")
    }
    return try RowPlacement(try JSONValue.parse(text))
  }

  /// Leaves a table alone that has this placement. The caller has to `settle` it.
  func place(_ id: TableID, as placement: RowPlacement, _ changes: SchemaChanges) async throws(SQLError) {
    if changes.catalog.hasFamily(try changes.table(id)) { throw .regionalInheritance }
    if placement.isMet(by: RowPlacement(of: try changes.table(id), in: changes.catalog)) { return }
    // A mistake shows before any writer has to wait.
    _ = try conversion(of: id, to: placement, changes)
    try await lockFamily(of: id, changes)
    try await conversion(of: id, to: placement, changes).run()
  }

  private func conversion(of id: TableID, to placement: RowPlacement, _ changes: SchemaChanges) throws(SQLError)
    -> RegionalConversion
  {
    let table = try changes.table(id)
    var context = definer.bindingContext()
    context.catalog = changes.catalog
    let layout = try definer.authorize(try RegionLayout(placement, of: table, context), of: table)
    return try RegionalConversion(of: table, to: .regions(layout), by: definer, changes)
  }

  /// Makes a regional table an ordinary one.
  func move(_ id: TableID, to tablespace: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    try await changes.inTransaction { changes throws(SQLError) in
      try await lockFamily(of: id, changes)
      let table = try changes.table(id)
      if let follower = changes.catalog.followers(of: table).first?.table {
        throw SQLError(
          "2BP01", "the rows of table \"\(follower.name)\" lie with those of \"\(table.name)\"",
          hint: "Give \"\(follower.name)\" another placement or a tablespace first.")
      }
      try await RegionalConversion(of: table, to: .tablespace(tablespace), by: definer, changes).run()
    }
  }

  /// Locks a table, those that follow it, and all that share a foreign key with one of these.
  private func lockFamily(of id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let catalog = changes.catalog
    var rest = [try changes.table(id)]
    var all: Set<TableID> = []
    while let table = rest.popLast() {
      all.formUnion([table.id] + table.foreignKeys.map(\.referencedTable) + catalog.referencing(table.id).map(\.id))
      rest += catalog.followers(of: table).map(\.table)
    }
    try await TableLocking(changes)?.lock(all)
    for table in all.sorted() where changes.catalog.tables[table] != nil { try await changes.lock(table) }
    try await definer.requireNoPendingChecks(of: all.sorted(), for: "ALTER TABLE", changes)
  }

  // MARK: After a change

  /// Brings a table, and those that refer to it, in line with their placements.
  func settle(around id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    for table in ([id] + changes.catalog.referencing(id).map(\.id)) {
      guard let found = changes.catalog.tables[table], isUnsettled(found, in: changes.catalog) else { continue }
      try await changes.inTransaction { changes throws(SQLError) in
        try await lockFamily(of: table, changes)
        let storage = try changes.table(table).storage
        if let dumped = dumpedPlacement(of: try changes.table(table), in: changes.catalog) {
          try await place(table, as: dumped, changes)
        }
        try await align(table, changes)
        try await numberKeys(of: table, changes)
        if try changes.table(table).storage != storage { try await settle(around: table, changes) }
      }
    }
  }

  private func isUnsettled(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    guard let rule = table.regionalRule else { return dumpedPlacement(of: table, in: catalog) != nil }
    return rule.numberedKeys != Self.keysToNumber(of: table) || Self.keyToAlign(of: table, in: catalog) != nil
  }

  /// That which the dump of a table has announced, as soon as the table can have it. A dump adds keys last.
  private func dumpedPlacement(of table: TableDescriptor, in catalog: CatalogSnapshot) -> RowPlacement? {
    for case .alterTable(_, _, let alterations, _) in table.dumpedStatements {
      guard case .setTrait(.placement(let options, _))? = alterations.first,
        let placement = try? Self.placement(in: options)
      else { continue }
      if case .prefix = placement, !table.hasUserKey { return nil }
      guard case .parent(let names) = placement else { return placement }
      let key = table.foreignKeys.first { $0.columns.map { table.columns[$0].name }.sorted() == names.sorted() }
      return key.flatMap { catalog.tables[$0.referencedTable] }?.isRegional == true ? placement : nil
    }
    return nil
  }

  /// The foreign key of a table whose rows may lie elsewhere than their parents, or in other regions than these can.
  private static func keyToAlign(of table: TableDescriptor, in catalog: CatalogSnapshot) -> ForeignKey? {
    guard table.regionalRule?.alignedFrom == nil, let key = table.parentKey,
      catalog.tables[key.referencedTable]?.isRegional == true
    else { return nil }
    return key.isValidated || catalog.placingKey(of: table) == nil ? key : nil
  }

  private func align(_ id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    guard let key = Self.keyToAlign(of: table, in: changes.catalog),
      let placement = RowPlacement(of: table, in: changes.catalog)
    else { return }
    var isAligned = changes.catalog.placingKey(of: table) != nil
    let batches = try await changes.read(table.read(of: nil))
    while isAligned, let rows = try await batches.next() {
      let numbers = try await changes.partitions(referredToBy: rows, of: table, by: key)
      isAligned = zip(rows, numbers).allSatisfy { $1 == nil || $1 == table.partitionNumber(of: $0) }
    }
    if !isAligned { try await conversion(of: id, to: placement, changes).run() }
    if key.isValidated { try await changes.redefine(id) { $0.partitioning?.regional?.alignedFrom = .max } }
  }

  /// Equal values of a key that decides on the region meet without a mark.
  private static func keysToNumber(of table: TableDescriptor) -> [RegionalRule.NumberedKey] {
    table.indexes.filter { !table.decidesRegion($0) }.compactMap { GeneratedKey($0, of: table)?.numbered }
  }

  private func numberKeys(of id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    let keys = Self.keysToNumber(of: table)
    guard let known = table.regionalRule?.numberedKeys, known != keys else { return }
    for key in keys where !known.contains(key) {
      var greatest = Int64.min
      let batches = try await changes.read(table.read([key.position], of: table.allKeys, where: nil))
      while let rows = try await batches.next() {
        for case .int8(let value)? in rows.map({ $0[0].exactly(as: .int8) }) { greatest = max(greatest, value) }
      }
      try await changes.redefine(key.sequence) { [greatest] in $0.raiseMark(to: greatest) }
    }
    try await changes.redefine(id) { $0.partitioning?.regional?.numberedKeys = keys }
  }

  /// Rules keep the labels of an enum as texts.
  static func rename(_ label: String, to new: String, of type: TableID, _ changes: SchemaChanges) async throws(SQLError)
  {
    for table in changes.catalog.sortedTables {
      guard let rule = table.regionalRule, case .column(let position) = rule.source,
        table.columns[position].type.ownObject == type.rawValue, rule.values.joined().contains(label)
      else { continue }
      try await changes.redefine(table.id) {
        $0.partitioning?.regional?.values = rule.values.map { $0.map { $0 == label ? new : $0 } }
      }
    }
  }

  /// Tells the client where a statement has taken away the foreign key that placed a table's rows.
  func warnOfLostKey(of former: TableDescriptor, in catalog: CatalogSnapshot) async throws(SQLError) {
    guard let key = former.parentKey, let table = catalog.tables[former.id], case .parent? = table.regionalRule?.source,
      table.parentKey == nil
    else { return }
    let warning = SQLError(
      "01000", "foreign key \"\(key.name)\" has placed the rows of table \"\(table.name)\"",
      detail: "New rows go to the region of their writer until these columns have a foreign key again.")
    try await definer.notice(warning, .warning)
  }
}
