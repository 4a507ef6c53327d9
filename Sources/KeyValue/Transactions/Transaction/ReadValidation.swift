import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// Checks that no other transaction has written to some keys since a transaction's snapshot. It follows the keys through splits and merges.
struct ReadValidation {
  private let transaction: GatewayTransaction
  private(set) var reads: ReadSet

  private var gateway: Gateway { transaction.gateway }

  init(_ reads: ReadSet, of transaction: GatewayTransaction) {
    self.reads = reads
    self.transaction = transaction
  }

  /// Validates up to the present.
  /// - Throws: 40001 where a key has changed.
  consuming func run(deadline: Deadline?) async throws(SQLError) {
    let keys = reads.selections.values.joined().flatMap(\.asRanges).merged
    let now = max(try await gateway.snapshotTime(of: keys), gateway.clock.now())
    try await run(through: now, deadline: deadline)
  }

  /// Afterwards nobody can write to these keys at or before the time.
  mutating func run(through time: HybridTime, deadline: Deadline?) async throws(SQLError) {
    while try await !ask(through: time, deadline: deadline) { try await followMove() }
  }

  /// - Returns: false where a split or a merge has moved some of the keys.
  private func ask(through time: HybridTime, deadline: Deadline?) async throws(SQLError) -> Bool {
    guard let snapshot = transaction.state.withLock({ $0.snapshot.time }) else { return true }
    let catalog = gateway.catalog
    var requests: [AddressedStep] = []
    for (id, read) in reads.selections.sorted(by: { $0.key < $1.key }) {
      guard let tablet = catalog.tablets[id] else { throw .transactionLost }
      if catalog.isGlobal(id),
        await gateway.router.tablets.host(of: id).isUnchanged(read, in: id, after: snapshot, through: time)
      {
        continue
      }
      let step = TransactionStep.validate(read, after: snapshot, through: time)
      requests.append(Participant(tablet: tablet).addressed(step, of: transaction.id))
    }
    for answer in await gateway.router.steps(requests, deadline: deadline) {
      if case .success(.moved) = answer { return false }
      _ = try answer.get().stepValue()
    }
    return true
  }

  /// A leader has said that some keys have moved. Waits until this node's catalog knows where.
  mutating func followMove() async throws(SQLError) {
    let giveUp = transaction.soon.nanoseconds
    while !reads.follow(gateway.catalog) {
      guard gateway.router.now < giveUp, await gateway.router.loop.sleep(nanoseconds: 2_000_000) else {
        throw .transactionLost
      }
    }
  }

  /// The error of a write to a table or an index as the client gets it. A serializable transaction may have chosen a duplicate key by
  /// what it has read. So it gets 40001, which clients retry, and not 23505, where its reads are out of date, or the inserted keys
  /// of a table that it has read.
  static func reported(
    _ error: SQLError, of relation: TableDescriptor, by part: TabletStatement.Part, in transaction: GatewayTransaction,
    deadline: Deadline?
  ) async -> SQLError {
    guard error.state == .uniqueViolation, transaction.options.isolation == .serializable else { return error }
    // Only its gateway knows what the earlier statements have read.
    if let borrowing = transaction.borrowing { return borrowing.decline() }
    let catalog = transaction.catalog
    let table = relation.indexedTable.flatMap { catalog.tables[$0] } ?? relation
    let relations = [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
    var reads = ReadSet(transaction.state.withLock { $0.reads.byTablet })
    if reads.selections.isEmpty { return error }
    var ofTable = reads
    ofTable.keep(within: relations.flatMap { catalog.parts(of: $0).map(\.range) })
    var mutations: [TableMutation] = []
    if case .rows(let mutation) = part.payload { mutations = [mutation] }
    if case .entries(let changes) = part.payload { mutations = changes.map(\.mutation) }
    for mutation in mutations where !mutation.isBlind && !ofTable.selections.isEmpty {
      guard case .insert = mutation.mutation, case .points(let keys) = mutation.keys(in: catalog) else { continue }
      reads.add(.points(Set(keys).sorted(by: KeyRange.isLess)), in: part.tablet.id)
    }
    do throws(SQLError) {
      try await ReadValidation(reads, of: transaction).run(deadline: deadline)
      return error
    } catch let conflict {
      return conflict
    }
  }
}
