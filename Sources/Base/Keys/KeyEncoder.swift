import Values

/// Writes column values so that comparing the bytes compares the values, in SQL's order (see the module's page).
///
/// Every column is a type byte and a body that shows its own end, so columns can simply follow one another: the order
/// of the whole is the order of the first column, then of the second, and so on, and the bytes of the first columns
/// are a prefix of just those keys that share them.
package enum KeyEncoder {
  /// Whether values of the type can stand in a key, that is, have an order.
  /// - Throws: `undefined_object` (42704), as PostgreSQL does for `CREATE INDEX` on such a type.
  package static func requireOrder(of type: SQLType) throws(SQLError) {
    if [.void, .unknown].contains(type.kind) {
      throw SQLError(.invalidTableDefinition, "a key column cannot have a pseudo-type")
    }
    let held = type.kind.element ?? type.kind
    if held.rangeOfParts != nil { throw SQLError(.featureNotSupported, "a key of a multirange type is not supported") }
    if type.composite != nil {
      throw SQLError(
        .featureNotSupported, "this key of a composite type is not supported", hint: "Create an index on its fields.")
    }
    switch held == .lquery || held == .ltxtquery || held.isIncomparable ? .none : held.representation {
    case .json, .none, .array, .record:
      throw SQLError(
        .undefinedObject,
        "data type \(TypeCatalog.format(SQLType(type.kind))) has no default operator class for access method \"btree\"",
        hint: "You must specify an operator class for the index or define a default operator class for the data type."
      )
    case .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .text, .bytes, .uuid, .date, .time, .timestamp,
      .timestampTZ, .interval, .jsonb, .oid, .range:
      return
    }
  }

  /// Whether a field of a composite value can stand in a key. Its type byte alone has to tell a reader where it ends.
  package static func takesField(of type: SQLType) -> Bool {
    type.kind.order == nil && type.representation != .array && type.representation != .range
      && (try? requireOrder(of: type)) != nil
  }

  /// Appends one column. `descending` inverts every byte of it, and so its order, NULL's place included.
  /// - Throws: what `requireOrder` throws; `internal_error` if the value is not held as its type says.
  package static func append(
    _ datum: Datum, type: SQLType, descending: Bool, into key: inout [UInt8]
  ) throws(SQLError) {
    let start = key.count
    let representation = type.representation
    switch datum {
    case .null: key.append(KeyTag.null)
    case .int4(let value) where representation == .int4, .date(let value) where representation == .date:
      key.append(tag: KeyTag.of(representation), bigEndian: UInt32(bitPattern: value) ^ 0x8000_0000)
    case .int8(let value) where representation == .int8, .time(let value) where representation == .time,
      .timestamp(let value) where representation == .timestamp,
      .timestampTZ(let value) where representation == .timestampTZ:
      key.append(tag: KeyTag.of(representation), bigEndian: UInt64(bitPattern: value) ^ (1 << 63))
    default:
      key.append(KeyTag.of(representation))
      try appendBody(of: datum, type: type, into: &key)
    }
    if descending {
      for index in start..<key.count { key[index] = ~key[index] }
    }
  }

  /// What just the columns that are not NULL begin with.
  package static func notNullPrefix(of type: SQLType, descending: Bool) -> [UInt8] {
    let tag = KeyTag.of(type.representation)
    return [descending ? ~tag : tag]
  }

  @inline(never)
  private static func appendBody(of datum: Datum, type: SQLType, into key: inout [UInt8]) throws(SQLError) {
    switch (type.representation, datum) {
    case (.boolean, .bool(let value)): key.append(value ? 1 : 0)
    case (.int2, .int2(let value)): key.append(bigEndian: UInt16(bitPattern: value) ^ 0x8000)
    case (.oid, .oid(let value)): key.append(bigEndian: value)
    case (.float4, .float4(let value)): key.append(bigEndian: OrderedFloat.bits(of: value))
    case (.float8, .float8(let value)): key.append(bigEndian: OrderedFloat.bits(of: value))
    case (.numeric, .numeric(let value)): OrderedNumeric.append(value, into: &key)
    case (.text, .text(let value)):
      if let order = type.kind.order {
        try order.requireRecordedVersion()
        let text = type.kind.significant(value)
        appendEscaped(order.sortKey(text), into: &key)
        if order.definition.isDeterministic { appendEscaped(text.utf8, into: &key) }
      } else if type.kind == .citext {
        appendEscaped(value.caseFolded.utf8, into: &key)
      } else if type.kind == .char {
        appendEscaped(withoutTrailingBlanks(value), into: &key)
      } else {
        appendEscaped(value.utf8, into: &key)
      }
    case (.bytes, .bytes(let value)) where type.kind.isDenseVector:
      appendEscaped(FloatVector.withoutNegativeZeros(value, as: type.kind), into: &key)
    case (.bytes, .bytes(let value)) where type.kind == .cube: appendEscaped(Cube(held: value).canonical, into: &key)
    case (.bytes, .bytes(let value)): appendEscaped(value, into: &key)
    case (.uuid, .uuid(let value)):
      key.append(bigEndian: value.high)
      key.append(bigEndian: value.low)
    case (.interval, .interval(let value)): OrderedInterval.append(value, into: &key)
    case (.jsonb, .jsonb(let value)): try OrderedJSON.append(value, into: &key)
    case (.array, .array(let value)): try append(value, of: type, into: &key)
    case (.range, .range(let value)): try OrderedRange.append(value, into: &key)
    case (.record, .record(let record)):
      for (value, field) in zip(record.values, record.fields) {
        try append(value, type: field.type, descending: false, into: &key)
      }
      key.append(KeyTag.endOfArray)
    default:
      try requireOrder(of: type)
      throw SQLError(.internalError, "a value of a key column is not held as its type \(TypeCatalog.format(type)) says")
    }
  }

  /// The elements as columns, a byte below all of theirs, then the count of each dimension and its lower bound.
  private static func append(_ array: ArrayValue, of type: SQLType, into key: inout [UInt8]) throws(SQLError) {
    let element = SQLType(type.kind.element ?? array.elementType)
    for datum in array.elements { try append(datum, type: element, descending: false, into: &key) }
    key.append(KeyTag.endOfArray)
    key.append(UInt8(array.dimensions.count))
    for dimension in array.dimensions { key.append(bigEndian: UInt32(dimension.count)) }
    for dimension in array.dimensions {
      key.append(bigEndian: UInt32(bitPattern: dimension.lowerBound) ^ 0x8000_0000)
    }
  }

  /// The bytes with each 0x00 as 0x00 0xFF, then 0x00 0x00: the end sorts before any continuation.
  static func appendEscaped(_ bytes: some Collection<UInt8>, into key: inout [UInt8]) {
    key.reserveCapacity(key.count + bytes.count + 2)
    if bytes.withContiguousStorageIfAvailable({ $0.contains(0) }) ?? bytes.contains(0) {
      for byte in bytes {
        key.append(byte)
        if byte == 0 { key.append(0xff) }
      }
    } else {
      key.append(contentsOf: bytes)
    }
    key.append(0)
    key.append(0)
  }

  private static func withoutTrailingBlanks(_ text: String) -> Substring.UTF8View {
    let bytes = text.utf8
    var end = bytes.endIndex
    while end > bytes.startIndex, bytes[bytes.index(before: end)] == UInt8(ascii: " ") {
      end = bytes.index(before: end)
    }
    return bytes[..<end]
  }
}

/// The first byte of a column in a key: how its value is held, or NULL. Types that are held alike have the same keys.
///
/// Between 0x01 and 0xFE, inverted or not, so that there is always a byte before and behind it for bounds.
enum KeyTag {
  /// Behind every value: NULL sorts last when ascending, first when descending, as in PostgreSQL.
  static let null: UInt8 = 0xf0
  /// Below the beginning of every element.
  static let endOfArray: UInt8 = 0x01
  static func of(_ representation: Representation) -> UInt8 { 0x10 + representation.rawValue }
}

extension [UInt8] {
  /// One call of `append` costs more than the bytes that it writes.
  @inline(__always)
  fileprivate mutating func append<Number: FixedWidthInteger & BitwiseCopyable>(tag: UInt8, bigEndian number: Number) {
    append(addingCapacity: 1 + MemoryLayout<Number>.size) { room in
      room.withUnsafeMutableBufferPointer { bytes, count in
        bytes[0] = tag
        UnsafeMutableRawBufferPointer(bytes).storeBytes(of: number.bigEndian, toByteOffset: 1, as: Number.self)
        count = 1 + MemoryLayout<Number>.size
      }
    }
  }
}
