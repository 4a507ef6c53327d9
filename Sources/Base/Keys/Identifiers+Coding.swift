import Coding

extension NodeID: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self.init(try reader.readNarrow()) }
  @inlinable public func write(to writer: inout ByteWriter) { writer.writeVarint(UInt64(rawValue)) }
}

extension TabletID: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self.init(try reader.readVarint()) }
  @inlinable public func write(to writer: inout ByteWriter) { writer.writeVarint(rawValue) }
}

extension TableID: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    let id: UInt32 = try reader.readNarrow()
    self.init(reader.renumbering?.id(id) ?? id)
  }

  @inlinable public func write(to writer: inout ByteWriter) { writer.writeVarint(UInt64(rawValue)) }
}

extension StorageID: Coded {
  /// - Throws: `malformed` unless its keys lie in the key space (`KeyRange.everything`).
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self.init(table: try reader.readNarrow(), index: try reader.readNarrow())
    guard table < 0xff00_0000 else { throw .malformed(what: "storage id") }
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(table))
    writer.writeVarint(UInt64(index))
  }
}

extension HybridTime: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self.init(rawValue: try reader.readFixed())
  }

  @inlinable public func write(to writer: inout ByteWriter) { writer.writeFixed(rawValue) }
}

extension TransactionID: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self.init(start: try reader.read(), client: try reader.readFixed(), gateway: try reader.read())
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    start.write(to: &writer)
    writer.writeFixed(client)
    gateway.write(to: &writer)
  }
}

extension KeyRange: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    self.init(lower: try reader.readBytes(), upper: try reader.readBytes())
  }

  package func write(to writer: inout ByteWriter) {
    writer.write(lower)
    writer.write(upper)
  }
}

extension ClosedRange: Coded where Bound == HybridTime {
  public init(from reader: inout ByteReader) throws(CodingError) {
    let first = try HybridTime(from: &reader)
    let last = try HybridTime(from: &reader)
    guard first <= last else { throw .malformed(what: "span of times") }
    self = first...last
  }

  public func write(to writer: inout ByteWriter) {
    lowerBound.write(to: &writer)
    upperBound.write(to: &writer)
  }
}
