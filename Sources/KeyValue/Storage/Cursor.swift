import Keys

/// A place in the key order of one family, over the contents that the store had when it was made. Letting go of it frees
/// what it holds; while it lives it keeps old files and memtables alive, so let go soon.
///
/// Every move throws `corrupt` where bytes cannot be read back: damage never looks like the end. Use it on one thread.
@safe package struct Cursor: ~Copyable {
  /// One of three classes rather than a protocol: calls stay direct.
  enum Position {
    case rocksDB(RocksDBIterator)
    case memory(MemoryIterator)
    case linked(LinkedIterator)
  }
  private let position: Position
  /// Whether the cursor stands on a key. False once it has run out of keys on either side.
  package private(set) var isValid = false
  /// Where key and value lie until the next move. A scan looks at them several times for each row.
  private(set) var keyBuffer = unsafe UnsafeBufferPointer<UInt8>(start: nil, count: 0)
  private(set) var valueBuffer = unsafe UnsafeBufferPointer<UInt8>(start: nil, count: 0)

  init(_ position: Position) {
    self.position = position
    switch position {
    case .rocksDB(let iterator): land(iterator, iterator.isValid)
    case .memory(let iterator): land(iterator, iterator.isValid)
    case .linked(let iterator): land(iterator, iterator.isValid)
    }
  }

  @inline(__always) private mutating func land(_ iterator: some StoreIterator, _ isValid: Bool) {
    self.isValid = isValid
    if isValid { unsafe (keyBuffer, valueBuffer) = iterator.entry }
  }

  /// Moves to the first key at or after `key` within the cursor's range.
  package mutating func seek(to key: [UInt8]) throws(StorageError) {
    isValid = false
    switch position {
    case .rocksDB(let iterator): land(iterator, try iterator.seek(to: key))
    case .memory(let iterator): land(iterator, try iterator.seek(to: key))
    case .linked(let iterator): land(iterator, try iterator.seek(to: key))
    }
  }

  /// Moves to the newest version of a document at or before `time`; the cursor is not valid where there is none.
  package mutating func seek(toVersionOf document: [UInt8], notAfter time: HybridTime) throws(StorageError) {
    try seek(to: VersionedKey.encode(document: document, time: time, writeID: .max))
    if isValid, !VersionedKey.isVersion(keySpan, of: document) { isValid = false }
  }

  /// Steps forward to the first key at or after `key`, which is cheaper than a seek where that is near.
  /// - Returns: false where `stepsMax` steps do not get there.
  package mutating func step(to key: [UInt8], stepsMax: Int) throws(StorageError) -> Bool {
    var steps = 0
    while isValid, keySpan.isBefore(key.span) {
      if steps == stepsMax { return false }
      steps += 1
      try next()
    }
    return true
  }

  /// Moves to the last key before `key` within the cursor's range. Not for cursors with a `pointPrefix`.
  package mutating func seek(before key: [UInt8]) throws(StorageError) {
    isValid = false
    switch position {
    case .rocksDB(let iterator): land(iterator, try iterator.seek(before: key))
    case .memory(let iterator): land(iterator, try iterator.seek(before: key))
    case .linked(let iterator): land(iterator, try iterator.seek(before: key))
    }
  }

  /// Moves to the last key of the cursor's range. Not for cursors with a `pointPrefix`.
  package mutating func seekToLast() throws(StorageError) {
    isValid = false
    switch position {
    case .rocksDB(let iterator): land(iterator, try iterator.seekToLast())
    case .memory(let iterator): land(iterator, try iterator.seekToLast())
    case .linked(let iterator): land(iterator, try iterator.seek(before: nil))
    }
  }

  /// Moves to the next key. The cursor must be valid.
  package mutating func next() throws(StorageError) {
    precondition(isValid, "a cursor that has run out has no next key")
    isValid = false
    switch position {
    case .rocksDB(let iterator): land(iterator, try iterator.next())
    case .memory(let iterator): land(iterator, try iterator.next())
    case .linked(let iterator): land(iterator, try iterator.next())
    }
  }

  /// Moves to the previous key. The cursor must be valid. Not for cursors with a `pointPrefix`.
  package mutating func previous() throws(StorageError) {
    precondition(isValid, "a cursor that has run out has no previous key")
    isValid = false
    switch position {
    case .rocksDB(let iterator): land(iterator, try iterator.previous())
    case .memory(let iterator): land(iterator, try iterator.previous())
    case .linked(let iterator): land(iterator, try iterator.previous())
    }
  }

  /// The key where it lies, not a copy; gone at the next move. The cursor must be valid.
  package var keySpan: Span<UInt8> {
    @_lifetime(borrow self)
    get {
      precondition(isValid, "no key under the cursor")
      return unsafe _overrideLifetime(Span(_unsafeElements: keyBuffer), borrowing: self)
    }
  }

  /// The value where it lies, not a copy; gone at the next move. The cursor must be valid.
  package var valueSpan: Span<UInt8> {
    @_lifetime(borrow self)
    get {
      precondition(isValid, "no value under the cursor")
      return unsafe _overrideLifetime(Span(_unsafeElements: valueBuffer), borrowing: self)
    }
  }

  /// A copy of the key.
  package var key: [UInt8] { Array(copying: keySpan) }
  /// A copy of the value.
  package var value: [UInt8] { Array(copying: valueSpan) }
}

protocol StoreIterator: AnyObject {
  /// The key, without its family's byte, and the value that it stands on. They stay where they are until its next move.
  var entry: (key: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) { get }
}

extension [UInt8] {
  /// The bytes of a span, in memory of their own.
  package init(copying span: Span<UInt8>) {
    self = unsafe span.withUnsafeBufferPointer { unsafe Array($0) }
  }

  /// Takes the bytes of a span in the place of its own. Neighbouring keys mostly have one length.
  package mutating func assign(span: Span<UInt8>) {
    guard span.count == count else {
      removeAll(keepingCapacity: true)
      return append(span: span)
    }
    unsafe span.withUnsafeBytes { source in unsafe withUnsafeMutableBytes { unsafe $0.copyMemory(from: source) } }
  }

  package mutating func append(span: Span<UInt8>) {
    unsafe span.withUnsafeBufferPointer { unsafe append(contentsOf: $0) }
  }
}
