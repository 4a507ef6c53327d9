/// A value that has one form as bytes.
///
/// A struct conforms through ``Record``. An enum with payloads, and a value that every statement sends, implement both directions.
public protocol Coded {
  init(from reader: inout ByteReader) throws(CodingError)
  func write(to writer: inout ByteWriter)
}

extension Coded {
  @inlinable public func encoded() -> [UInt8] {
    var writer = ByteWriter()
    write(to: &writer)
    return writer.bytes
  }

  /// - Throws: `malformed` if bytes are left behind the value.
  @inlinable public init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    try self.init(from: &reader)
    guard reader.isAtEnd else { throw .malformed(what: "length of \(Self.self)") }
  }

  /// Ignores the bytes behind the value, which a later release may have added.
  @inlinable public init(decodingStartOf bytes: [UInt8], renumbering: Renumbering? = nil) throws(CodingError) {
    var reader = ByteReader(bytes)
    reader.renumbering = renumbering
    try self.init(from: &reader)
  }
}

extension ByteWriter {
  /// An overload for the value's own type wins over this one, also for a literal.
  @_disfavoredOverload @inlinable public mutating func write(_ value: some Coded) { value.write(to: &self) }

  /// A case of an enum: its tag, then its payload.
  @inlinable public mutating func write<each Value: Coded>(tag: UInt8, _ payload: repeat each Value) {
    write(tag)
    repeat (each payload).write(to: &self)
  }
}

extension ByteReader {
  @inlinable public mutating func read<Value: Coded>(_ type: Value.Type = Value.self) throws(CodingError) -> Value {
    try Value(from: &self)
  }
}

/// An enum or an option set is its raw value.
extension Coded where Self: RawRepresentable, RawValue: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    guard let value = Self(rawValue: try reader.read()) else { throw .malformed(what: "\(Self.self)") }
    self = value
  }

  @inlinable public func write(to writer: inout ByteWriter) { rawValue.write(to: &writer) }
}

// MARK: The standard library's types

/// An integer that is never negative, as a varint. The reader refuses one that the type cannot hold.
public protocol VarintCoded: Coded, FixedWidthInteger {}

extension VarintCoded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readNarrow() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.writeVarint(UInt64(self)) }
}

extension UInt16: VarintCoded {}
extension UInt32: VarintCoded {}
extension UInt64: VarintCoded {}
extension Int16: VarintCoded {}
extension Int: VarintCoded {}

/// An integer that may be negative, in zigzag form. The reader refuses one that the type cannot hold.
public protocol ZigzagCoded: Coded, FixedWidthInteger {}

extension ZigzagCoded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    guard let value = Self(exactly: try reader.readSigned()) else { throw .malformed(what: "integer") }
    self = value
  }

  @inlinable public func write(to writer: inout ByteWriter) { writer.writeSigned(Int64(self)) }
}

extension Int32: ZigzagCoded {}
extension Int64: ZigzagCoded {}

extension UInt8: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readByte() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension Bool: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readBool() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension Double: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readDouble() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension String: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readString() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension Optional: Coded where Wrapped: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self = try reader.readOptional(Wrapped.init(from:))
  }

  @inlinable public func write(to writer: inout ByteWriter) { writer.writeOptional(self) { $1.write(to: &$0) } }
}

extension Array: Coded where Element: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    // Bytes are copied as a whole.
    self = Element.self == UInt8.self ? try reader.readBytes() as! Self : try reader.readArray(Element.init(from:))
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    if Element.self == UInt8.self { return writer.write(self as! [UInt8]) }
    writer.writeArray(self) { $1.write(to: &$0) }
  }
}

/// A count, then each key and its value, in the order of the keys. Of two equal keys, the reader keeps the later one.
extension Dictionary: Coded where Key: Coded & Comparable, Value: Coded {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self.init()
    for _ in 0..<(try reader.readCount()) {
      let key = try Key(from: &reader)
      updateValue(try Value(from: &reader), forKey: key)
    }
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    writer.writeArray(sorted { $0.key < $1.key }) { writer, entry in
      entry.key.write(to: &writer)
      entry.value.write(to: &writer)
    }
  }
}
