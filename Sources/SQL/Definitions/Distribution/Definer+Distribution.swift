import Binder
import CatalogChanges
import Keys
import Plan
import Schema
import Syntax
import SystemCatalog
import Values

/// `create_distributed_table` and `create_reference_table`, and the sharding that a dump brings.
extension Definer {
  func distribute(
    _ found: TableDescriptor, _ distribution: DistributionSyntax, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if case .colocation(let colocation) = distribution { return try await colocate(found, colocation, changes) }
    let table = try await changes.lock(found.id)
    let isReference = catalog.tablespaces[table.tablespace]?.name == TablespaceDescriptor.referenceName
    // It was created there, or before cluster version 13.
    if case .reference = distribution, catalog.wantsProxyLocks(table), !table.keyLayout.hasProxyLocks {
      return try await changes.adjustProxyLocks(of: table.id)
    }
    guard table.keyLayout.distributionColumn == nil, !isReference else {
      throw SQLError(.invalidTableDefinition, "table \"\(table.name)\" is already distributed")
    }
    guard !table.isTemporary else { throw .unsupported("distributing a temporary table") }
    guard case .hash(let column, var tabletCount, let colocation) = distribution else {
      let tablespace = try authorize(following: try await referenceTablespace())
      for object in [table] + catalog.partitions(below: table) {
        try await setTablespace(of: object, to: tablespace, changes)
      }
      return try await changes.adjustProxyLocks(of: table.id)
    }
    guard !table.isRegional else { throw .unsupported("distributing a regional table") }
    let position = try table.requirePosition(of: column)
    try KeyEncoder.requireOrder(of: table.columns[position].type)
    guard table.partitioning == nil else { return try await keepTogether(position, in: table) }
    var distributed = table
    distributed.keyLayout.distributionColumn = position
    let names = table.hasUserKey ? table.userKeyPositions.map { table.columns[$0].name } : [column]
    var key = try ShardedKey(names: names, orders: [], of: distributed, in: catalog)
    let group = try await group(colocation, for: table, column: position, tabletCount: &tabletCount, changes)
    key.split = KeptSplit(tabletCount: tabletCount)
    key.layout.colocation = group?.colocation
    distributed.keyLayout.colocation = group?.colocation
    key.model = changes.catalog.host(for: distributed)?.id
    if key.model == nil, let member = group?.member {
      try await notice(
        SQLError(
          "00000", "table \"\(member.name)\" does not lie in the tablets of its colocation group yet",
          hint: "The cluster moves it there by itself."), .notice)
    }
    // With a capture list, Swift 6.3 would run the closure outside of the session's actor.
    try await withoutForeignKeys(to: table.id, losesRows: false, changes) { () async throws(SQLError) in
      try await rekey(try changes.table(table.id), as: key, changes) { columns throws(SQLError) in
        guard table.hasUserKey else { return table.primaryKey.led(byHashOf: position) }
        return try TableBuilder.primaryKey(
          name: table.primaryKey.constraintName, columns: key.names, orders: key.orders, of: &columns, isSpread: false,
          at: nil)
      }
    }
  }

  /// Partitions are the shards of their table. In each of them, the rows of one value can at least lie together.
  private func keepTogether(_ position: Int, in table: TableDescriptor) async throws(SQLError) {
    let name = table.columns[position].name
    guard table.keyAndIndexes.contains(where: { $0.userKeys(of: table).first?.column == position }) else {
      throw .unsupported(
        "distributing a partitioned table by a column that leads none of its keys",
        hint: "Its partitions are its shards. Give it a primary key or an index that begins with \"\(name)\".")
    }
    try await notice(
      SQLError(
        "00000", "table \"\(table.name)\" stays sharded by its partitions",
        detail: "A query for one value of \"\(name)\" reads one range of keys in each partition."), .notice)
  }

