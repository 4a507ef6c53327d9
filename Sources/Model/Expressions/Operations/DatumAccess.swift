import Values

/// Reading arguments. An expression may come over the network with arguments of a wrong kind: then these throw.
extension Datum {
  /// A value of a kind that the function does not take.
  package static func mismatch(_ expected: String) -> SQLError {
    SQLError(.internalError, "expression argument is not of type \(expected)")
  }

  package func boolean() throws(SQLError) -> Bool {
    guard case .bool(let value) = self else { throw Datum.mismatch("boolean") }
    return value
  }

  /// Any of the integer types, or an oid.
  package func integer() throws(SQLError) -> Int64 {
    switch self {
    case .int4(let value): return Int64(value)
    case .int8(let value): return value
    case .int2(let value): return Int64(value)
    case .oid(let value): return Int64(value)
    default: throw Datum.mismatch("integer")
    }
  }

  package func int4() throws(SQLError) -> Int {
    guard case .int4(let value) = self else { throw Datum.mismatch("integer") }
    return Int(value)
  }

  /// Either of the floating-point types.
  package func double() throws(SQLError) -> Double {
    switch self {
    case .float8(let value): return value
    case .float4(let value): return Double(value)
    default: throw Datum.mismatch("double precision")
    }
  }

  package func numeric() throws(SQLError) -> Numeric {
    guard case .numeric(let value) = self else { throw Datum.mismatch("numeric") }
    return value
  }

  package func string() throws(SQLError) -> String {
    guard case .text(let value) = self else { throw Datum.mismatch("text") }
    return value
  }

  package func byteArray() throws(SQLError) -> [UInt8] {
    guard case .bytes(let value) = self else { throw Datum.mismatch("bytea") }
    return value
  }

  package func interval() throws(SQLError) -> Interval {
    guard case .interval(let value) = self else { throw Datum.mismatch("interval") }
    return value
  }

  package func date() throws(SQLError) -> Int32 {
    guard case .date(let value) = self else { throw Datum.mismatch("date") }
    return value
  }

  package func time() throws(SQLError) -> Int64 {
    guard case .time(let value) = self else { throw Datum.mismatch("time") }
    return value
  }

  package func timestamp() throws(SQLError) -> Int64 {
    guard case .timestamp(let value) = self else { throw Datum.mismatch("timestamp") }
    return value
  }

  package func timestampTZ() throws(SQLError) -> Int64 {
    guard case .timestampTZ(let value) = self else { throw Datum.mismatch("timestamp with time zone") }
    return value
  }

  package func array() throws(SQLError) -> ArrayValue {
    guard case .array(let value) = self else { throw Datum.mismatch("anyarray") }
    return value
  }

  package func range() throws(SQLError) -> RangeValue {
    guard case .range(let value) = self else { throw Datum.mismatch("anyrange") }
    return value
  }

  /// The text of a json or jsonb value.
  package func jsonText() throws(SQLError) -> String {
    switch self {
    case .json(let text): return text
    case .jsonb(let document): return document.description
    default: throw Datum.mismatch("json")
    }
  }

  package func document() throws(SQLError) -> JSONB {
    guard case .jsonb(let value) = self else { throw Datum.mismatch("jsonb") }
    return value
  }

  /// The type that the value shows by itself; text for all text types, unknown for NULL.
  package var naturalType: SQLType {
    switch self {
    case .null: .unknown
    case .bool: .boolean
    case .int2: .int2
    case .int4: .int4
    case .int8: .int8
    case .float4: .float4
    case .float8: .float8
    case .numeric: .numeric
    case .text: .text
    case .bytes: .bytea
    case .uuid: .uuid
    case .date: .date
    case .time: .time
    case .timestamp: .timestamp
    case .timestampTZ: .timestampTZ
    case .interval: .interval
    case .json: .json
    case .jsonb: .jsonb
    case .oid: .oid
    case .array(let array): SQLType(array.elementType.array ?? .anyArray)
    case .range(let range): SQLType(range.subtype.range ?? .anyRange)
    case .record: .record
    }
  }
}

/// Runs a body on the argument at a place; a call with too few arguments throws instead of trapping.
extension [Datum] {
  package func argument(_ index: Int) throws(SQLError) -> Datum {
    guard index < count else { throw SQLError(.internalError, "expression call has too few arguments") }
    return self[index]
  }
}

extension Datum {
  package func network() throws(SQLError) -> NetworkAddress {
    guard case .bytes(let held) = self, let address = NetworkAddress(held: held) else { throw Datum.mismatch("inet") }
    return address
  }
}

extension Datum {
  package func bits() throws(SQLError) -> [Bool] { BitString(held: try byteArray()).bits }

  /// AND, OR or XOR of two bit strings.
  package func combiningBits(with other: Datum, _ operation: IntegerOperation) throws(SQLError) -> Datum {
    let (a, b) = (BitString(try bits()), BitString(try other.bits()))
    return switch operation {
    case .and: .bytes(try a.combined(with: b, "AND") { $0 && $1 }.held)
    case .or: .bytes(try a.combined(with: b, "OR") { $0 || $1 }.held)
    default: .bytes(try a.combined(with: b, "XOR") { $0 != $1 }.held)
    }
  }
}
