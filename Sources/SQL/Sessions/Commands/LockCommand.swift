import Binder
import Definitions
import Keys
import Operations
import Schema
import SessionState
import Syntax
import Values

/// `LOCK TABLE`.
enum LockCommand {
  /// The modes up to ROW EXCLUSIVE keep the definitions and stronger locks waiting that PostgreSQL has them exclude.
  /// Any stronger one keeps others from writing to the table, and from changing it, until the transaction ends. No mode keeps a query
  /// from reading.
  static func run(
    _ relations: [RelationSyntax], mode: Int, isNoWait: Bool, _ execution: Execution, in session: isolated SQLSession,
    sink: any ResultSink
  ) async throws(SQLError) {
    guard session.transaction?.phase == .block || !session.place.isAlone else {
      throw SQLError(.noActiveTransaction, "LOCK TABLE can only be used in transaction blocks")
    }
    let rowExclusive = 3
    var locked: [TableDescriptor] = []
    let context = session.bindingContext()
    for relation in relations {
      try context.requireUsage(ofSchema: relation.schema)
      guard let found = context.object(relation) else {
        // Says what is wrong; a system view needs no lock.
        do throws(SQLError) {
          _ = try context.relation(relation)
        } catch { throw error.located(in: execution.statement.text) }
        continue
      }
      locked += try session.catalog.relations(
        lockedWith: found, isOnly: relation.isOnly, mode: mode, by: session.rights)
    }
    var tables = locked.filter(\.isTable)
    guard mode > rowExclusive else {
      // So it queues behind a change that has claimed one of them.
      if session.dataPlane.excludesReaders {
        let held = Set(session.shownLocks().all.map(\.table))
        session.lock(reading: tables.map(\.id).filter { !held.contains($0) })
      }
      try await TableLocks.awaitLocks(on: tables.map(\.id), isNoWait: isNoWait, in: session)
      // That change may have dropped a table, or given its name to another one.
      if tables.contains(where: { session.catalog.tables[$0.id]?.name != $0.name }) {
        return try await run(relations, mode: mode, isNoWait: isNoWait, execution, in: session, sink: sink)
      }
      tables = tables.compactMap { session.catalog.tables[$0.id] }
      if session.settings.currentCharacteristics.level.isolation > .readCommitted {
        session.transaction?.lockedNames.note(tables)
      }
      for relation in locked { session.shownLocks().add(relation.id) }
      return
    }
    // The writers of a partition name its table.
    if mode >= TableLock.Mode.share.rawValue {
      tables += Set(locked.compactMap(\.partition?.table)).sorted().compactMap { session.catalog.tables[$0] }
    }
    let changes = try session.definer(execution, sink: sink).schemaChanges("LOCK TABLE", isOneStep: false)
    // PostgreSQL logs this mode for its standbys, under the transaction's id.
    let accessExclusive = 8
    if mode == accessExclusive { session.transaction?.noteDefinition() }
    // The next statement sets it anew.
    if isNoWait { changes.transaction?.setLockTimeout(milliseconds: 1) }
    let owner = try session.beginData().id
    for table in tables where session.dataPlane.catalog.pending[table.id]?.owner != owner {
      do throws(SQLError) {
        let before = try await changes.raiseVersion(of: table.id)
        if let after = session.catalog.tables[table.id]?.version {
          session.routines.lockedVersions.note(table.id, from: before, to: after, in: owner)
        }
      } catch  where isNoWait && error.state == .lockNotAvailable {
        throw .lockNotObtained(on: table.name, after: error)
      }
    }
    for relation in locked { session.shownLocks().add(relation.id) }
  }
}

extension CatalogSnapshot {
  /// What `LOCK TABLE` locks for one name: the relation, its partitions, and the relations that a view reads.
  /// - Parameter reader: the owner of the view that names the relation; nil where the user's own rights count.
  /// - Throws: 42501 where a privilege is missing.
  fileprivate func relations(
    lockedWith relation: TableDescriptor, isOnly: Bool, mode: Int, by user: Rights, reader: Rights? = nil
  ) throws(SQLError) -> [TableDescriptor] {
    try (reader ?? user).require(locking: relation, mode: mode)
    guard case .view(let view) = relation.kind else {
      return [relation] + (isOnly ? [] : partitions(below: relation) + descendants(of: relation.id))
    }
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
    case .comment, .access, .maintain: .shareUpdateExclusive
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
