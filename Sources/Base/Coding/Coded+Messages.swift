/// Two values, one behind the other: a message that is too small for a type of its own.
public struct CodedPair<First: Coded, Second: Coded>: Coded {
  public var first: First
  public var second: Second

  @inlinable public init(_ first: First, _ second: Second) {
    self.first = first
    self.second = second
  }

  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    self.init(try reader.read(), try reader.read())
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    first.write(to: &writer)
    second.write(to: &writer)
  }
}

extension CodedPair: Sendable where First: Sendable, Second: Sendable {}

/// An integer in its full width, outside a record.
public struct FullWidth<Value: FixedWidthInteger>: Coded {
  public var value: Value

  @inlinable public init(_ value: Value) { self.value = value }
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { value = try reader.readFixed() }
  @inlinable public func write(to writer: inout ByteWriter) { writer.writeFixed(value) }
}

/// A count, then the elements in their order.
extension Set: Coded where Element: Coded & Comparable {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) { self.init(try [Element](from: &reader)) }
  @inlinable public func write(to writer: inout ByteWriter) { sorted().write(to: &writer) }
}

extension Coded {
  /// Values that follow each other to the end of the bytes, without a count.
  @inlinable public static func all(in bytes: [UInt8]) throws(CodingError) -> [Self] {
    var reader = ByteReader(bytes)
    var values: [Self] = []
    while !reader.isAtEnd { values.append(try Self(from: &reader)) }
    return values
  }
}

extension Array where Element: Coded {
  /// Each element takes at least `minimumSize` bytes, which bounds the count that the reader accepts.
  @inlinable public init(decodingStartOf bytes: [UInt8], minimumSize: Int) throws(CodingError) {
    var reader = ByteReader(bytes)
    self = try reader.readArray(minimumSize: minimumSize, Element.init(from:))
  }
}

extension Coder {
  /// A count. The reader takes `limit` in place of a greater one.
  @inlinable public mutating func clamped(_ value: inout Int, to limit: Int = .max) throws(CodingError) {
    guard isReading else { return writer.writeCount(value) }
    value = min(Int(clamping: try reader.readVarint()), limit)
  }

  /// The bits of an integer, as an unsigned varint.
  @inlinable public mutating func bitPattern(_ value: inout Int32) throws(CodingError) {
    var bits = UInt32(bitPattern: value)
    try field(&bits)
    value = Int32(bitPattern: bits)
  }

  /// A dictionary whose keys or values have another form than that of their types.
  @inlinable public mutating func entries<Key: Comparable, Value>(
    _ values: inout [Key: Value], blank: (key: Key, value: Value), minimumSize: Int,
    _ code: (inout Coder, inout (key: Key, value: Value)) throws(CodingError) -> Void
  ) throws(CodingError) {
    var entries = values.sorted { $0.key < $1.key }
    try array(&entries, blank: blank, minimumSize: minimumSize, code)
    if isReading { values = Dictionary(entries.map { ($0.key, $0.value) }) { _, last in last } }
  }
}
