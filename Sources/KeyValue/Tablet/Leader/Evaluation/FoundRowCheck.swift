import Keys
import MVCC
import Mutants
import Operations
import Schema
import Storage
import Values

/// Tells whether the rows that an operation has locked are still those that it has found. Other transactions may have deleted them or
/// given them other keys in between, and put other rows in their place.
struct FoundRowCheck {
  private let operation: WriteOperation
  private let table: TableDescriptor
  private let reader: RowReader
  private let leader: TabletLeader

  init(_ operation: WriteOperation, of table: TableDescriptor, reading reader: RowReader, at leader: TabletLeader) {
    (self.operation, self.table, self.reader, self.leader) = (operation, table, reader, leader)
  }

  /// The keys to evaluate. A request that follows its rows skips the deleted ones, and those that have come since.
  /// - Throws: as `requireUnmoved`.
  func remaining(of keys: [[UInt8]]) throws(MVCCError) -> [[UInt8]] {
    // Above READ COMMITTED, the comparison with the snapshot has dealt with newer rows.
    guard operation.followsRows, operation.request.transaction?.isolation ?? .readCommitted == .readCommitted,
      let time = operation.foundAt ?? operation.waitsSince
    else { return keys }
    let fates = try fates(of: keys, after: time)
    // A row that has left the only key of its statement is not meant under another one.
    if fates.values.contains(.moved), !operation.namesOneRow { try refuse() }
    let newcomers = operation.namesRows && !operation.namesOneRow ? try self.keys(keys, filledAfter: time) : []
    return fates.isEmpty && newcomers.isEmpty ? keys : keys.filter { fates[$0] != .deleted && !newcomers.contains($0) }
  }

  /// The keys that had no row at a time, and that another transaction has written since.
  private func keys(_ keys: [[UInt8]], filledAfter time: HybridTime) throws(MVCCError) -> Set<[UInt8]> {
    guard time >= leader.tablet.historyCutoff else { return [] }
    let stored = RowReader(store: reader.store, codec: reader.codec, historyCutoff: .zero)
    var filled: Set<[UInt8]> = []
    for key in keys {
      let newest =
        if let known = leader.unapplied.time(of: key) { known } else { try stored.newestTime(of: key) ?? .zero }
      guard newest > time, try !isOwn(key) else { continue }
      if try stored.get(key, at: time) == nil { filled.insert(key) }
    }
    return filled
  }

  /// - Throws: 40001 where a row has another key by now. Its statement has shown nothing yet, and looks again.
  func requireUnmoved(_ keys: [[UInt8]]) throws(MVCCError) {
    if let time = operation.foundAt {
      if try fates(of: keys, after: time).values.contains(.moved) { try refuse() }
    } else {
      for key in keys where try !isOwn(key) {
        if try reader.isVacated(key) { try refuse() }
      }
    }
  }

  /// For keys at which a request has found no row.
  /// - Throws: 55P03 where it is a brief `KeyProbe`, and one of them has had a row since the probe's time.
  func requireUnchangedDuringProbe(_ keys: [[UInt8]], _ target: WriteTarget, _ evaluation: Evaluation) throws(MVCCError)
  {
    guard operation.probeMilliseconds != nil, Rule.probesNoticeMoves.holds,
      try !evaluation.newer(among: keys, target).isEmpty
    else { return }
    leader.probe("a key loses its row during a probe")
    throw .statement(SQLError(.lockNotAvailable, "a key of relation \"\(table.name)\" has just changed"))
  }

  private func fates(of keys: [[UInt8]], after time: HybridTime) throws(MVCCError) -> [[UInt8]: RowFate] {
    var fates = leader.tablet.appliedTime > time ? try reader.fates(of: keys, after: time) : [:]
    if !leader.unapplied.isEmpty {
      for key in keys where fates[key] == nil {
        if case let fate = leader.unapplied.fate(of: key, after: time), fate != .kept { fates[key] = fate }
      }
    }
    for key in fates.keys where try isOwn(key) { fates[key] = nil }
    return fates
  }

  private func isOwn(_ key: [UInt8]) throws(MVCCError) -> Bool { try reader.hasOwnWrite(of: key, after: 0) }

  private func refuse() throws(MVCCError) {
    guard Rule.followsMovedRows.holds else { return }
    leader.probe("a row that a statement found has moved")
    // A row without a primary key gets another key only in another partition.
    throw .statement(table.isDivided && !table.hasUserKey ? .movedToOtherPartition : .rowMoved(table.name))
  }
}
