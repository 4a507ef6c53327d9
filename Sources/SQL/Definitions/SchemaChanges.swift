import CatalogChanges
import Executor
import Expressions
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Where a statement's changes of the catalog go: to everybody at once, step by step while others work; or into the
/// transaction that it is part of, which others see when it commits.
package struct SchemaChanges: Sendable {
  package let dataPlane: any DataPlane
  package let loop: any Loop
  /// Where long computations run.
  let queryLoop: any Loop
  /// Nil where the statement stands alone.
  package let transaction: (any Transaction)?
  /// Whether only a rollback of the whole transaction can undo the statement.
  package let isFinal: Bool
  /// For what waits without being part of a transaction.
  package let options: TransactionOptions
  package let limits: ExecutionLimits
  package let deadline: Deadline?
  /// Shows whom others see wait.
  package let activity: SessionActivity
  let basis: CatalogBasis
  /// Owns the objects that the statement creates.
  let creator: Rights
  let clearance: Clearance

  /// The same as part of a transaction that ends with the statement.
  func within(_ transaction: any Transaction) -> SchemaChanges {
    SchemaChanges(
      dataPlane: dataPlane, loop: loop, queryLoop: queryLoop, transaction: transaction, isFinal: true, options: options,
      limits: limits,
      deadline: deadline, activity: activity, basis: basis, creator: creator, clearance: clearance)
  }

  /// Runs `body` in the statement's transaction, or else in a `READ COMMITTED` one that ends with it.
  func inTransaction(_ body: (SchemaChanges) async throws(SQLError) -> Void) async throws(SQLError) {
    guard transaction == nil else { return try await body(self) }
    var options = options
    options.isolation = .readCommitted
    let own = dataPlane.begin(options)
    do throws(SQLError) {
      try await body(within(own))
      try await own.commit(deadline: deadline)
    } catch {
      await own.rollback()
      throw error
    }
  }

  package var catalog: CatalogSnapshot { transaction?.catalog ?? dataPlane.catalog }

  /// Nil where the transaction cannot write in bulk: above `READ COMMITTED` it would not see these rows itself.
  var ingester: (any Ingester)? {
    transaction.flatMap { $0.options.isolation == .readCommitted ? dataPlane.ingester(for: $0) : nil }
  }

  @discardableResult
  package func change(_ change: CatalogChange) async throws(SQLError) -> CatalogChangeResult {
    try await send(try authorized(change.made(by: creator, in: catalog)), madeFrom: basis.version)
  }

  private func authorized(_ change: CatalogChange) throws(SQLError) -> Authorized<CatalogChange> {
    try clearance.authorize(change, by: creator, in: catalog)
  }

  private func send(_ authorized: Authorized<CatalogChange>, madeFrom version: UInt64?) async throws(SQLError)
    -> CatalogChangeResult
  {
    let change = authorized.value
    activity.changes(change.changedTable)
    defer { activity.changes(nil) }
    let made = version.map { CatalogChange.made(change, from: $0) } ?? change
    if let transaction {
      let result = try await transaction.change(made, deadline: deadline)
      if let table = change.changedTable { activity.tableLocks.add(table) }
      return result
    }
    let result = try await dataPlane.change(made, options: options, deadline: deadline)
    basis.version = nil
    return result
  }

  /// Gives an object another descriptor, made from the newest one.
  package func redefine(
    _ id: TableID, _ body: (inout TableDescriptor) throws(SQLError) -> Void
  ) async throws(SQLError) {
    try await sendUntilCurrent(id) { read throws(SQLError) in
      guard var object = read.tables[id] else { return nil }
      let owner = read.owningExtension(of: object)
      try body(&object)
      if let name = owner?.extensionName, name != Extension.cron.name, read.owningExtension(of: object) == nil {
        throw .unsupported("renaming or moving a member of the extension \(name)")
      }
      return try authorized(.redefine(object))
    }
  }

  /// Raises the version of an object, and changes nothing else.
  /// - Returns: the version before.
  @discardableResult
  package func raiseVersion(of id: TableID) async throws(SQLError) -> UInt32 {
    try await sendUntilCurrent(id) { clearance.authorize(locking: id, in: $0) }
  }

  /// Makes the change of an object again while other statements are first.
  /// - Returns: the version of the object that it has replaced.
  @discardableResult
  private func sendUntilCurrent(_ id: TableID, _ make: (CatalogSnapshot) throws(SQLError) -> Authorized<CatalogChange>?)
    async throws(SQLError) -> UInt32
  {
    while true {
      let read = catalog
      guard let version = read.tables[id]?.version, let change = try make(read) else {
        throw SQLError(.undefinedTable, "the object was dropped by another statement")
      }
      do throws(SQLError) {
        _ = try await send(change, madeFrom: basis.version ?? read.version)
        return version
      } catch  where error.isStaleChange && basis.version == nil {
        try await dataPlane.awaitCatalog(after: read.version, on: loop)
      } catch {
        // Another statement was first: this one comes after it.
        guard error.state == .objectNotInPrerequisiteState, catalog.tables[id]?.version != version else { throw error }
      }
    }
  }

  /// - Throws: 42P01 where the object is gone.
  func table(_ id: TableID) throws(SQLError) -> TableDescriptor {
    guard let table = catalog.tables[id] else {
      throw SQLError(.undefinedTable, "the object was dropped by another statement")
    }
    return table
  }

  /// Keeps others from changing an object, and from writing to it, until the transaction ends.
  /// - Returns: the object as it is from then on.
  @discardableResult
  func lock(_ id: TableID) async throws(SQLError) -> TableDescriptor {
    if let transaction, dataPlane.catalog.pending[id]?.owner != transaction.id { try await raiseVersion(of: id) }
    return try table(id)
  }

  /// Locks a table for a change that writes its rows anew.
  @discardableResult
  package func hold(_ table: TableDescriptor) async throws(SQLError) -> TableDescriptor {
    guard transaction != nil else { return table }
    let held = try await lock(table.id)
    try await requireSnapshot(of: table)
    return held
  }

  /// - Throws: 40001 where the transaction's snapshot lacks rows of a locked table. Its later reads would mix both states.
  func requireSnapshot(of table: TableDescriptor) async throws(SQLError) {
    guard try await transaction?.confirm(.snapshot(of: table.id, asksTablets: true), deadline: deadline) ?? true else {
      throw SQLError.concurrentUpdate(
        detail: "Table \"\(table.name)\" has changed since the transaction's snapshot.",
        hint: "Run the transaction again, or lock the table before its first query.")
    }
  }

  /// Constraints hold for the newest rows, whatever the transaction's snapshot is.
  package func read(_ read: TableRead) async throws(SQLError) -> any RowBatches {
    guard let transaction else { return try await dataPlane.read(read, deadline: deadline) }
    return try await transaction.read(read, seeing: .current, locking: nil, deadline: deadline)
  }

  package func isEmpty(_ table: TableDescriptor) async throws(SQLError) -> Bool {
    try await read(TableRead(anyRowOf: table, in: table.wholeRange)).next() == nil
  }

  /// Undoes a step of a statement that has failed; in a task of its own, as the statement's may be cancelled by now. A
  /// transaction is rolled back by its session.
  /// - Returns: what the client is told: the statement's error, or 40003 where the step may stay.
  func takeBack(_ alteration: TableAlteration, of table: TableID, after failure: SQLError) async -> SQLError {
    guard transaction == nil else { return failure }
    let dataPlane = dataPlane
    return await Task(executorPreference: loop) { () -> SQLError in
      do throws(SQLError) {
        _ = try await dataPlane.change(.alterTable(table, alteration), deadline: nil)
      } catch {
        // Another statement has dropped it.
        if error.state == .undefinedObject || error.state == .undefinedTable { return failure }
        return SQLError(
          .statementCompletionUnknown, "the statement has failed, and its constraint or index may still be listed",
          detail: failure.message, hint: "Drop it if it is: the rows were not all checked.")
      }
      return failure
    }.value
  }

  func lockedScan(of table: TableID) -> LockedBatches {
    LockedBatches(
      dataPlane: dataPlane, loop: loop, table: table, batchRowsMax: limits.insertBatchRows, deadline: deadline)
  }

  /// Goes over all rows of a table, for what must become true of them while others write, or in the transaction, while
  /// others wait.
  /// - Parameter scope: the partitions whose rows are needed; others may come with them.
  func scan(
    _ table: TableID, scope: PartitionScope? = nil,
    finished: @escaping @Sendable (_ rowCount: Int, _ isLastOfTablet: Bool) -> Void = { _, _ in },
    _ body: @escaping LockedBatches.Body
  ) async throws(SQLError) {
    guard let transaction else {
      return try await lockedScan(of: table).run(finished: finished, body)
    }
    guard let descriptor = catalog.tables[table] else {
      throw SQLError(.undefinedTable, "the table was dropped by another statement")
    }
    let rows = try await read(descriptor.read(of: scope))
    while let batch = try await rows.next() {
      for start in stride(from: 0, to: batch.count, by: limits.insertBatchRows) {
        let part = Array(batch[start..<min(start + limits.insertBatchRows, batch.count)])
        try await body(part, descriptor, transaction)
        finished(part.count, false)
      }
    }
  }
}

extension TableDescriptor {
  /// All columns of all rows, or of those of some partitions.
  func read(of scope: PartitionScope?) -> TableRead {
    let projection = columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
    return TableRead(
      table: id, schemaVersion: version, selection: .ranges([range(of: scope)]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
  }
}
