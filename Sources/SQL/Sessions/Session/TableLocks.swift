import Binder
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Has a statement wait for the table locks of other sessions ("Table locks" on the module's page).
enum TableLocks {
  /// A definition that could make an open reader of its table fail waits for that reader's transaction first.
  static func awaitReaders(before syntax: StatementSyntax, in session: isolated SQLSession) async throws(SQLError) {
    if !session.dataPlane.catalog.pending.isEmpty { try await awaitHiddenIndexes(before: syntax, in: session) }
    guard syntax.changesSchema else { return }
    let locks = session.shownLocks()
    var awaited = SessionLocks.Origin.query
    // In a transaction, later statements could no longer wait: the readers may wait for it by then.
    if case .alterTable(_, _, let alterations, _) = syntax, session.isAlone, alterations.allSatisfy(\.sparesReaders) {
      guard alterations.contains(where: { if case .addColumn = $0 { true } else { false } }) else { return }
      awaited = .preparedQuery
    }
    let relations = syntax.relationsTakenFromReaders
    // A step of a definition may hold tables already for which later readers wait.
    if relations.isEmpty || session.place.isPart { return }
    let context = session.bindingContext()
    let held = locks.locks(upTo: .command).filter { $0.mode == .accessExclusive }.map(\.table)
    // The statement itself refuses a role without the right.
    let objects = relations.compactMap { syntax.table(lockedFor: $0, context) }.filter {
      session.rights.owns($0) || session.rights.has(.truncate, on: $0) || session.rights.has(.update, on: $0)
    }
    var tables = objects.map { $0.partition?.table ?? $0.id }
    if case .truncate(_, true, _) = syntax {
      var next = 0
      while next < tables.count {
        tables += session.catalog.referencing(tables[next]).map(\.id).filter { !tables.contains($0) }
        next += 1
      }
    }
    if !session.isAlone { tables += objects.flatMap(syntax.parents) }
    tables = tables.filter {
      session.dataPlane.catalog.tables[$0]?.isTemporary == false && !held.contains($0)
    }
    // A block may go on to other tables. Its transaction claims these, so that no later one gets between it and them.
    if !session.isAlone, !tables.isEmpty { _ = try session.beginData() }
    var isNoWait = false
    if case .lockTables(_, _, true) = syntax { isNoWait = true }
    try await awaitLocks(on: tables, upTo: awaited, isNoWait: isNoWait, in: session)
  }

  /// A migration hides the indexes that it drops or builds anew. Another definition of that table would skip or refuse them, so it waits first.
  private static func awaitHiddenIndexes(before syntax: StatementSyntax, in session: isolated SQLSession)
    async throws(SQLError)
  {
    let own = session.transaction?.data?.id
    let held = session.dataPlane.catalog.pending.filter { $0.value.owner != own && !$0.value.hiddenIndexes.isEmpty }
    if held.isEmpty { return }
    let tables = held.keys.sorted().compactMap { session.catalog.tables[$0] }
    let named = syntax.tables(indexedAmong: tables, session.bindingContext())
    if named.isEmpty { return }
    let timeout = UInt64(session.settings.lockTimeoutMilliseconds)
    let options = TransactionOptions(lockTimeoutMilliseconds: timeout, processID: session.facts.processID)
    // A statement that is alone must stay without a transaction, or it would block the table's writers.
    let isAlone = session.isAlone
    let data = isAlone ? session.dataPlane.begin(options) : try session.beginData()
    var failure: SQLError?
    for table in named where failure == nil {
      do throws(SQLError) { try await data.lock(.table(table), deadline: session.statementDeadline()) } catch {
        // The table has another version after the wait, to which the statement has yet to be bound.
        if error.state != .serializationFailure { failure = error }
      }
    }
    if isAlone { await data.rollback() }
    if let failure { throw failure }
  }

  /// A statement that writes or locks rows waits for the migrations of the tables that it reads, or that its transaction has read.
  /// So what it writes follows from the rows that they leave.
  static func awaitMigrations(before statement: CachedStatement, in session: isolated SQLSession) async throws(SQLError)
  {
    session.lockTables(readBy: statement)
    let timeout = UInt64(session.settings.lockTimeoutMilliseconds)
    try await session.dataPlane.awaitLocks(
      on: [], upTo: .query, before: session.shownLocks(), in: session.transaction?.data?.id,
      options: TransactionOptions(lockTimeoutMilliseconds: timeout, processID: session.facts.processID),
      deadline: session.statementDeadline())
  }

  /// Waits for the locks that cross the mode of the running statement.
  static func awaitLocks(
    on tables: [TableID], upTo origin: SessionLocks.Origin = .query, isNoWait: Bool, in session: isolated SQLSession
  ) async throws(SQLError) {
    guard let first = tables.first else { return }
    let timeout = isNoWait ? 1 : UInt64(session.settings.lockTimeoutMilliseconds)
    let data = session.transaction?.data
    data?.setLockTimeout(milliseconds: timeout)
    session.activity.changes(first)
    defer {
      session.activity.changes(nil)
      session.passOnLockTimeout()
    }
    do throws(SQLError) {
      try await session.dataPlane.awaitLocks(
        on: tables, upTo: origin, before: session.shownLocks(), in: data?.id,
        options: TransactionOptions(lockTimeoutMilliseconds: timeout, processID: session.facts.processID),
        deadline: session.statementDeadline())
    } catch  where isNoWait && error.state == .lockNotAvailable {
      throw .lockNotObtained(on: session.catalog.tables[first]?.name ?? "", after: error)
    }
  }
}

extension SQLError {
  /// For `NOWAIT`.
  static func lockNotObtained(on table: String, after timeout: SQLError) -> SQLError {
    SQLError(.lockNotAvailable, "could not obtain lock on relation \"\(table)\"", detail: timeout.detail)
  }
}

extension SQLSession {
  /// The session's table locks, which the statements of other sessions mind from now on.
  func shownLocks() -> SessionLocks {
    if !exchange(&hasShownLocks, with: true) { dataPlane.mind(activity.tableLocks) }
    return activity.tableLocks
  }

  func lockTables(readBy statement: CachedStatement) {
    lock(reading: statement.readTables, from: statement.isNamed && statement.hasAsterisk ? .preparedQuery : .query)
  }

  /// A read of the past needs no lock, and a remote session's transaction goes on elsewhere.
  func lock(reading tables: [TableID], from origin: SessionLocks.Origin = .query) {
    if !tables.isEmpty, remoteSession == nil, readTime == nil { shownLocks().add(reading: tables, from: origin) }
  }
}

extension BoundStatement {
  /// The tables that it reads without locking or changing their rows. The transaction knows the others.
  var readTables: [TableID] {
    if case .select(let query) = body, query.innermostLocking != nil, tables.count == 1 { return [] }
    return Set(tables.map(\.id)).subtracting(parts.compactMap { $0.changedTable?.id }).sorted()
  }
}

extension StatementSyntax {
  fileprivate var relationsTakenFromReaders: [RelationSyntax] {
    guard lockMode == .accessExclusive else { return [] }
    return switch self {
    case .dropIndexes(let relations, _, _, isConcurrent: false): relations
    case .dropTables(let relations, _, _), .truncate(let relations, _, _), .lockTables(let relations, _, _): relations
    case .rename(let rename) where [.table, .column, .materializedView].contains(rename.type): [rename.relation]
    case .alterTable(_, let relation, _, _), .moveToSchema(_, let relation, _, _), .refreshView(let relation, _, _):
      [relation]
    default: []
    }
  }

  /// Those of some tables whose indexes the statement may need.
  fileprivate func tables(indexedAmong tables: [TableDescriptor], _ context: BindingContext) -> [TableDescriptor] {
    let relations: [RelationSyntax]
    switch self {
    case .alterTable(_, let relation, _, _), .reindex(.table(let relation)), .reindex(.index(let relation)):
      relations = [relation]
    case .dropIndexes(let named, _, _, _): relations = named
    case .reindex(.schema(let name)): return tables.filter { $0.schema.utf8.elementsEqual(name.utf8) }
    case .reindex(.database(_, isSystem: false)): return tables.filter { !$0.isOfOtherDatabase && !$0.isOfSession }
    default: return []
    }
    let ids = relations.compactMap { relation in
      context.schemas(of: relation).lazy.compactMap { context.catalog.relation(schema: $0, name: relation.name) }.first
    }.map { $0.indexedTable ?? $0.partition?.table ?? $0.id }
    return tables.filter { ids.contains($0.id) }
  }

  fileprivate func table(lockedFor relation: RelationSyntax, _ context: BindingContext) -> TableDescriptor? {
    guard case .dropIndexes = self else { return context.object(relation) }
    let indexes = context.schemas(of: relation).compactMap { context.catalog.relation(schema: $0, name: relation.name) }
    return indexes.first?.indexedTable.flatMap { context.catalog.tables[$0] }
  }

  /// The tables to which the foreign keys refer that it drops from a table. PostgreSQL locks them like that table.
  fileprivate func parents(of table: TableDescriptor) -> [TableID] {
    table.foreignKeys.filter { key in
      if case .dropTables = self { return true }
      guard case .alterTable(_, _, let alterations, _) = self else { return false }
      return alterations.contains { alteration in
        switch alteration {
        case .dropConstraint(let name, _, _): name == key.name
        case .dropColumn(let name, _, _): key.columns.contains { table.columns[$0].name == name }
        default: false
        }
      }
    }.map(\.referencedTable)
  }
}

extension AlterationSyntax {
  /// Whether a statement that names its columns works with it as it does without it.
  fileprivate var sparesReaders: Bool {
    switch self {
    case .addColumn(let column, _): column.isOptional
    case .setDefault(_, let value): value != nil
    case .setNotNull(_, let isNotNull): !isNotNull
    case .split, .tune, .validateConstraint: true
    default: false
    }
  }
}

extension ColumnSyntax {
  /// Whether all rows get one value in the new column, also those that an older statement inserts.
  fileprivate var isOptional: Bool {
    let hasConstant = constraints.contains { if case .defaultValue(.constant) = $0.kind { true } else { false } }
    guard type.names.last?.contains("serial") != true else { return false }
    return constraints.allSatisfy { constraint in
      switch constraint.kind {
      case .notNull, .defaultValue: hasConstant
      case .null, .timing, .foreignKey: true
      default: false
      }
    }
  }
}
