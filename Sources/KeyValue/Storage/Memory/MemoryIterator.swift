/// A cursor's position in a snapshot of a `MemoryStore`, or of a cache.
final class MemoryIterator: StoreIterator {
  private let store: MemoryStore?
  private let contents: SortedMap
  private let range: CursorBounds
  private(set) var isValid = false
  private var position: SortedMap.Position
  /// Behind the range.
  private let end: SortedMap.Position
  /// The one that `position` is in, while that is valid.
  private var chunk = SortedMap.Chunk([])

  init(store: MemoryStore?, contents: SortedMap, range: CursorBounds) {
    self.store = store
    self.contents = contents
    self.range = range
    position = contents.position(atOrAfter: range.lower)
    end = contents.position(atOrAfter: range.upper)
    _ = land()
  }

  /// It stays good while `chunk` does, which changes only in a move.
  var entry: (key: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
    let slot = chunk.slots[position.offset]
    return unsafe chunk.bytes.withUnsafeBufferPointer {
      unsafe (UnsafeBufferPointer(rebasing: $0[slot.key.dropFirst()]), UnsafeBufferPointer(rebasing: $0[slot.value]))
    }
  }

  func seek(to key: [UInt8]) throws(StorageError) -> Bool {
    try requireOpen()
    position = contents.position(atOrAfter: range.target(for: key))
    return land()
  }

  func seek(before key: [UInt8]) throws(StorageError) -> Bool {
    try requireOpen()
    let target = range.family.stored(key)
    return stepBack(from: contents.position(atOrAfter: target.isBefore(range.upper) ? target : range.upper))
  }

  func seekToLast() throws(StorageError) -> Bool {
    try requireOpen()
    return stepBack(from: end)
  }

  func next() throws(StorageError) -> Bool {
    try requireOpen()
    position = contents.position(after: position)
    isValid = position != end
    if isValid, position.offset == 0 { chunk = contents.chunks[position.chunk] }
    return isValid
  }

  func previous() throws(StorageError) -> Bool {
    try requireOpen()
    return stepBack(from: position)
  }

  private func stepBack(from place: SortedMap.Position) -> Bool {
    position = contents.position(before: place) ?? contents.end
    return land()
  }

  /// Takes the entry at `position`, if there is one within the range.
  private func land() -> Bool {
    isValid = false
    guard position != contents.end else { return false }
    chunk = contents.chunks[position.chunk]
    let slot = chunk.slots[position.offset]
    isValid = !chunk.isKey(of: slot, before: range.lower) && chunk.isKey(of: slot, before: range.upper)
    return isValid
  }

  private func requireOpen() throws(StorageError) {
    if store?.isClosed == true { throw .closed }
  }
}
