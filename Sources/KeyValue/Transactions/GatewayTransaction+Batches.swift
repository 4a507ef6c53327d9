import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A batch of mutations that run in order, as a row and its index entries do. Neighbours in one tablet are one request.
extension GatewayTransaction {
  private struct Placed {
    var mutation: TableMutation
    var relation: TableDescriptor
    var tablet: TabletDescriptor
  }

  package func mutateAlone(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError) {
    var left = mutations[...]
    while let next = left.first {
      if LeaderCall.write(next, in: self) != nil {
        left.removeFirst()
        continue
      }
      let placed = left.count > 1 ? try placedPrefix(of: left) : []
      if placed.count > 1 {
        if try await !writeTogether(placed, deadline: deadline) { try await write(placed, deadline: deadline) }
        left.removeFirst(placed.count)
      } else {
        _ = try await request(left.removeFirst(), early: nil, deadline: deadline)
      }
    }
  }

  /// The first mutations, as far as each lies in one tablet and all are small enough for a message.
  private func placedPrefix(of mutations: ArraySlice<TableMutation>) throws(SQLError) -> [Placed] {
    let catalog = catalog
    var (placed, rowCount): ([Placed], Int) = ([], 0)
    for mutation in mutations {
      let relation = try table(of: mutation)
      // A statement has one intent for each key, so a second step at the same key needs another statement.
      if placed.contains(where: { $0.mutation.table == mutation.table }), gateway.catalog.recordsSteps(of: relation) {
        break
      }
      guard let count = mutation.mutation.namedRowCount, rowCount + count <= Self.insertedRowsMax,
        let tablet = try TabletShares(of: relation, in: catalog).soleTablet(of: mutation.mutation)
      else { break }
      rowCount += count
      placed.append(Placed(mutation: mutation, relation: relation, tablet: tablet))
    }
    return placed
  }

  /// A partition and each of its indexes have their own tablets. In another region these get their writes at the same time. None of them
  /// waits for a lock, as locks that are taken in no order could deadlock.
  /// - Returns: false, with nothing written, where the order matters or costs little.
  private func writeTogether(_ placed: [Placed], deadline: Deadline?) async throws(SQLError) -> Bool {
    guard placed[0].relation.hasPartitionStorages, state.withLock({ $0.running.isEmpty }) else { return false }
    let catalog = gateway.catalog
    let distant = placed.map(\.tablet).filter { tablet in
      gateway.likelyLeader(of: tablet).map { !catalog.isInRegion(of: router.node, $0) } ?? false
    }
    guard Set(distant.map(\.id)).count > 1 else { return false }
    for one in placed { try await gateway.awaitWritable(one.relation.id, for: self, deadline: deadline) }
    let start = mark()
    let timeout = state.withLock { exchange(&$0.lockTimeoutMilliseconds, with: 1) }
    defer { setLockTimeout(milliseconds: timeout) }
    let byTablet = Dictionary(grouping: placed, by: \.tablet.id).sorted { $0.key < $1.key }
    do throws(SQLError) {
      try await write(byTablet.flatMap(\.value), deadline: deadline)
      return true
    } catch {
      // The first mutation that fails decides the error.
      guard error.state == .lockNotAvailable || error.state == .uniqueViolation else { throw error }
    }
    try await rollback(to: start)
    return false
  }

  private func write(_ placed: [Placed], deadline: Deadline?) async throws(SQLError) {
    try requireActive()
    for one in placed {
      try requireAtHome([one.tablet], of: one.relation)
      try await gateway.awaitWritable(one.relation.id, for: self, deadline: deadline)
    }
    state.withLock { state in
      for one in placed {
        state.relations.note(writing: one.relation, by: state.statement + 1)
        state.relations.note(using: one.relation.id, writes: true, by: state.statement + 1)
        state.participants[one.tablet.id, default: Participant(tablet: one.tablet)].touch(one.relation.id, writes: true)
      }
    }
    let ids = placed.map { _ in self.ids.next(in: id).id }
    defer { for id in ids { self.ids.finished(id) } }
    var parts: [(tablet: TabletDescriptor, changes: [MutateRequest.EntryChange])] = []
    for (one, id) in zip(placed, ids) {
      if parts.last?.tablet.id != one.tablet.id { parts.append((one.tablet, [])) }
      parts[parts.count - 1].changes.append(.init(id: id, mutation: gateway.sendable(one.mutation, of: one.relation)))
    }
    _ = try await statement(
      on: parts.map { ($0.tablet, .entries($0.changes)) }, searches: false, table: placed[0].relation,
      deadline: deadline)
  }

  /// The answers to the parts of a batch, up to the first that is not done.
  func answers(
    inOrder parts: [Part], statement: UInt32, readTime: HybridTime?, deadline: Deadline?
  ) async -> [Result<TabletAnswer<MutateAnswer>, SQLError>] {
    var results: [Result<TabletAnswer<MutateAnswer>, SQLError>] = []
    for part in parts {
      if let interruption = state.withLock({ $0.interruption }) { return results + [.failure(interruption)] }
      results.append(
        await answer(
          of: part, isWhole: true, statement: statement, readTime: readTime, isolation: options.isolation,
          deadline: deadline))
      guard case .success(.done)? = results.last else { break }
    }
    return results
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
