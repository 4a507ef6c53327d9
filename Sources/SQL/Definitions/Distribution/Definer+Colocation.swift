import Binder
import Keys
import PlacementRules
import Schema
import Syntax
import Values

/// Tables join colocation groups.
extension Definer {
  /// `update_distributed_table_colocation`. It moves the rows into the group's tablets.
  func colocate(_ table: TableDescriptor, _ syntax: ColocationSyntax, _ changes: SchemaChanges) async throws(SQLError) {
    if case .table(let id) = syntax, let other = catalog.tables[TableID(id)] { try rights.requireOwnership(of: other) }
    guard let column = table.keyLayout.distributionColumn else {
      throw SQLError(.invalidParameterValue, "relation \(table.name) is not distributed")
    }
    let count = changes.catalog.hashRangeCount(of: table)
    guard let choice = GroupChoice(syntax, for: table, column: column, tabletCount: count, in: changes.catalog) else {
      throw unlike(table, syntax, state: .invalidParameterValue)
    }
    var member = table
    member.keyLayout.colocation = choice.colocation
    // Before any other change, which would lock a table for the whole move.
    if !changes.catalog.liesInGroup(member) {
      try await move(table, to: table.tablespace, changes.catalog.sharding(inGroupOf: member), changes)
    }
    // Writers most often take the older table first, so this order seldom deadlocks with them.
    if let other = choice.member, table.id < other.id { try await changes.lock(table.id) }
    try await admitMember(of: choice, changes)
    try await enter(table.id, into: choice.colocation, changes)
  }

  /// The group of a table that is being distributed.
  /// - Parameter tabletCount: becomes that of a table which the statement names.
  func group(
    _ syntax: ColocationSyntax, for table: TableDescriptor, column: Int, tabletCount: inout Int?,
    _ changes: SchemaChanges
  ) async throws(SQLError) -> GroupChoice? {
    if case .table(let id) = syntax { tabletCount = catalog.hashRangeCount(of: try changes.table(TableID(id))) }
    guard let choice = GroupChoice(syntax, for: table, column: column, tabletCount: tabletCount, in: changes.catalog)
    else {
      try await notice(unlike(table, syntax, state: "01000"), .warning)
      return GroupChoice(.alone, for: table, column: column, tabletCount: tabletCount, in: changes.catalog)
    }
    // Only its owner may put an older table into a group.
    if let member = choice.member, member.keyLayout.colocation == nil, (try? rights.requireOwnership(of: member)) == nil
    {
      try await notice(SQLError("01000", "table \"\(member.name)\" is in no colocation group"), .warning)
      return GroupChoice(.alone, for: table, column: column, tabletCount: tabletCount, in: changes.catalog)
    }
    try await admitMember(of: choice, changes)
    return choice
  }

  /// A table that was distributed before there were groups founds one when another table names it.
  private func admitMember(of choice: GroupChoice, _ changes: SchemaChanges) async throws(SQLError) {
    guard let member = choice.member, member.keyLayout.colocation == nil else { return }
    try rights.requireOwnership(of: member)
    try await changes.redefine(member.id) { $0.keyLayout.colocation = choice.colocation }
  }

  private func enter(_ id: TableID, into colocation: Colocation, _ changes: SchemaChanges) async throws(SQLError) {
    try await changes.redefine(id) { $0.keyLayout.colocation = colocation }
    let table = try changes.table(id)
    let scattered = changes.catalog.scatteredIndexes(of: table)
    if scattered.isEmpty { return }
    try await notice(
      SQLError(
        "00000",
        "indexes of table \"\(table.name)\" are not colocated yet: \(scattered.map(\.name).joined(separator: ", "))",
        hint: "REINDEX TABLE builds them again while others write."), .notice)
  }

  /// The tablets of a group follow one rule. So a table is copied to another tablespace, and an index is built again there.
  func move(member relation: TableDescriptor, to tablespace: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    try await warnOfBounds(leftBy: relation, for: tablespace)
    guard let table = relation.indexedTable else {
      var moved = relation
      moved.tablespace = tablespace
      return try await move(relation, to: tablespace, changes.catalog.sharding(inGroupOf: moved), changes)
    }
    guard let index = try changes.table(table).index(relation: relation.id), index.state == .ready else {
      throw SQLError(.objectNotInPrerequisiteState, "index \"\(relation.name)\" is being built or dropped")
    }
    let name = DerivedName.of(index.name, [], "ccnew") { isRelation($0, in: relation.schema) }
    try await IndexReplacement(index: index, table: table, changes: changes, tablespace: tablespace).run(as: name)
  }

  /// A group that was split within a tenant keeps that key in a bound, and no audit can tell later whose it was.
  private func warnOfBounds(leftBy member: TableDescriptor, for tablespace: TableID) async throws(SQLError) {
    guard catalog.tablespaces[tablespace]?.rule.confines == true else { return }
    for relation in [member] + member.indexes.compactMap({ catalog.tables[$0.relation] })
    where relation.storage.group != nil {
      let choice = BoundChoice(for: relation, in: catalog)
      for part in catalog.parts(of: relation).dropFirst() where choice.hasWholeValue(part.range.lower) {
        try await notice(
          SQLError(
            "01000", "a key of \"\(relation.name)\" stays in the bound of tablet \(part.tablet.id.rawValue)",
            hint:
              "Every node has the bounds. Merge that tablet with the one before it, or move all tables of its group."),
          .warning)
      }
    }
  }

  private func unlike(_ table: TableDescriptor, _ syntax: ColocationSyntax, state: SQLState) -> SQLError {
    let other = if case .table(let id) = syntax { catalog.tables[TableID(id)]?.name ?? "" } else { "" }
    return SQLError(
      state, "cannot colocate tables \(other) and \(table.name)",
      detail: "Their distribution columns have different types, or they lie in different tablespaces.")
  }

  /// A table that is to have fewer tablets, outside of its group: the other tables keep theirs.
  func leavingGroup(_ table: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) -> TableDescriptor {
    guard let key = table.colocationKey, let column = table.keyLayout.distributionColumn,
      catalog.tables.objects(.colocated).contains(where: { $0.id != table.id && $0.colocationKey == key }),
      let choice = GroupChoice(.alone, for: table, column: column, tabletCount: nil, in: changes.catalog)
    else { return table }
    try await changes.redefine(table.id) { $0.keyLayout.colocation = choice.colocation }
    try await notice(SQLError("00000", "table \"\(table.name)\" leaves its colocation group"), .notice)
    return try changes.table(table.id)
  }
}
