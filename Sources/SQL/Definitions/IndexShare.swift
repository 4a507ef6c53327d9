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
  let database: DatabaseName?
  let table: TableID
  let relation: TableID
  let ranges: [KeyRange]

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
      var reader = ByteReader(bytes)
      let (limits, queryLoop) = resources()
      let outcome = try await IndexShare(from: &reader).fill(
        on: cluster, loop: loop, queryLoop: queryLoop, limits: limits)
      var writer = ByteWriter()
      outcome.write(to: &writer)
      return writer.bytes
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

extension IndexShare {
  package func write(to writer: inout ByteWriter) {
    writer.writeOptional(database) { $0.write($1.name) }
    writer.writeVarint(UInt64(table.rawValue))
    writer.writeVarint(UInt64(relation.rawValue))
    writer.writeArray(ranges) { $0.write($1) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    self.init(
      database: try reader.readOptional { reader throws(CodingError) in DatabaseName(name: try reader.readString()) },
      table: try reader.readTableID(), relation: try reader.readTableID(),
      ranges: try reader.readArray { reader throws(CodingError) in try reader.readKeyRange() })
  }
}

extension IndexShare.Outcome {
  package func write(to writer: inout ByteWriter) {
    switch isFilled {
    case .success(let isFilled):
      writer.write(true)
      writer.write(isFilled)
    case .failure(let error):
      writer.write(false)
      writer.write(error)
    }
    writer.writeCount(rowsRead)
    writer.writeCount(rowsWritten)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    self.init(isFilled: try reader.readBool() ? .success(try reader.readBool()) : .failure(try reader.readSQLError()))
    rowsRead = try reader.readNarrow()
    rowsWritten = try reader.readNarrow()
  }
}
