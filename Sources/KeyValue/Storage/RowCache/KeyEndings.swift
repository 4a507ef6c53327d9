import Keys

/// The documents behind a key prefix, each as the rest of its key: in order, and packed into one array.
package struct KeyEndings: Sendable {
  /// For each its length, seven bits in a byte and the low ones first, then its bytes.
  fileprivate var packed: [UInt8] = []
  package fileprivate(set) var count = 0

  package init() {}

  package mutating func append(_ ending: Span<UInt8>) {
    var length = ending.count
    while length >= 0x80 {
      packed.append(UInt8(truncatingIfNeeded: length) | 0x80)
      length >>= 7
    }
    packed.append(UInt8(length))
    // Endings are short, and an append of a span has a fixed cost.
    for index in ending.indices { packed.append(ending[index]) }
    count += 1
  }

  /// Where the ending lies whose length is at an offset.
  @inline(__always) private func place(at offset: Int) -> Range<Int>? {
    var (start, length, shift) = (offset, 0, 0)
    while start < packed.count {
      length |= Int(packed[start] & 0x7f) << shift
      (start, shift) = (start + 1, shift + 7)
      if packed[start - 1] < 0x80 { return start..<start + length }
    }
    return nil
  }

  package func keys(behind prefix: [UInt8]) -> [[UInt8]] {
    var (keys, next): ([[UInt8]], Range<Int>?) = ([], place(at: 0))
    while let here = next {
      keys.append(prefix + packed[here])
      next = place(at: here.upperBound)
    }
    return keys
  }

  package func intersection(_ other: KeyEndings) -> KeyEndings {
    var (shared, own, theirs) = (KeyEndings(), place(at: 0), other.place(at: 0))
    let (first, second) = (packed, other.packed)
    while let a = own, let b = theirs {
      var (i, j) = (a.lowerBound, b.lowerBound)
      while i < a.upperBound, j < b.upperBound, first[i] == second[j] { (i, j) = (i + 1, j + 1) }
      let order = i < a.upperBound && j < b.upperBound ? Int(first[i]) - Int(second[j]) : a.count - b.count
      if order == 0 { shared.append(first.span.extracting(a)) }
      if order <= 0 { own = place(at: a.upperBound) }
      if order >= 0 { theirs = other.place(at: b.upperBound) }
    }
    return shared
  }
}

/// A list of endings has every document that a read at its time sees, and may have others. The `RowCache` keeps it until a write under
/// its prefix. There its time is that of the newest deletion that it leaves out, and its write id is its count.
extension Store {
  package func cachedEndings(behind prefix: [UInt8], at time: HybridTime) -> KeyEndings? {
    guard case .known(let entry) = rows.endings.look(up: prefix), entry.time <= time else { return nil }
    var endings = KeyEndings()
    (endings.packed, endings.count) = (entry.value, Int(entry.writeID))
    return endings
  }

  /// - Parameter versionsLeft: each stored version takes one off.
  /// - Returns: as `stop`, the ending at which these have run out.
  package func endings(behind prefix: [UInt8], before upper: [UInt8], at time: HybridTime, versionsLeft: inout Int)
    throws(StorageError) -> (endings: KeyEndings, stop: [UInt8]?)
  {
    let answer = rows.endings.look(up: prefix)
    var cursor = try cursor(.regular, lower: prefix, upper: upper, pointPrefix: nil)
    // No write would drop an entry with the time zero.
    var (endings, deleted, document) = (KeyEndings(), HybridTime(rawValue: 1), [UInt8]())
    while cursor.isValid {
      guard versionsLeft > 0 else { return (endings, Array(cursor.key.dropFirst(prefix.count))) }
      versionsLeft -= 1
      guard cursor.keySpan.count >= prefix.count + VersionedKey.suffixByteCount, !cursor.valueSpan.isEmpty else {
        throw .corrupt("a version's key is too short, or it has no tag")
      }
      if !VersionedKey.isVersion(cursor.keySpan, of: document) {
        document.assign(span: cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount))
        if cursor.valueSpan[0] == VersionTag.tombstone, let written = VersionedKey.time(of: cursor.keySpan),
          written <= time
        {
          deleted = max(deleted, written)
        } else {
          endings.append(document.span.extracting(droppingFirst: prefix.count))
        }
      }
      try cursor.next()
    }
    // An entry without a value would say nothing.
    if case .unknown(let permit?) = answer, endings.count > 0,
      prefix.count + endings.packed.count <= rows.cache.halfBytes / 4
    {
      rows.keep(NewestVersion(time: deleted, writeID: UInt32(endings.count), value: endings.packed), by: permit)
    }
    return (endings, nil)
  }
}
