import Keys

/// A position among the versions that a link shows, within `[lower, upper)` of the keys under which it shows them.
///
/// A document that had no row at the source's time is shown as a tombstone. So no move passes many documents, and scans remember
/// runs of them as they do for any deleted rows.
final class LinkedRows {
  /// It comes first, so that it lets go of the files before `source` removes them.
  private var cursor: Cursor
  private let source: LinkedStore.Source
  private let lower: [UInt8]
  private let upper: [UInt8]?
  private(set) var key: [UInt8] = []
  private(set) var isValid = false
  /// Whether `cursor` is on the row that is shown.
  private(set) var isRow = false
  /// The source's key of the document that `key` is made of.
  private var document: [UInt8] = []

  /// It stands nowhere yet.
  init(_ cursor: consuming Cursor, of source: LinkedStore.Source, lower: [UInt8], upper: [UInt8]?) {
    self.cursor = cursor
    self.source = source
    self.lower = lower
    self.upper = upper
  }

  /// Good until the next move.
  var value: UnsafeBufferPointer<UInt8> {
    unsafe isRow ? cursor.valueBuffer : Self.tombstone.withUnsafeBufferPointer { unsafe $0 }
  }

  private static let tombstone = [VersionTag.tombstone]

  func seek(to target: [UInt8]) throws(StorageError) {
    let target = target.isBefore(lower) ? lower : target
    // The time that is shown is later than the source's. So this passes no row that is shown at or behind the target.
    try cursor.seek(to: source.link.sourceKey(for: target))
    isValid = false
    while try takeDocument() {
      if !key.isBefore(target) { return try findRow() }
      try leaveDocument()
    }
  }

  func next() throws(StorageError) {
    isValid = false
    try leaveDocument()
    if try takeDocument() { try findRow() }
  }

  /// - Parameter target: nil for the last row.
  func seek(before target: [UInt8]?) throws(StorageError) {
    let end = [target, upper].compactMap { $0 }.min { $0.isBefore($1) }
    // The versions of the end's own document may lie on both sides of it.
    var place = end.map(source.link.sourceKey) ?? source.link.range.upper
    try cursor.seek(to: place)
    if !cursor.isValid { try cursor.seek(before: place) }
    isValid = false
    while cursor.isValid {
      try noteDocument()
      if key.isBefore(lower) { return }
      place = document
      if end.map(key.isBefore) ?? true {
        try cursor.seek(to: place)
        return try findRow()
      }
      try cursor.seek(before: place)
    }
  }

  /// Notes the document under the cursor.
  /// - Returns: false behind the last one.
  private func takeDocument() throws(StorageError) -> Bool {
    guard cursor.isValid, cursor.order(to: source.link.range.upper) < 0 else { return false }
    try noteDocument()
    return upper.map(key.isBefore) ?? true
  }

  private func noteDocument() throws(StorageError) {
    guard cursor.copyDocument(to: &document) else { throw .corrupt("a version's key is too short") }
    source.link.show(document, in: &key)
  }

  private var isInDocument: Bool { cursor.isAtVersion(of: document) }

  /// Goes on to the document's version of the source's time.
  private func findRow() throws(StorageError) {
    let time = source.link.sourceTime
    if isInDocument, cursor.time > time {
      let target = VersionedKey.encode(document: document, time: time, writeID: .max)
      if try !cursor.step(to: target, stepsMax: Self.stepsMax) { try cursor.seek(to: target) }
    }
    (isValid, isRow) = (true, isInDocument && cursor.isAtRow)
  }

  private func leaveDocument() throws(StorageError) {
    for _ in 0..<Self.stepsMax {
      guard isInDocument else { return }
      try cursor.next()
    }
    // The last version that there can be: a cursor of one document must not be sent to another one.
    try cursor.seek(to: VersionedKey.encode(document: document, time: .zero, writeID: 0))
    if isInDocument { try cursor.next() }
  }

  /// A seek costs about as much as so many steps.
  private static let stepsMax = 8
}

/// A span of a cursor cannot outlive the access to a class's property, so the classes here ask these.
extension Cursor {
  /// Negative where the cursor is before the key, 0 where it is at it.
  func order(to key: [UInt8]) -> Int {
    let (own, other) = (keySpan, key.span)
    return own.isBefore(other) ? -1 : other.isBefore(own) ? 1 : 0
  }

  fileprivate var time: HybridTime {
    let key = keySpan
    return VersionedKey.time(of: key) ?? .zero
  }

  fileprivate var isAtRow: Bool {
    let value = valueSpan
    return !value.isEmpty && value[0] != VersionTag.tombstone
  }

  fileprivate func isAtVersion(of document: [UInt8]) -> Bool {
    guard isValid else { return false }
    return VersionedKey.isVersion(keySpan, of: document)
  }

  /// - Returns: false where the key is no version of a relation's document.
  fileprivate func copyDocument(to document: inout [UInt8]) -> Bool {
    let key = unsafe keyBuffer
    document.removeAll(keepingCapacity: true)
    unsafe document.append(contentsOf: UnsafeBufferPointer(rebasing: key.dropLast(VersionedKey.suffixByteCount)))
    return document.count >= KeptRelations.prefixByteCount
  }
}
