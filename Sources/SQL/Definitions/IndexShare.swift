import Coding
import Executor
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Asks a node to write the entries of some rows into an index that is built beside writers.
package struct IndexShare: Sendable {
  package struct Outcome: Sendable {
    /// False where all rows have to be locked and looked at.
    package var isFilled: Result<Bool, SQLError>
    package var rowsRead = 0
    package var rowsWritten = 0

    package init(isFilled: Result<Bool, SQLError>) { self.isFilled = isFilled }
  }

  /// Nil for the cluster's own.
  var database: DatabaseName?
  var table: TableID
  var relation: TableID
  var ranges: [KeyRange]

  package init(database: DatabaseName?, table: TableID, relation: TableID, ranges: [KeyRange]) {
    self.database = database
    self.table = table
    self.relation = relation
    self.ranges = ranges
  }

  /// Has this node fill the shares that others send.
  /// - Parameter resources: the limits and the query loop for one share.
  package static func serve(
    on cluster: any DataPlane, loop: any Loop,
    resources: @escaping @Sendable () -> (limits: ExecutionLimits, queryLoop: any Loop)
  ) {
    (cluster as? any IngestingPlane)?.acceptIndexShares { bytes in
      let (limits, queryLoop) = resources()
      let share = try IndexShare(decodingStartOf: bytes)
      return await share.fill(on: cluster, loop: loop, queryLoop: queryLoop, limits: limits).encoded()
    }
  }

  private func fill(on cluster: any DataPlane, loop: any Loop, queryLoop: any Loop, limits: ExecutionLimits) async
    -> Outcome
  {
    let dataPlane: any DataPlane = database.map { DatabasePlanes().plane(of: $0, cluster) } ?? cluster
    let facts = SessionFacts(ofNodeIn: database?.name ?? DatabaseDescriptor.ownName)
    let activity = SessionActivity(facts: facts, startMicroseconds: 0)
    activity.begin(WorkProgress(.createIndexBesideWriters, table: table))
    let changes = SchemaChanges(
      dataPlane: dataPlane, loop: loop, queryLoop: queryLoop, transaction: nil, isFinal: true,
      options: TransactionOptions(), limits: limits, deadline: nil, activity: activity, basis: CatalogBasis(),
      creator: Rights(.superuser, in: dataPlane.catalog, database: activity.database),
      clearance: Clearance(in: dataPlane.catalog))
    do throws(SQLError) {
      try await dataPlane.requireCurrentCatalog(deadline: nil)
      // Only a snapshot that is taken in this state lacks no row.
      guard dataPlane.catalog.tables[table]?.index(relation: relation)?.state == .writeOnly else {
        throw SQLError(.objectNotInPrerequisiteState, "the index is not being built")
      }
      let isFilled = try await IndexBuild(changes: changes).ingestBesideWriters(relation, of: table, within: ranges)
      var outcome = Outcome(isFilled: .success(isFilled))
      activity.advance { progress in
        outcome.rowsRead = progress.rowsRead
        outcome.rowsWritten = progress.rowsWritten
      }
      return outcome
    } catch {
      return Outcome(isFilled: .failure(error))
    }
  }
}

extension IndexShare: Record {
  package static var blank: Self { Self(database: nil, table: TableID(0), relation: TableID(0), ranges: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var name = database?.name
    try coder.field(&name)
    try coder.field(&table)
    try coder.field(&relation)
    try coder.field(&ranges)
    database = name.map { DatabaseName(name: $0) }
  }
}

extension IndexShare.Outcome: Record {
  package static var blank: Self { Self(isFilled: .success(false)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var filled = try? isFilled.get()
    try coder.field(&filled)
    if let filled {
      isFilled = .success(filled)
    } else {
      var error: SQLError? = if case .failure(let error) = isFilled { error } else { nil }
      try coder.present(&error)
      if let error { isFilled = .failure(error) }
    }
    try coder.field(&rowsRead)
    try coder.field(&rowsWritten)
  }
}
