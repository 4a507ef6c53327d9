/// A cursor's position in a store's own versions and its linked rows together. A key that both have counts once.
final class LinkedIterator: StoreIterator {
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

  var entry: (key: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
    unsafe isOwn ? (own.keyBuffer, own.valueBuffer) : (rows.key.withUnsafeBufferPointer { unsafe $0 }, rows.value)
  }

  private var key: [UInt8] { isOwn ? own.key : rows.key }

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
    if !isForward { _ = try seek(to: key) }
    if isAtRow { try rows.next() }
    if isOwn { try own.next() }
    return choose()
  }

  func previous() throws(StorageError) -> Bool {
    if isForward { return try seek(before: key) }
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
