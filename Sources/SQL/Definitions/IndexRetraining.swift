import Executor
import Expressions
import KeyValueLayer
import Keys
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Builds the indexes of a table again that have outgrown their models, while others read and write (`IndexReplacement`).
/// It belongs to no statement, as no answer depends on it.
package struct IndexRetraining: Sendable {
  private let changes: SchemaChanges

  /// Writers wait behind a change that waits for a long transaction, so it soon gives up.
  private static let lockTimeoutMilliseconds: UInt64 = 1_000

  package init(
    dataPlane: any DataPlane, loop: any Loop, queryLoop: any Loop, limits: ExecutionLimits, deadline: Deadline?,
    activity: SessionActivity
  ) {
    changes = SchemaChanges(
      dataPlane: dataPlane, loop: loop, queryLoop: queryLoop, transaction: nil, isFinal: true,
      options: TransactionOptions(lockTimeoutMilliseconds: Self.lockTimeoutMilliseconds), limits: limits,
      deadline: deadline, activity: activity, basis: CatalogBasis(),
      creator: Rights(.superuser, in: dataPlane.catalog, database: activity.database))
  }

  package func run(_ id: TableID) async throws(SQLError) {
    for index in changes.catalog.tables[id]?.indexes ?? [] {
      guard let method = index.nearest, let table = changes.catalog.tables[id], isIdle(table),
        try await isOutgrown(index, method, of: table), isIdle(try changes.table(id))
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

  /// A build takes all partitions, so those that have outgrown their models must be an eighth of the table.
  private func isOutgrown(_ index: IndexDescriptor, _ method: any NearestMethod, of table: TableDescriptor)
    async throws(SQLError) -> Bool
  {
    let catalog = changes.catalog
    guard let relation = catalog.tables[index.relation], let rowCount = catalog.statistics(of: table)?.rowCount else {
      return false
    }
    let partitions = table.partitions(in: index)
    let models = try await IndexModels(of: index, in: relation, partitions: partitions, keptBy: catalog, seesAll: true)
    {
      read throws(SQLError) in try await changes.read(read).all()
    }
    var (outgrown, all) = (0, 0)
    let bounds = try partitions.map { number throws(SQLError) in
      method.entriesOutgrowing(try models.model(ofPartition: number))
    }
    guard bounds.contains(where: { Double($0) <= rowCount }) else { return false }
    for (number, bound) in zip(partitions, bounds) {
      guard
        let entries = try relation.entries(
          withTermsIn: [IndexModels.termsOfRows], behind: [index.prefix(ofPartition: number)])
      else { continue }
      let batches = try await changes.read(TableRead(counting: entries, of: relation.id, version: relation.version))
      var count = 0
      while let block = try await batches.nextBlock() { count += block.count }
      all += count
      if count >= bound { outgrown += count }
    }
    return outgrown > 0 && 8 * outgrown >= all
  }
}
