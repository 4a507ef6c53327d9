import Binder
import Keys
import Operations
import Schema
import Syntax
import Values

extension CatalogSnapshot {
  /// What `LOCK TABLE` locks for one name: the relation, its partitions, and the relations that a view reads.
  /// - Parameter reader: the owner of the view that names the relation; nil where the user's own rights count.
  /// - Throws: 42501 where a privilege is missing.
  func relations(
    lockedWith relation: TableDescriptor, isOnly: Bool, mode: Int, by user: Rights, reader: Rights? = nil
  ) throws(SQLError) -> [TableDescriptor] {
    try (reader ?? user).require(locking: relation, mode: mode)
    guard case .view(let view) = relation.kind else { return [relation] + (isOnly ? [] : partitions(below: relation)) }
    let owner = relation.traits.isSecurityInvoker == true ? nil : user.of(relation.access.owner)
    var locked = [relation]
    for read in view.dependencies.compactMap({ tables[$0.relation] })
    where read.accessClass == .table && !read.isMaterializedView && relation.names(read.id) {
      locked += try relations(lockedWith: read, isOnly: false, mode: mode, by: user, reader: owner)
    }
    return locked
  }
}

extension Rights {
  fileprivate func require(locking table: TableDescriptor, mode: Int) throws(SQLError) {
    if !owns(table), maintains(table) { return }
    switch TableLock.Mode(rawValue: mode) {
    case .accessShare: try require(.select, on: table)
    case .rowExclusive: try require([.insert, .update, .delete, .truncate], on: table)
    default: try require([.update, .delete, .truncate], on: table)
    }
  }
}

extension StatementSyntax {
  /// PostgreSQL's name for the lock that the statement takes on a table which it changes (manual, 13.3.1).
  var lockMode: TableLock.Mode {
    switch self {
    case .lockTables(_, let mode, _): TableLock.Mode(rawValue: mode) ?? .accessExclusive
    case .comment: .shareUpdateExclusive
    case .createIndex, .reindex: .share
    case .trigger(_, _, .create): .shareRowExclusive
    case .refreshView(_, isConcurrent: true, _): .exclusive
    case .alterTable(_, _, let alterations, _): alterations.map(\.lockMode).max() ?? .accessExclusive
    default: .accessExclusive
    }
  }
}

extension AlterationSyntax {
  fileprivate var lockMode: TableLock.Mode {
    switch self {
    case .validateConstraint, .attachPartition, .tune: .shareUpdateExclusive
    case .enableTrigger, .skipForeignKeys: .shareRowExclusive
    case .addConstraint(let constraint):
      if case .foreignKey = constraint.kind { .shareRowExclusive } else { .accessExclusive }
    default: .accessExclusive
    }
  }
}
