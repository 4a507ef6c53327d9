package import Coding

// Ranges, records and documents within a datum.

extension ByteWriter {
  /// The subtype, a byte (1: it is empty; 2: it keeps its bounds), then each bound behind a presence byte: whether it is inclusive, and its value.
  package mutating func write(_ range: RangeValue) {
    write(range.subtype)
    write(UInt8(range.isEmpty ? 1 : range.keepsBounds ? 2 : 0))
    for bound in [range.lower, range.upper] {
      writeOptional(bound) { writer, bound in
        writer.write(bound.isInclusive)
        writer.write(bound.value)
      }
    }
  }

  /// Name, type and value of each field.
  package mutating func write(_ record: RecordValue) {
    writeCount(record.fields.count)
    for (value, field) in zip(record.values, record.fields) {
      write(field.name)
      write(field.type)
      write(value)
    }
  }
}

extension ByteReader {
  /// - Throws: `malformed` for bounds that `write` never produces.
  package mutating func readRangeValue() throws(CodingError) -> RangeValue {
    let subtype = try readTypeKind()
    let form = try readByte()
    let isEmpty = form == 1
    func bound(_ reader: inout ByteReader) throws(CodingError) -> RangeValue.Bound? {
      try reader.readOptional { reader throws(CodingError) in
        let isInclusive = try reader.readBool()
        return RangeValue.Bound(try reader.readRangeBound(of: subtype), isInclusive: isInclusive)
      }
    }
    let lower = try bound(&self)
    let upper = try bound(&self)
    let isKnown = form == 0 ? subtype.range != nil : form <= 2 && TypeKind.ownSubtypes.contains(subtype)
    guard isKnown, !isEmpty || lower == nil && upper == nil else { throw .malformed(what: "range") }
    if isEmpty { return RangeValue(emptyOf: subtype) }
    guard let range = try? RangeValue.made(of: subtype, from: lower, to: upper, keepsBounds: form == 2) else {
      throw .malformed(what: "range")
    }
    return range
  }

  private mutating func readRangeBound(of subtype: TypeKind) throws(CodingError) -> Datum {
    let value = try readDatum()
    switch (subtype.representation, value) {
    case (.int4, .int4), (.int8, .int8), (.numeric, .numeric), (.date, .date), (.timestamp, .timestamp),
      (.timestampTZ, .timestampTZ), (.int2, .int2), (.float4, .float4), (.float8, .float8), (.text, .text),
      (.uuid, .uuid), (.time, .time), (.bytes, .bytes), (.interval, .interval), (.array, .array):
      return value
    default: throw .malformed(what: "bound of a range")
    }
  }

  /// - Parameter depth: how many records this one lies in.
  /// - Throws: `malformed` for what `write` never produces.
  package mutating func readRecordValue(depth: Int) throws(CodingError) -> RecordValue {
    guard depth < RecordValue.depthMax else { throw .malformed(what: "depth of a record") }
    var (fields, values): ([RecordValue.Field], [Datum]) = ([], [])
    for _ in 0..<(try readCount(minimumSize: 3)) {
      fields.append(RecordValue.Field(name: try readString(), type: try readSQLType()))
      values.append(try readDatum(depth: depth + 1))
    }
    return RecordValue(values, fields: fields)
  }

  mutating func readJSONB() throws(CodingError) -> JSONB {
    let count = try readCount()
    defer { position += count }
    return try JSONB(stored: bytes.span.extracting(position..<position + count))
  }
}
