import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// Mutations that run in order as one statement, as a row and its index entries do. Neighbours in one tablet are one request.
struct BatchWrite {
  private struct Placed {
    var mutation: TableMutation
    var relation: TableDescriptor
    var tablet: TabletDescriptor
  }

  private let transaction: GatewayTransaction
  private var placed: [Placed] = []

  var count: Int { placed.count }

  private var gateway: Gateway { transaction.gateway }

  /// Takes the first mutations, as far as each lies in one tablet and all are small enough for a message.
  init(startOf mutations: ArraySlice<TableMutation>, in transaction: GatewayTransaction) throws(SQLError) {
    self.transaction = transaction
    let catalog = transaction.catalog
    var rowCount = 0
    for mutation in mutations {
      let relation = try transaction.table(of: mutation)
      // A statement has one intent for each key, so a second step at the same key needs another statement.
      if placed.contains(where: { $0.mutation.table == mutation.table }), gateway.catalog.recordsSteps(of: relation) {
        break
      }
      guard let count = mutation.mutation.namedRowCount, rowCount + count <= GatewayTransaction.insertedRowsMax,
        let tablet = try TabletShares(of: relation, in: catalog).soleTablet(of: mutation.mutation)
      else { break }
      rowCount += count
      placed.append(Placed(mutation: mutation, relation: relation, tablet: tablet))
    }
  }

  func run(deadline: Deadline?) async throws(SQLError) {
    precondition(count > 1, "a batch of \(count) mutations")
    if try await !writeTogether(deadline: deadline) { try await write(placed, deadline: deadline) }
  }

  /// A partition and each of its indexes have their own tablets. In another region these get their writes at the same time. None of them
  /// waits for a lock, as locks that are taken in no order could deadlock.
  /// - Returns: false, with nothing written, where the order matters or costs little.
  private func writeTogether(deadline: Deadline?) async throws(SQLError) -> Bool {
    guard placed[0].relation.hasPartitionStorages, transaction.state.withLock({ $0.statements.isIdle }) else {
      return false
    }
    let catalog = gateway.catalog
    let distant = placed.map(\.tablet).filter { tablet in
      gateway.likelyLeader(of: tablet).map { !catalog.isInRegion(of: gateway.router.node, $0) } ?? false
    }
    guard Set(distant.map(\.id)).count > 1 else { return false }
    for one in placed { try await gateway.awaitWritable(one.relation.id, for: transaction, deadline: deadline) }
    let start = transaction.mark()
    let timeout = transaction.state.withLock { exchange(&$0.lockTimeoutMilliseconds, with: 1) }
    defer { transaction.setLockTimeout(milliseconds: timeout) }
    let byTablet = Dictionary(grouping: placed, by: \.tablet.id).sorted { $0.key < $1.key }
    do throws(SQLError) {
      try await write(byTablet.flatMap(\.value), deadline: deadline)
      return true
    } catch {
      // The first mutation that fails decides the error.
      guard error.state == .lockNotAvailable || error.state == .uniqueViolation else { throw error }
    }
    try await transaction.rollback(to: start)
    return false
  }

  private func write(_ placed: [Placed], deadline: Deadline?) async throws(SQLError) {
    try transaction.requireActive()
    for one in placed {
      try transaction.requireAtHome([one.tablet], of: one.relation)
      try await gateway.awaitWritable(one.relation.id, for: transaction, deadline: deadline)
    }
    transaction.state.withLock { state in
      let statement = state.statements.last + 1
      for one in placed {
        state.relations.note(writing: one.relation, by: statement)
        state.note(using: one.relation.id, writes: true, in: one.tablet, by: statement)
      }
    }
    let ids = placed.map { _ in transaction.ids.next(in: transaction.id).id }
    defer { for id in ids { transaction.ids.finished(id) } }
    var parts: [(tablet: TabletDescriptor, changes: [MutateRequest.EntryChange])] = []
    for (one, id) in zip(placed, ids) {
      if parts.last?.tablet.id != one.tablet.id { parts.append((one.tablet, [])) }
      parts[parts.count - 1].changes.append(.init(id: id, mutation: gateway.sendable(one.mutation, of: one.relation)))
    }
    _ = try await TabletStatement.run(
      parts.map { ($0.tablet, .entries($0.changes)) }, of: placed[0].relation, in: transaction, searches: false,
      deadline: deadline)
  }
}

extension Mutation {
  /// Nil where the tablets have to look for its rows, or to change what they find.
  fileprivate var namedRowCount: Int? {
    switch self {
    case .insert(let rows, _): rows.count
    case .delete(.points(let keys), _): keys.count
    case .delete, .update: nil
    }
  }
}
