import Keys
import Schema
import Storage

/// All intents of one transaction in a range, in key order.
struct IntentWalk: ~Copyable {
  private var cursor: Cursor
  private let mark: HybridTime
  private(set) var statement: UInt32

  init(_ store: any Store, _ range: KeyRange, of mark: HybridTime) throws(StorageError) {
    var cursor = try store.cursor(.intents, lower: range.lower, upper: range.upper, pointPrefix: nil)
    statement = try Self.skipOthers(&cursor, than: mark)
    self.cursor = cursor
    self.mark = mark
  }

  var isValid: Bool { cursor.isValid }
  var byteCount: Int { cursor.keySpan.count + cursor.valueSpan.count }

  var documentKey: [UInt8] { Array(copying: cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount)) }

  /// Without an allocation, where the array has room.
  func copyDocumentKey(to key: inout [UInt8]) {
    cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount).withUnsafeBytes {
      key.replace(after: 0, with: $0)
    }
  }

  var hasSteps: Bool { IntentValue.hasSteps(cursor.valueSpan) }

  /// Puts the steps of an intent that a later one has replaced.
  func commitSteps(at time: HybridTime, in batch: inout WriteBatch) throws(StorageError) {
    let replaced = try write
    batch.put(steps: replaced.replacedSteps, of: replaced.documentKey, time: time, writeID: statement)
  }

  /// Puts what the intent writes as a version. Each document has one of this time, so its write id need not count.
  func commit(at time: HybridTime, in batch: inout WriteBatch, _ tally: inout WriteTally) throws(StorageError) {
    if hasSteps {
      let last = try write
      batch.putVersion(
        .regular, of: last.documentKey, time: time, writeID: VersionedKey.writeIDOverSteps, row: last.packedRow,
        fate: last.fate)
      batch.put(steps: last.steps ?? [], of: last.documentKey, time: time, writeID: statement)
      return tally.add(last)
    }
    let (isDeletion, fate) = try IntentValue.form(of: cursor.valueSpan)
    let document = cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount)
    let row = cursor.valueSpan.extracting(2...)
    batch.putVersion(
      .regular, of: document, time: time, writeID: 0, row: row, isDeletion: isDeletion, fate: fate)
    tally.add(byteCount: document.count + row.count, isDeletion: isDeletion)
  }

  func delete(in batch: inout WriteBatch) { batch.delete(.intents, key: cursor.keySpan) }

  func isAt(_ documentKey: [UInt8]) -> Bool { VersionedKey.isVersion(cursor.keySpan, of: documentKey) }

  var write: DocumentWrite {
    get throws(StorageError) {
      try IntentValue.write(of: cursor.valueSpan, at: documentKey)
    }
  }

  mutating func next() throws(StorageError) {
    try cursor.next()
    statement = try Self.skipOthers(&cursor, than: mark)
  }

  /// - Returns: the statement of the intent that the cursor comes to.
  private static func skipOthers(_ cursor: inout Cursor, than mark: HybridTime) throws(StorageError) -> UInt32 {
    while cursor.isValid {
      guard let time = VersionedKey.time(of: cursor.keySpan), let number = VersionedKey.writeID(of: cursor.keySpan)
      else { throw .corrupt("an intent's key is too short") }
      if time == mark { return number }
      try cursor.next()
    }
    return 0
  }
}

/// What a transaction reads of its own intents in a range: of each document the newest that counts, in key order.
struct SpilledScan: ~Copyable {
  private let writes: SpilledWrites
  private var walk: IntentWalk
  private var last: [UInt8] = []

  init(_ store: any Store, _ range: KeyRange, of writes: SpilledWrites) throws(StorageError) {
    self.writes = writes
    walk = try IntentWalk(store, range.intersection(writes.range), of: writes.mark)
  }

  mutating func next() throws(StorageError) -> DocumentWrite? {
    while walk.isValid {
      if writes.counts(walk.statement), !walk.isAt(last) {
        let write = try walk.write
        last = write.documentKey
        try walk.next()
        return write
      }
      try walk.next()
    }
    return nil
  }
}

extension SpilledWrites {
  /// The newest intent of a document that counts, by a document cursor of the intents; nil where there is none.
  func write(of documentKey: [UInt8], by cursor: inout Cursor) throws(StorageError) -> DocumentWrite? {
    try cursor.seek(toVersionOf: documentKey, notAfter: mark)
    while cursor.isValid, VersionedKey.time(of: cursor.keySpan) == mark,
      let statement = VersionedKey.writeID(of: cursor.keySpan)
    {
      if counts(statement) {
        return try IntentValue.write(of: cursor.valueSpan, at: documentKey)
      }
      guard try cursor.seek(toIntentOf: documentKey, mark: mark, before: statement) else { break }
    }
    return nil
  }
}

extension Cursor {
  /// Moves to the intent of a document that comes before a statement of the marked transaction, or belongs to one that
  /// spilled earlier. Returns whether there is one.
  mutating func seek(
    toIntentOf documentKey: [UInt8], mark: HybridTime, before statement: UInt32
  ) throws(StorageError) -> Bool {
    if statement > 0 {
      try seek(to: VersionedKey.encode(document: documentKey, time: mark, writeID: statement - 1))
    } else {
      guard mark > .zero else { return false }
      try seek(to: VersionedKey.encode(document: documentKey, time: mark.previous, writeID: .max))
    }
    return isValid && VersionedKey.isVersion(keySpan, of: documentKey)
  }
}
