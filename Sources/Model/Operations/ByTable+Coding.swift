import Coding
import Keys
import Schema

extension ByteWriter {
  /// In the order of the ids, so that equal dictionaries have equal bytes.
  @inlinable public mutating func writeByTable<Value>(
    _ values: [TableID: Value], _ write: (inout ByteWriter, Value) -> Void
  ) {
    writeCount(values.count)
    if values.isEmpty { return }
    var ids = Array(values.keys)
    ids.sort()
    for id in ids {
      writeVarint(UInt64(id.rawValue))
      if let value = values[id] { write(&self, value) }
    }
  }
}

extension ByteReader {
  @inlinable public mutating func readByTable<Value>(_ read: (inout ByteReader) throws(CodingError) -> Value)
    throws(CodingError)
    -> [TableID: Value]
  {
    var values: [TableID: Value] = [:]
    for _ in 0..<(try readCount(minimumSize: 2)) {
      let id = try readTableID()
      values[id] = try read(&self)
    }
    return values
  }
}
