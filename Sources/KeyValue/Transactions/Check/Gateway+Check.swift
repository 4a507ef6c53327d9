import Keys
import Operations
import Schema
import Tablet
import Values

extension Gateway {
  package func inconsistencies(of id: TableID, deadline: Deadline?) async throws(SQLError) -> [String] {
    let transaction = beginTransaction(TransactionOptions(isolation: .repeatableRead, isReadOnly: true))
    do throws(SQLError) {
      guard let time = try await transaction.readTime(of: []) else { throw SQLError(.internalError, "no snapshot") }
      let found = try await TableCheck(gateway: self, transaction: transaction, time: time, deadline: deadline).run(id)
      await transaction.rollback()
      return found
    } catch {
      await transaction.rollback()
      throw error
    }
  }
}

/// Compares a table with its indexes, and the replicas of both with their leaders, all as of one snapshot. It takes no locks, and
/// holds one batch of rows at a time.
private struct TableCheck {
  let gateway: Gateway
  let transaction: GatewayTransaction
  let time: HybridTime
  let deadline: Deadline?

  func run(_ id: TableID) async throws(SQLError) -> [String] {
    let catalog = gateway.catalog
    guard let table = catalog.tables[id] else { throw Gateway.dropped }
    var indexes: [IndexComparison] = []
    for index in table.indexes where index.state.isReadable && index.readableFrom <= time {
      guard let relation = catalog.tables[index.relation] else { continue }
      let models = try await IndexModels(
        of: index, in: relation, partitions: table.partitions(in: index), keptBy: nil, seesAll: false
      ) { read throws(SQLError) in
        let batches = try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline)
        var entries: [Row] = []
        while let more = try await batches.next() { entries += more }
        return entries
      }
      indexes.append(
        IndexComparison(of: index, relation: relation, on: table, models: models, by: gateway.router.tablets.evaluator))
    }
    var found = try await compareReplicas(of: table) { rows throws(SQLError) in
      for place in indexes.indices { try indexes[place].expect(entriesOf: rows) }
    }
    for var index in indexes {
      found += try await compareReplicas(of: index.relation) { entries throws(SQLError) in try index.find(entries) }
      guard index.focusOnDifference() else { continue }
      try await read(table) { rows throws(SQLError) in try index.expect(entriesOf: rows) }
      try await read(index.relation) { entries throws(SQLError) in try index.find(entries) }
      found.append(index.finding(in: catalog))
    }
    return found
  }

  /// - Parameter use: gets the rows that the leaders have.
  private func compareReplicas(
    of relation: TableDescriptor, _ use: ([Row]) throws(SQLError) -> Void
  ) async throws(SQLError) -> [String] {
    var replicas = ReplicaComparison(of: relation, at: time, by: gateway.router, deadline: deadline)
    try await read(relation) { rows throws(SQLError) in
      try use(rows)
      try await replicas.compare(next: rows)
    }
    try await replicas.compareRest()
    return replicas.findings
  }

  private func read(
    _ relation: TableDescriptor, _ use: ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let read = relation.read(Array(relation.columns.indices), of: .ranges([relation.wholeRange]), where: nil)
    let batches = try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline)
    while let rows = try await batches.next() {
      for start in stride(from: 0, to: rows.count, by: Self.rowsPerTurn) {
        try await use(Array(rows[start..<min(start + Self.rowsPerTurn, rows.count)]))
        // Other sessions share the event loop.
        await Task.yield()
      }
    }
  }

  private static let rowsPerTurn = 1_024
}