  private func referenceTablespace() async throws(SQLError) -> TableID {
    let name = TablespaceDescriptor.referenceName
    if let known = catalog.tablespace(named: name) { return known.id }
    let options = TablespaceDescriptor.referenceOptions(
      votersLike: catalog.tablespaces[TablespaceDescriptor.clusterID]?.options ?? [], nodeCount: catalog.nodes.count,
      regionCount: Set(catalog.nodes.values.filter { !$0.isLeaving }.map(\.regionName)).count)
    do throws(SQLError) {
      _ = try await dataPlane.change(.tablespace(name, .create(options)), deadline: executor.deadline)
    } catch  where error.state == .duplicateObject {
      // Another statement was first.
    }
    return try catalog.tablespaceID(named: name)
  }

  // MARK: - Dumps

  /// - Returns: whether it is the comment by which a dump says how a table is sharded.
  func commentWithSharding(_ comment: CommentSyntax) async throws(SQLError) -> Bool {
    guard comment.type == .table, let parts = comment.text.map(DumpedSharding.parts), let sharding = parts.sharding,
      let found = try target(comment.relation)?.value, found.isTable, found.syntaxType == .table,
      !found.isDivided, let script = try? SQLParser.parse(sharding)
    else { return false }
    let changes = try schemaChanges("COMMENT", isOneStep: false)
    try await changes.redefine(found.id) {
      ($0.comments[.whole], $0.keyLayout.dumpedSharding) = (parts.comment, sharding)
    }
    for statement in script.statements {
      let table = try changes.table(found.id)
      if let distribution = DistributionSyntax(dumped: statement.syntax) {
        try await distribute(table, distribution, changes)
      }
      guard case .createTable(let dumped) = statement.syntax, dumped.constraints.isEmpty, !table.hasUserKey,
        !table.isHashSharded
      else { continue }
      var key = ShardedKey(without: table, in: catalog)
      key.split = KeptSplit(split: dumped.split)
      try await rekey(table, as: key, changes) { _ in
        PrimaryKey(
          constraintName: table.primaryKey.constraintName, hashColumnCount: 1, columns: table.primaryKey.columns)
      }
    }
    try await RegionalDefiner(definer: self).settle(around: found.id, changes)
    return true
  }

  /// A new index with the hash and the splits that the dump of its table has for one of its name.
  func shardedAsDumped(_ new: NewIndex, on table: TableDescriptor) throws(SQLError) -> NewIndex {
    guard case .range(let splits) = new.sharding, splits.isEmpty else { return new }
    var new = new
    for case .createIndex(let dumped) in table.dumpedStatements
    where dumped.name == new.name && dumped.keys.count == new.keys.count {
      new.hashColumnCount = dumped.keys.prefix(while: \.isHashed).count
      let relation = new.relation(TableID(0), of: table, storage: table.storage)
      new.sharding = try KeptSplit(split: dumped.split, rows: dumped.splitRows)
        .sharding(of: relation.primaryKey, relation.columns, bindingContext())
    }
    return new
  }
}

extension DistributionSyntax {
  /// Nil unless it is a call as `DumpedSharding` writes it.
  fileprivate init?(dumped statement: StatementSyntax) {
    guard case .select(let select) = statement, case .call(let call)? = select.items.first?.value else { return nil }
    if call.name == ["create_reference_table"] {
      self = .reference
      return
    }
    guard call.name == ["create_distributed_table"], call.arguments.count >= 3,
      case .constant(.string(let column), _) = call.arguments[1],
      case .constant(.integer(let count), _) = call.arguments[2]
    else { return nil }
    var colocation = ColocationSyntax.standard
    if call.arguments.count == 5, case .constant(.string(let text), _) = call.arguments[3], let number = UInt32(text),
      case .constant(.integer(let first), _) = call.arguments[4], first >= 0
    {
      colocation = .dumped(number: number, defaultCount: Int(first))
    }
    self = .hash(column: column, tabletCount: Int(count), colocation)
  }
}
