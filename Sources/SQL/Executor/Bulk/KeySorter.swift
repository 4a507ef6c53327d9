import Values

/// Sorts values by keys in bounded memory. No key may be the beginning of another one.
package final class KeySorter {
  private let sorter: RecordSorter
  private var (buffer, offset) = (RecordBuffer(capacity: 0), 0)

  package init(_ limits: ExecutionLimits) { sorter = RecordSorter(limits) }

  /// - Returns: false where neither memory nor disk has room for more.
  package func add(_ value: [UInt8], under key: [UInt8]) async throws(SQLError) -> Bool {
    sorter.add(key: key[...], row: value, ordinal: 0)
    return try await sorter.makeRoom()
  }

  /// Nil at the end. Nothing can be added after the first call.
  package func next() async throws(SQLError) -> (key: [UInt8], value: [UInt8])? {
    if offset == buffer.byteCount {
      guard let next = try await sorter.next() else { return nil }
      (buffer, offset) = (next, 0)
    }
    let record = buffer.record(at: offset)
    offset += record.byteCount
    return (Array(record.key), Array(record.row))
  }
}
