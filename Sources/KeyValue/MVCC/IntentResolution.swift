import Keys
import Schema
import Storage

extension WriteBatch {
  /// Takes a transaction's intents in a range out of the store; with a commit time, the newest one of each document that
  /// counts becomes a version of that time. All in this batch, so that no crash can come between. Where an entry of the
  /// log is applied a second time, what it has moved is not there any more, and it moves nothing.
  /// - Returns: how much is committed.
  package mutating func resolve(
    _ writes: SpilledWrites, in range: KeyRange, at commitTime: HybridTime?, reading store: any Store
  ) throws(StorageError) -> WriteTally {
    var committed = WriteTally()
    var last: [UInt8] = []
    var keepsSteps = false
    var walk = try IntentWalk(store, range, of: writes.mark)
    while walk.isValid {
      if let commitTime, writes.counts(walk.statement), !walk.isAt(last) {
        walk.copyDocumentKey(to: &last)
        let isOwn = writes.side?.contains(last) ?? true
        if isOwn { try walk.commit(at: commitTime, in: &self, &committed) }
        keepsSteps = isOwn && walk.hasSteps
      } else if let commitTime, keepsSteps, writes.counts(walk.statement), walk.hasSteps {
        try walk.commitSteps(at: commitTime, in: &self)
      }
      walk.delete(in: &self)
      try walk.next()
    }
    return committed
  }
}

/// A part of a transaction's intents that one entry of the log is to resolve.
package struct SpilledPart: Hashable, Sendable {
  package var range: KeyRange
  /// Whether nothing is left behind it.
  package var isLast: Bool

  package init(range: KeyRange, isLast: Bool) {
    self.range = range
    self.isLast = isLast
  }

  /// The first part of what is not resolved: up to about so many documents and bytes.
  package init(
    of writes: SpilledWrites, documentsMax: Int, bytesMax: Int, reading store: any Store
  ) throws(StorageError) {
    range = writes.range
    isLast = true
    var count = 0
    var bytes = 0
    var last: [UInt8] = []
    var walk = try IntentWalk(store, writes.range, of: writes.mark)
    while walk.isValid {
      if !walk.isAt(last) {
        if count >= documentsMax || bytes >= bytesMax, let end = KeyRange.successor(ofPrefix: last) {
          self.range.upper = end
          isLast = false
          return
        }
        count += 1
        walk.copyDocumentKey(to: &last)
      }
      bytes += walk.byteCount
      try walk.next()
    }
  }
}

/// The parts of a transaction's intents that were resolved out of turn. A walk steps over each deleted intent, and does not count
/// these. So a later part ends where one of them begins or ends.
package struct EarlyParts: Sendable {
  /// In key order.
  private var ranges: [KeyRange] = []

  package init() {}

  /// The beginning of a range, as far as one part may reach.
  package func limited(_ range: KeyRange) -> KeyRange {
    guard let next = ranges.dropFirst(ranges.count(endingBy: range.lower)).first else { return range }
    return range.intersection(KeyRange(lower: range.lower, upper: next.contains(range.lower) ? next.upper : next.lower))
  }

  /// - Parameter part: within what `limited` has returned.
  package mutating func add(_ part: KeyRange) {
    if !ranges.contains(part.lower) { ranges.insert(part, at: ranges.count(endingBy: part.lower)) }
  }
}

extension SpilledWrites {
  /// Has new writes of the transaction take the place of its intents.
  package func beReplaced(by writes: inout [DocumentWrite], tellsDeletes: Bool, reading store: any Store)
    throws(StorageError)
  {
    var cursor = try store.documentCursor(.intents)
    for place in writes.indices where range.contains(writes[place].documentKey) {
      guard let earlier = try write(of: writes[place].documentKey, by: &cursor) else { continue }
      writes[place].replace(earlier, tellsDeletes: tellsDeletes)
    }
  }
}

/// Who has intents of a document, and how strongly it is locked by each.
package struct IntentHolders: ~Copyable {
  private var cursor: Cursor

  package init(_ store: any Store) throws(StorageError) { cursor = try store.documentCursor(.intents) }

  /// The marks of the transactions that have intents of the document, with the strongest lock of each.
  package mutating func holders(
    of documentKey: [UInt8]
  ) throws(StorageError) -> [(mark: HybridTime, strength: RowLockStrength)] {
    var found: [(mark: HybridTime, strength: RowLockStrength)] = []
    try cursor.seek(toVersionOf: documentKey, notAfter: .max)
    while cursor.isValid, let mark = VersionedKey.time(of: cursor.keySpan),
      let statement = VersionedKey.writeID(of: cursor.keySpan)
    {
      let strength = try IntentValue.strength(of: cursor.valueSpan)
      if let last = found.last, last.mark == mark {
        found[found.count - 1].strength = max(last.strength, strength)
      } else {
        found.append((mark, strength))
      }
      guard try cursor.seek(toIntentOf: documentKey, mark: mark, before: statement) else { break }
    }
    return found
  }
}
