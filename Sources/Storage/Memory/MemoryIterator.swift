/// A cursor's position in a snapshot of a `MemoryStore`, or of the `RangeCache`.
final class MemoryIterator {
  private let store: MemoryStore?
  private let contents: SortedMap
  private let range: KeyRange
  private(set) var isValid = false
  private var position: SortedMap.Position
  /// Behind the range.
  private let end: SortedMap.Position
  /// The one that `position` is in, while that is valid.
  private var chunk = SortedMap.Chunk([])

  init(store: MemoryStore?, contents: SortedMap, range: KeyRange) {
    self.store = store
    self.contents = contents
    self.range = range
    position = contents.position(atOrAfter: range.lower)
    end = contents.position(atOrAfter: range.upper)
    _ = land()
  }

  // The spans below stay good while `chunk` does. It changes only in a move, and `Cursor` hands its spans out as
  // borrowed from itself, so none of them lives across a move.

  var key: Span<UInt8> {
    @_lifetime(borrow self)
    get {
      unsafe _overrideLifetime(
        chunk.bytes.span.extracting(chunk.slots[position.offset].key).extracting(1...), borrowing: self)
    }
  }
  var value: Span<UInt8> {
    @_lifetime(borrow self)
    get { unsafe _overrideLifetime(chunk.bytes.span.extracting(chunk.slots[position.offset].value), borrowing: self) }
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
