import Expressions
import Keys
import MVCC
import Schema
import Values

/// What has to follow a change of one table's rows, ready for many statements. It holds for one catalog.
package final class TableDependents: Sendable {
  /// A relation that a change reaches: an index, the target of a foreign key, or a table that refers to this one.
  package final class Relation: Sendable {
    package enum Role: Sendable { case index, parent, child }

    package let role: Role
    package let codec: RowCodec
    /// The tablet that has all of it; nil where there is none, or its leader must leave the work to the gateway.
    package let tablet: TabletID?
    /// The columns of the changed table that it depends on.
    fileprivate let columns: Set<Int>

    fileprivate init(
      _ role: Role, _ relation: TableDescriptor, columns: Set<Int>, isPlain: Bool, in catalog: CatalogSnapshot
    ) {
      self.role = role
      self.columns = columns
      codec = RowCodec(table: relation)
      let isSteady = isPlain && !relation.isFrozen && catalog.pending[relation.id] == nil
      tablet = isSteady ? catalog.soleTablet(of: relation) : nil
    }

    package func isConcerned(by mutation: Mutation) -> Bool {
      switch mutation {
      case .insert where role != .child: true
      case .insert(_, .update(let assignments, _)), .update(_, _, let assignments):
        assignments.contains { columns.contains($0.column) }
      case .insert: false
      case .delete: role != .parent
      }
    }
  }

  /// A relation, with what derives its keys from the table's rows.
  final class Link<Rule: Sendable>: Sendable {
    let relation: Relation
    let rule: Rule

    init(_ relation: Relation, _ rule: Rule) {
      self.relation = relation
      self.rule = rule
    }
  }

  package let table: TableDescriptor
  /// The tablet that has all of the table's rows, if one has.
  package let tablet: TabletID?
  let indexes: [Link<IndexEntries>]
  let parents: [Link<(key: ForeignKey, keys: ReferencedKeys)>]
  let children: [Link<ForeignKey>]
  /// Whether a deleted row is likely to take others with it.
  private let cascades: Bool
  private let relations: [Relation]

  /// Nil where the catalog lacks a relation that the table names.
  init?(_ table: TableDescriptor, in catalog: CatalogSnapshot) {
    self.table = table
    tablet = catalog.soleTablet(of: table)
    var indexes: [Link<IndexEntries>] = []
    for index in table.indexes {
      guard let relation = catalog.tables[index.relation] else { return nil }
      var budget = CostBudget()
      budget.charge([index])
      let isPlain = index.state == .ready && !index.deferral.isDeferrable && !index.isExclusion && budget.holds
      let related = Relation(.index, relation, columns: index.columnsUsed(of: table), isPlain: isPlain, in: catalog)
      indexes.append(Link(related, IndexEntries(of: index, on: table)))
    }
    var parents: [Link<(key: ForeignKey, keys: ReferencedKeys)>] = []
    for key in table.foreignKeys {
      guard let keys = try? ReferencedKeys(of: key, on: table, in: catalog) else { return nil }
      let isPlain = !table.skipsForeignKeys && catalog.pending[key.referencedTable] == nil
      let related = Relation(.parent, keys.target, columns: Set(key.columns), isPlain: isPlain, in: catalog)
      parents.append(Link(related, (key, keys)))
    }
    children = catalog.referencing(table.id).flatMap { child in
      child.foreignKeys.filter { $0.referencedTable == table.id }.map { key in
        let columns = Set(key.referencedColumns)
        return Link(Relation(.child, child, columns: columns, isPlain: !table.skipsForeignKeys, in: catalog), key)
      }
    }
    (self.indexes, self.parents) = (indexes, parents)
    cascades = children.contains { $0.rule.onDelete != .noAction && $0.rule.onDelete != .restrict }
    relations = indexes.map(\.relation) + parents.map(\.relation) + children.map(\.relation)
  }

  /// The relations that a mutation may reach.
  /// - Returns: nil where it moves rows to other keys, or has actions of foreign keys.
  package func relations(reachedBy mutation: Mutation) -> [Relation]? {
    switch mutation {
    case .update(_, _, let assignments), .insert(_, .update(let assignments, _)):
      if table.hasKeyColumn(among: assignments) { return nil }
    case .delete: if cascades { return nil }
    case .insert: break
    }
    return relations.filter { $0.isConcerned(by: mutation) }
  }
}

extension CatalogSnapshot {
  fileprivate func soleTablet(of relation: TableDescriptor) -> TabletID? {
    let parts = parts(of: relation)
    return parts.count == 1 ? parts[0].tablet.id : nil
  }
}
