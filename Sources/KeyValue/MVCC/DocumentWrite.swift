import Keys
import Storage

/// A new version of one document, without its time: what a Raft entry carries of a mutation.
package struct DocumentWrite: Hashable, Sendable {
  package var documentKey: [UInt8]
  /// The packed row, or nil where the document is deleted.
  package var packedRow: [UInt8]?
  /// That of the row which other transactions have at this key.
  package private(set) var fate: RowFate
  /// A record of `RowStep`s, while a replication slot wants them.
  package var steps: [UInt8]?

  package init(documentKey: [UInt8], packedRow: [UInt8]?, fate: RowFate = .kept) {
    self.documentKey = documentKey
    self.packedRow = packedRow
    self.fate = packedRow == nil && fate == .kept ? .deleted : fate
  }

  /// Takes the place of an earlier write of its transaction. The first write that ends a row decides its fate.
  /// - Parameter tellsDeletes: whether the row may say that it follows a deleted one.
  package mutating func replace(_ earlier: DocumentWrite, tellsDeletes: Bool) {
    if earlier.fate == .moved || earlier.fate == .deleted && tellsDeletes { fate = earlier.fate }
  }

  /// What is stored: a tag, then the row.
  package var storedValue: [UInt8] {
    guard let packedRow else { return [VersionTag.tombstone] + (fate == .moved ? [VersionTag.moved] : []) }
    return [VersionTag.row(after: fate)] + packedRow
  }

  package var byteCount: Int { documentKey.count + (packedRow?.count ?? 0) + (steps?.count ?? 0) }
}

extension WriteBatch {
  /// Puts committed versions at one time. Their write ids count up from `firstWriteID`; the next free one comes back.
  ///
  /// The same entry gives the same keys on every replica and at every replay.
  @discardableResult
  package mutating func put(
    _ writes: [DocumentWrite], at time: HybridTime, firstWriteID: UInt32 = 0
  ) -> UInt32 {
    var writeID = firstWriteID
    reserve(
      count: writes.count, byteCount: writes.reduce(0) { $0 + $1.byteCount + VersionedKey.suffixByteCount + 2 })
    for write in writes {
      putVersion(
        .regular, of: write.documentKey, time: time,
        writeID: write.steps == nil ? writeID : VersionedKey.writeIDOverSteps, row: write.packedRow, fate: write.fate)
      if let steps = write.steps { put(steps: steps, of: write.documentKey, time: time, writeID: 0) }
      writeID += 1
    }
    return writeID
  }
}
