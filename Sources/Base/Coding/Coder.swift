/// A struct that lists its fields once, for writing and for reading.
public protocol Record: Coded {
  /// The value that reading starts from. A field that the bytes lack keeps what it has here.
  static var blank: Self { get }

  /// Passes each field to the coder, in the order of the bytes. It may throw only while the coder reads.
  mutating func code(_ coder: inout Coder) throws(CodingError)
}

extension Record {
  @inlinable public init(from reader: inout ByteReader) throws(CodingError) {
    var coder = Coder(isReading: true, reader: reader)
    self = .blank
    try code(&coder)
    reader.position = coder.reader.position
  }

  @inlinable public func write(to writer: inout ByteWriter) {
    var coder = Coder(isReading: false, reader: ByteReader([]))
    var copy = self
    swap(&coder.writer, &writer)
    do { try copy.code(&coder) } catch { preconditionFailure("\(Self.self) throws while it is written: \(error)") }
    swap(&coder.writer, &writer)
  }
}

/// Reads or writes the fields of one ``Record``.
public struct Coder {
  public let isReading: Bool
  @usableFromInline var reader: ByteReader
  @usableFromInline var writer = ByteWriter()
  /// The offset of the record's last byte of flags.
  @usableFromInline var flagsPosition = -1

  @inlinable init(isReading: Bool, reader: ByteReader) {
    self.isReading = isReading
    self.reader = reader
  }

  /// Set while objects are read for a copy.
  @inlinable public var renumbering: Renumbering? { reader.renumbering }

  // MARK: Fields

  /// A value in the form of its type.
  @inlinable public mutating func field<Value: Coded>(_ value: inout Value) throws(CodingError) {
    if isReading { value = try Value(from: &reader) } else { value.write(to: &writer) }
  }

  /// An array whose elements take at least `minimumSize` bytes each, which bounds the count that the reader accepts.
  @inlinable public mutating func field<Value: Coded>(_ values: inout [Value], minimumSize: Int) throws(CodingError) {
    guard isReading else { return values.write(to: &writer) }
    values = try reader.readArray(minimumSize: minimumSize, Value.init(from:))
  }

  /// An integer that is never negative, whatever its type. The reader refuses one outside `range`.
  @inlinable public mutating func varint<Value: FixedWidthInteger>(
    _ value: inout Value, in range: ClosedRange<Value> = 0...Value.max
  ) throws(CodingError) {
    guard isReading else { return writer.writeVarint(UInt64(value)) }
    value = try reader.readNarrow()
    try require(range.contains(value), "integer")
  }

  /// An integer in its full width.
  @inlinable public mutating func fixed<Value: FixedWidthInteger>(_ value: inout Value) throws(CodingError) {
    if isReading { value = try reader.readFixed() } else { writer.writeFixed(value) }
  }

  /// A count, then each integer in its full width.
  @inlinable public mutating func fixed<Value: FixedWidthInteger>(_ values: inout [Value]) throws(CodingError) {
    try array(&values, blank: 0, minimumSize: Value.bitWidth / 8) { coder, value throws(CodingError) in
      try coder.fixed(&value)
    }
  }

  /// An enum or an option set whose raw value is a byte.
  @inlinable public mutating func byte<Value: RawRepresentable<UInt8>>(_ value: inout Value) throws(CodingError) {
    guard isReading else { return writer.write(value.rawValue) }
    guard let read = Value(rawValue: try reader.readByte()) else { throw .malformed(what: "\(Value.self)") }
    value = read
  }

  /// Exactly `count` bytes, without a length.
  @inlinable public mutating func raw(_ bytes: inout [UInt8], count: Int) throws(CodingError) {
    if isReading { bytes = try reader.readRaw(count: count) } else { writer.writeRaw(bytes) }
  }

