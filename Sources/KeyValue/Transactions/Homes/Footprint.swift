import Keys
import Operations
import Schema
import Tablet
import Values

/// What a statement has added to a borrowed transaction. The gateway needs it to commit or to roll back.
struct Footprint: Sendable {
  struct Part {
    var lentParticipant: Loan.LentParticipant
    /// With those that the home has learned of.
    var splits: [TabletID]
    var pendingBytes: Int
    var locksRows: Bool
    var contenderCount: Int
    var relations: [TableID: Bool]
  }

  /// A read of a serializable transaction.
  struct Read {
    var tablet: TabletID
    var whole: KeyRange
    var selection: KeySelection
  }

  /// The last one that the home has begun.
  let statement: UInt32
  let parts: [Part]
  let written: [TableID: UInt32]
  let storages: [TableID: StorageID]
  let reads: [Read]
  let readPartitions: [TableID: Set<StorageID>]

  init(of state: borrowing GatewayTransaction.State) {
    statement = state.statements.last
    parts = state.participants.all.map {
      Part(
        lentParticipant: Loan.LentParticipant($0), splits: $0.splits, pendingBytes: $0.pendingBytes,
        locksRows: $0.locksRows,
        contenderCount: $0.contenderCount,
        relations: Dictionary(uniqueKeysWithValues: $0.relations.map { ($0, $1) }))
    }
    written = Dictionary(uniqueKeysWithValues: state.relations.writtenVersions.map { ($0.relation, $0.version) })
    storages = state.relations.storages
    reads = state.reads.byTablet.sorted { $0.key < $1.key }.flatMap { tablet, reads in
      reads.entries.map { Read(tablet: tablet, whole: $0.whole, selection: $0.selection) }
    }
    readPartitions = state.reads.partitions
  }

  /// Adds it to the lender's state.
  /// - Parameter descriptor: a tablet as it was before the splits that the home has not learned of.
  /// - Returns: false where a tablet is unknown here, or a table was emptied meanwhile. No statement of the loan counts then.
  func add(to state: inout GatewayTransaction.State, after loan: Loan, descriptor: (TabletID) -> TabletDescriptor?)
    -> Bool
  {
    // A new tablet comes behind the one that it was split from, and inherits what the earlier statements have there.
    for part in parts {
      let id = part.lentParticipant.tablet
      let isNew = !state.participants.contains(id)
      let tablet = isNew ? descriptor(id) : nil
      guard !isNew || tablet != nil, state.participants.divide(id, as: tablet, among: part.splits) else { return false }
    }
    guard (loan.statement...loan.statements.upperBound).contains(statement),
      storages.allSatisfy({ state.relations.storage(of: $0.key) ?? $0.value == $0.value })
    else { return false }
    let first = loan.statements.lowerBound
    state.statements.reclaim(after: max(statement, first))
    for part in parts {
      state.participants.add(part)
      for (relation, writes) in part.relations { state.relations.note(using: relation, writes: writes, by: first) }
    }
    for (table, version) in written {
      state.relations.note(writing: table, version: version, in: nil, by: first...state.statements.last)
    }
    for (table, storage) in storages { state.relations.note(storage, of: table) }
    for read in reads { state.reads.add(read.selection, within: read.whole, in: read.tablet) }
    state.reads.add(partitions: readPartitions)
    return true
  }
}
