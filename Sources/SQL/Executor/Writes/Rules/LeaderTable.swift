import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import Values

/// The steps of the operator that a program takes for one table, ready for many statements. It holds for one catalog.
///
/// A program reports no error and queues no event. Where a row needs either, it throws, and the operator runs the statement.
final class LeaderTable: Sendable {
  private struct Dependent {
    enum Role { case index, parent, child }

    var role: Role
    var relation: TableID
    /// The columns of the table that it depends on.
    var columns: [Int]
    /// False where it needs the gateway for any change.
    var isPlain: Bool
    /// Whether a transaction may put its check off until the commit.
    var isDeferrable = false
  }

  let writes: TableWrites
  let constraints: RowConstraints
  /// Whether an event loop may evaluate `constraints`.
  let hasCheapConstraints: Bool
  private let dependents: [Dependent]
  private let parents: [(reaction: Reaction, keys: ReferencedKeys)]
  private let children: [Reaction]
  /// Whether a deleted row is likely to take others with it.
  private let cascades: Bool
  private let hasInvertedIndex: Bool

  /// Taking larger values apart would hold up the loop.
  private static let invertedRowBytesMax = 32 << 10

  /// Nil where the catalog has another version of the table.
  static func of(_ id: TableID, version: UInt32, in catalog: CatalogSnapshot) -> LeaderTable? {
    let found = catalog.derived.value(for: id) { catalog.tables[id].flatMap { try? LeaderTable($0, in: catalog) } }
    return found?.writes.table.version == version ? found : nil
  }

  private init(_ table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    let writes = try TableWrites(table, in: catalog)
    var dependents = writes.indexes.map { own in
      var budget = CostBudget()
      let index = own.entries.index
      budget.charge([index])
      let isPlain = index.state == .ready && !index.deferral.isDeferrable && !index.isExclusion && budget.holds
      return Dependent(role: .index, relation: index.relation, columns: own.columns, isPlain: isPlain)
    }
    var (parents, children, cascades): ([(Reaction, ReferencedKeys)], [Reaction], Bool) = ([], [], false)
    let reactions = Reaction.all(
      of: .update, on: table, changing: Array(table.columns.indices), triggers: [], ofMoves: [],
      skipsForeignKeys: false,
      in: catalog)
    for reaction in reactions {
      switch reaction.kind {
      case .referring(let key):
        let keys = try ReferencedKeys(of: key, on: table, in: catalog)
        parents.append((reaction, keys))
        let isPlain = catalog.pending[key.referencedTable] == nil
        for relation in keys.areEntries ? [keys.referenced, keys.target] : [keys.target] {
          dependents.append(
            Dependent(
              role: .parent, relation: relation.id, columns: key.columns, isPlain: isPlain,
              isDeferrable: key.deferral.isDeferrable))
        }
      case .referenced(let key, let child):
        children.append(reaction)
        cascades = cascades || key.onDelete.changesRows
        // An action fires the statement triggers of its table also if it finds no row.
        let isPlain = !key.onUpdate.changesRows || child.triggers.allSatisfy(\.isForEachRow)
        dependents.append(Dependent(role: .child, relation: child.id, columns: key.referencedColumns, isPlain: isPlain))
      case .recheck, .trigger: break
      }
    }
    var budget = CostBudget()
    budget.charge(checksOf: table)
    for column in table.columns { if case .generated(let value, _)? = column.defaultValue { budget.charge(value) } }
    (self.writes, constraints, hasCheapConstraints) = (writes, RowConstraints(table), budget.holds)
    (self.dependents, self.parents, self.children, self.cascades) = (dependents, parents, children, cascades)
    hasInvertedIndex = table.indexes.contains(where: \.isInverted)
  }

  /// The relations that a mutation may reach.
  /// - Parameter isAlone: whether it runs outside of a transaction, and so commits with its checks.
  /// - Returns: nil where it needs the gateway: it moves rows to other keys, or has actions of foreign keys.
  func uses(of mutation: Mutation, isAlone: Bool) -> [LeaderWrite.Use]? {
    var (inserts, deletes, assigned): (Bool, Bool, [Assignment]) = (false, false, [])
    switch mutation {
    case .insert(_, .update(let assignments, _)): (inserts, assigned) = (true, assignments)
    case .insert: inserts = true
    case .update(_, _, let assignments): assigned = assignments
    case .delete: deletes = true
    }
    if deletes && cascades || writes.table.hasKeyColumn(among: assigned) { return nil }
    var uses: [LeaderWrite.Use] = []
    for dependent in dependents {
      guard
        inserts && dependent.role != .child || deletes && dependent.role != .parent
          || assigned.contains(where: { dependent.columns.contains($0.column) })
      else { continue }
      guard dependent.isPlain, isAlone || !dependent.isDeferrable else { return nil }
      uses.append(LeaderWrite.Use(dependent.relation, writes: dependent.role == .index))
    }
    return uses
  }

  /// Writes changes, and makes sure that no foreign key has anything to do about them.
  func store(_ changes: [RowChange], _ parts: TableWrites.Parts, in keyValues: LocalKeyValues) throws(SQLError) {
    if hasInvertedIndex {
      try require(
        changes.allSatisfy { max($0.old?.sizeEstimate ?? 0, $0.new?.sizeEstimate ?? 0) <= Self.invertedRowBytesMax })
    }
    let own = try writes.writes(of: changes, parts)
    try require(own.excluded.isEmpty)
    _ = try keyValues.lock(own.rekeyed, in: writes.table, TableWrites.Writes.locking)
    try keyValues.write(own.batch)
    for (reaction, keys) in parents {
      let references = References(of: changes.compactMap { reaction.concerns($0) ? $0.new : nil }, by: keys)
      if keys.areEntries {
        let entries = try keyValues.lock(references.keys, in: keys.target, Conflicts.waiting)
        _ = try keyValues.pin(try keys.owners(of: entries), in: keys.referenced)
      }
      try require(references.missing(from: try keyValues.pin(references.keys, in: keys.target)).isEmpty)
    }
    for reaction in children where changes.contains(where: reaction.concerns) {
      guard case .referenced(let key, let child) = reaction.kind else { continue }
      // The locks on the keys that go away keep others from referring to them, so the tablet has every row that does.
      let gone = GoneKeys(changes, of: key, from: writes.table, in: child)
      let catalog = keyValues.base.catalog
      if let read = try ReferencingRows(child, key, gone.deleted + gone.updated, in: catalog).probe(in: catalog) {
        try require(try keyValues.base.read(read).isEmpty)
      }
    }
  }

  private func require(_ condition: Bool) throws(SQLError) { if !condition { throw .needsSteps } }
}