  /// A byte that the reader must find as it is.
  @inlinable public mutating func version(_ version: UInt8, of what: String) throws(CodingError) {
    if isReading { try reader.readFormat(version, of: what) } else { writer.write(version) }
  }

  /// An optional whose value has another form than that of its type.
  @inlinable public mutating func optional<Value>(
    _ value: inout Value?, blank: Value, _ code: (inout Coder, inout Value) throws(CodingError) -> Void
  ) throws(CodingError) {
    var isPresent = value != nil
    try field(&isPresent)
    guard isPresent else { return value = nil }
    var present = isReading ? blank : value ?? blank
    try code(&self, &present)
    value = present
  }

  /// An array whose elements have another form than that of their type.
  @inlinable public mutating func array<Value>(
    _ values: inout [Value], blank: Value, minimumSize: Int = 1,
    _ code: (inout Coder, inout Value) throws(CodingError) -> Void
  ) throws(CodingError) {
    if isReading {
      values = Array(repeating: blank, count: try reader.readCount(minimumSize: minimumSize))
    } else {
      writer.writeCount(values.count)
    }
    for place in values.indices { try code(&self, &values[place]) }
  }

  // MARK: Flags

  /// A byte of flags. The following calls with a `bit` or a `mask` set or test its bits.
  /// - Parameter known: the reader refuses any other bit.
  @inlinable public mutating func flags(known: UInt8) throws(CodingError) {
    flagsPosition = isReading ? reader.position : writer.count
    var byte: UInt8 = 0
    try field(&byte)
    try require(byte & ~known == 0, "flags")
  }

  /// Whether a bit is set. The writer sets it if `isSet` holds.
  @inlinable public mutating func has(bit: UInt8, if isSet: Bool) -> Bool {
    if isReading { return reader.bytes[flagsPosition] & bit != 0 }
    if isSet { writer.bytes[flagsPosition] |= bit }
    return isSet
  }

  @inlinable public mutating func flag(_ value: inout Bool, bit: UInt8) { value = has(bit: bit, if: value) }

  /// A value that is true unless the bit is set.
  @inlinable public mutating func flag(_ value: inout Bool, unlessBit bit: UInt8) { value = !has(bit: bit, if: !value) }

  /// An enum whose raw value lies in some bits of the flags.
  @inlinable public mutating func bits<Value: RawRepresentable<UInt8>>(
    _ value: inout Value, mask: UInt8
  ) throws(CodingError) {
    guard isReading else { return writer.bytes[flagsPosition] |= value.rawValue }
    guard let read = Value(rawValue: reader.bytes[flagsPosition] & mask) else {
      throw .malformed(what: "\(Value.self)")
    }
    value = read
  }

  /// An optional that has a bit in place of its presence byte.
  @inlinable public mutating func field<Value: Coded>(_ value: inout Value?, bit: UInt8) throws(CodingError) {
    if has(bit: bit, if: value != nil) { try present(&value) }
  }

  /// An array that is left out when it is empty.
  @inlinable public mutating func field<Value: Coded>(_ values: inout [Value], bit: UInt8) throws(CodingError) {
    if has(bit: bit, if: !values.isEmpty) { try field(&values) }
  }

  /// The value of an optional, without a presence byte: something before it has said that it is there.
  @inlinable public mutating func present<Value: Coded>(_ value: inout Value?) throws(CodingError) {
    if isReading { value = .some(try Value(from: &reader)) } else { value?.write(to: &writer) }
  }

  // MARK: The end of a record

  /// Whether fields follow that older bytes lack. The writer adds them if `isNeeded` holds.
  @inlinable public func hasMore(if isNeeded: Bool = true) -> Bool { isReading ? !reader.isAtEnd : isNeeded }

  /// Refuses bytes that break a rule. The writer does not evaluate the condition.
  @inlinable public func require(_ condition: @autoclosure () -> Bool, _ what: String) throws(CodingError) {
    if isReading, !condition() { throw .malformed(what: what) }
  }
}
