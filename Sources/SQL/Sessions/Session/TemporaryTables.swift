import Binder
import Executor
import Keys
import Operations
import Schema
import SessionState
import Syntax
import Values

/// `CREATE TEMPORARY TABLE`, and views and sequences of the kind.
///
/// They are in a schema of the session (``TemporarySchema``), which goes with the session.
/// As long as that lives its node names the schema to the catalog's leader, as it does with an index that it builds: what
/// no node has named for ten seconds is dropped, so a node that dies leaves no such tables behind.
extension SQLSession {
  /// Where names are looked up.
  var searchPath: SearchPath { names.searchPath }

  /// Gives the name of a new object the session's own schema, where the name or the search path asks for that.
  func placeTemporary(_ relation: inout RelationSyntax) async throws(SQLError) {
    guard bindingContext().isTemporary(new: relation) else { return }
    if routines.isRestricted { throw RestrictedOperation.refusal("create temporary table") }
    if relation.isUnlogged {
      throw SQLError(.invalidTableDefinition, "only temporary relations may be created in temporary schemas")
    }
    relation.schema = try await makeTemporarySchema()
  }

  /// Made when it is first needed, whatever becomes of the transaction.
  private func makeTemporarySchema() async throws(SQLError) -> String {
    if let temporarySchema, dataPlane.catalog.schema(named: temporarySchema) != nil { return temporarySchema }
    let name = TemporarySchema.name(of: facts.processID)
    if let left = dataPlane.catalog.schema(named: name) {
      // That of a session before the node's last start.
      _ = try await dataPlane.change(.dropObjects([left.id], cascade: true), deadline: statementDeadline())
    }
    _ = try await dataPlane.change(
      .createObject(TableDescriptor(.schema, schema: "", name: name)), deadline: statementDeadline())
    if let made = dataPlane.catalog.schema(named: name) { dataPlane.works(on: made.id, true) }
    temporarySchema = name
    return name
  }

  /// `DISCARD TEMP`, which a rollback undoes. The schema stays.
  func discardTemporaryTables() async throws(SQLError) {
    guard let temporarySchema, !isAlone else { return await dropTemporaryTables() }
    let ids = catalog.objects(in: temporarySchema).filter { !$0.isIndex }.map(\.id)
    if ids.isEmpty { return }
    _ = try await beginData().change(.dropObjects(ids.sorted(), cascade: true), deadline: statementDeadline())
  }

  /// At the end of the session, and for a `DISCARD` that is a transaction of its own.
  func dropTemporaryTables() async {
    guard let name = temporarySchema else { return }
    temporarySchema = nil
    guard let schema = dataPlane.catalog.schema(named: name) else { return }
    // Should this fail, the catalog's leader does it later.
    _ = try? await dataPlane.change(.dropObjects([schema.id], cascade: true), deadline: nil)
    dataPlane.works(on: schema.id, false)
  }

  /// Notes what `ON COMMIT` says of a new table.
  func note(_ action: CommitActionSyntax?, of name: TableName) {
    guard action != nil, let table = catalog.table(schema: name.schema, name: name.name) else { return }
    if action == .drop { transaction?.droppedAtCommit.append(table.id) }
    if action == .deleteRows { emptiedAtCommit.append(table.id) }
  }

  /// `ON COMMIT DELETE ROWS`: right before a transaction commits that may have written.
  func emptyAtCommit() async throws(SQLError) {
    guard transaction?.mayHaveWritten == true, let data = transaction?.data else { return }
    emptiedAtCommit.removeAll { data.catalog.tables[$0] == nil && dataPlane.catalog.tables[$0] == nil }
    // A newer table may refer to an older one.
    for table in emptiedAtCommit.reversed().compactMap({ data.catalog.tables[$0] }) where table.isTemporary {
      data.beginStatement(reading: nil)
      try await BulkRows(of: table, in: data, deadline: statementDeadline()).deleteAll()
    }
  }

  /// `ON COMMIT DROP`: right before the transaction commits.
  func dropAtCommit() async throws(SQLError) {
    guard let transaction, let data = transaction.data else { return }
    let ids = transaction.droppedAtCommit.filter { data.catalog.tables[$0] != nil }
    if ids.isEmpty { return }
    _ = try await data.change(.dropObjects(ids, cascade: true), deadline: statementDeadline())
  }
}
