import Executor
import Expressions
import KeyValueLayer
import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Builds the indexes of a table again whose models no longer fit the rows, while others read and write (`IndexReplacement`).
/// It belongs to no statement, as no answer depends on it.
package struct IndexRetraining: Sendable {
  private let changes: SchemaChanges

  /// Writers wait behind a change that waits for a long transaction, so it soon gives up.
  private static let lockTimeoutMilliseconds: UInt64 = 1_000
  private static let sampleSize = 1_000

  package init(
    dataPlane: any DataPlane, loop: any Loop, queryLoop: any Loop, limits: ExecutionLimits, deadline: Deadline?,
    activity: SessionActivity
  ) {
    changes = SchemaChanges(
      dataPlane: dataPlane, loop: loop, queryLoop: queryLoop, transaction: nil, isFinal: true,
      options: TransactionOptions(lockTimeoutMilliseconds: Self.lockTimeoutMilliseconds), limits: limits,
      deadline: deadline, activity: activity, basis: CatalogBasis(),
      creator: Rights(.superuser, in: dataPlane.catalog, database: activity.database),
      clearance: Clearance(in: dataPlane.catalog))
  }

  package func run(_ id: TableID) async throws(SQLError) {
    for index in changes.catalog.tables[id]?.indexes ?? [] {
      guard let method = index.nearest, let table = changes.catalog.tables[id], isIdle(table),
        try await isOutdated(index, method, of: table), isIdle(try changes.table(id))
      else { continue }
      let catalog = changes.catalog
      let name = DerivedName.of(index.name, [], "ccnew") { catalog.relation(schema: table.schema, name: $0) != nil }
      try await IndexReplacement(index: index, table: id, changes: changes).run(as: name)
    }
  }

  /// False while another statement or node changes the table's definition, perhaps for the same reason.
  private func isIdle(_ table: TableDescriptor) -> Bool {
    changes.catalog.pending[table.id] == nil && table.indexes.allSatisfy { $0.state == .ready }
  }

  /// A build takes all partitions, so those with outdated models must be an eighth of the table.
  private func isOutdated(_ index: IndexDescriptor, _ method: any NearestMethod, of table: TableDescriptor)
    async throws(SQLError) -> Bool
  {
    let catalog = changes.catalog
    guard let relation = catalog.tables[index.relation] else { return false }
    let partitions = table.partitions(in: index)
    let models = try await IndexModels(of: index, in: relation, partitions: partitions, keptBy: catalog, seesAll: true)
    {
      read throws(SQLError) in try await changes.read(read).all()
    }
    let payload = Expression.column(relation.columns.count - 1, .bytea)
    let pipeline = RowPipeline(filter: nil, output: .sample(projection: [payload], size: Self.sampleSize))
    var outdatedCount = 0.0
    var allCount = 0.0
    for number in partitions {
      guard
        let entries = try relation.entries(
          withTermsIn: [IndexModels.termsOfRows], behind: [index.prefix(ofPartition: number)])
      else { continue }
      let batches = try await changes.read(
        TableRead(
          table: relation.id, schemaVersion: relation.version, selection: entries, pipeline: pipeline, isOrdered: false)
      )
      var sample = TableSample()
      while let rows = try await batches.next() { sample.add(rows) }
      let (rows, count) = sample.even()
      let payloads = try rows.map { row throws(SQLError) in try row[0].byteArray() }
      allCount += count
      if method.isOutdated(try models.model(ofPartition: number), entryCount: Int(count), payloads: payloads) {
        outdatedCount += count
      }
    }
    return outdatedCount > 0 && 8 * outdatedCount >= allCount
  }
}
