/// A cursor's position in a store's own versions and its linked rows together. A key that both have counts once.
final class LinkedIterator {
  private var own: Cursor
  private let rows: LinkedRows
  /// Whether the position is that of `own`. The other one stands at or beyond it, in the direction of the last move.
  private var isOwn = true
  private var isForward = true

  init(_ own: consuming Cursor, _ rows: LinkedRows) {
    self.own = own
    self.rows = rows
    _ = choose()
  }

  var isValid: Bool { own.isValid || rows.isValid }

  // As in `MemoryIterator`, the spans stay good until the next move.

  var key: Span<UInt8> {
    @_lifetime(borrow self)
    get {
      let bytes = unsafe isOwn ? own.keyBuffer : rows.key.withUnsafeBufferPointer { unsafe $0 }
      return unsafe _overrideLifetime(Span(_unsafeElements: bytes), borrowing: self)
    }
  }

  var value: Span<UInt8> {
    @_lifetime(borrow self)
    get {
      let bytes = unsafe isOwn ? own.valueBuffer : rows.value
      return unsafe _overrideLifetime(Span(_unsafeElements: bytes), borrowing: self)
    }
  }

  func seek(to key: [UInt8]) throws(StorageError) -> Bool {
    try own.seek(to: key)
    try rows.seek(to: key)
    isForward = true
    return choose()
  }

  /// - Parameter key: nil for the last position.
  func seek(before key: [UInt8]?) throws(StorageError) -> Bool {
    if let key { try own.seek(before: key) } else { try own.seekToLast() }
    try rows.seek(before: key)
    isForward = false
    return choose()
  }

  func next() throws(StorageError) -> Bool {
    if !isForward { _ = try seek(to: Array(copying: key)) }
    if isAtRow { try rows.next() }
    if isOwn { try own.next() }
    return choose()
  }

  func previous() throws(StorageError) -> Bool {
    if isForward { return try seek(before: Array(copying: key)) }
    if isAtRow { try rows.seek(before: rows.key) }
    if isOwn { try own.previous() }
    return choose()
  }

  private var isAtRow: Bool { !isOwn || rows.isValid && own.order(to: rows.key) == 0 }

  private func choose() -> Bool {
    isOwn = own.isValid
    if own.isValid, rows.isValid { isOwn = own.order(to: rows.key) * (isForward ? 1 : -1) <= 0 }
    return isValid
  }
}
