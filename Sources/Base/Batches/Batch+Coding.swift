import Coding
import Values

// A batch on its way between nodes: each column's NULLs, then its values. Integers are sent as their differences to the least one,
// in as many bytes as the greatest needs; so dates, prices and the lengths of texts take one to four bytes each.

extension ByteWriter {
  package mutating func write(_ batch: Batch) {
    writeCount(batch.count)
    writeArray(batch.columns) { writer, column in writer.writeOptional(column) { $0.write($1) } }
  }

  private mutating func write(_ column: Column) {
    switch column {
    case .integers(let values, let nulls):
      write(UInt8(0))
      write(nulls)
      write(values)
    case .doubles(let values, let nulls):
      write(UInt8(1))
      write(nulls)
      for value in values { write(value) }
    case .decimals(let values, let scale, let nulls):
      write(UInt8(2))
      write(UInt8(scale))
      write(nulls)
      write(values)
    case .texts(let coded, let nulls):
      let texts = coded.withoutCodes
      write(UInt8(3))
      write(nulls)
      write([Int64](count: texts.count) { Int64(texts.range(ofEntry: $0).count) })
      writeRaw(texts.bytes)
    case .bytes: write(column.detached)
    case .values(let values):
      write(UInt8(4))
      for value in values { write(value) }
    }
  }

  private mutating func write(_ nulls: Nulls) { writeArray(nulls.words) { $0.writeFixed($1) } }

  private mutating func write(_ values: [Int64]) {
    let bounds = values.bounds ?? 0...0
    let least = bounds.lowerBound
    let widest = UInt64(bitPattern: bounds.upperBound &- least)
    writeSigned(least)
    switch widest {
    case 0: write(UInt8(0))
    case ...UInt64(UInt8.max): write(values, from: least, as: UInt8.self)
    case ...UInt64(UInt16.max): write(values, from: least, as: UInt16.self)
    case ...UInt64(UInt32.max): write(values, from: least, as: UInt32.self)
    default: write(values, from: least, as: UInt64.self)
    }
  }

  private mutating func write<T: FixedWidthInteger>(_ values: [Int64], from least: Int64, as type: T.Type) {
    write(UInt8(MemoryLayout<T>.size))
    values.mapped { T(truncatingIfNeeded: $0 &- least).littleEndian }.withUnsafeBytes { bytes.append(contentsOf: $0) }
  }
}

extension ByteReader {
  /// A column of equal values takes no bytes, so the count alone says how much memory it takes.
  private static var rowsMax: Int { 1 << 20 }

  package mutating func readBatch() throws(CodingError) -> Batch {
    let count = try readVarint()
    guard count <= UInt64(Self.rowsMax) else { throw .malformed(what: "count of a batch") }
    let columns = try readArray { reader throws(CodingError) in
      try reader.readOptional { reader throws(CodingError) in try reader.readColumn(count: Int(count)) }
    }
    return Batch(count: Int(count), columns: columns)
  }

  private mutating func readColumn(count: Int) throws(CodingError) -> Column {
    switch try readByte() {
    case 0:
      let nulls = try readNulls(count: count)
      return .integers(try readIntegers(count: count), nulls)
    case 1:
      let nulls = try readNulls(count: count)
      guard count <= remaining / 8 else { throw .truncated }
      var values: [Double] = []
      values.reserveCapacity(count)
      for _ in 0..<count { values.append(try readDouble()) }
      return .doubles(values, nulls)
    case 2:
      let scale = Int(try readByte())
      guard scale <= Numeric.smallScaleMax else { throw .malformed(what: "scale of a column") }
      let nulls = try readNulls(count: count)
      let values = try readIntegers(count: count)
      guard !values.contains(.min) else { throw .malformed(what: "decimal of a column") }
      return .decimals(values, scale: scale, nulls)
    case 3:
      let nulls = try readNulls(count: count)
      return .texts(try readTexts(count: count), nulls)
    case 4:
      guard count <= remaining else { throw .truncated }
      var values: [Datum] = []
      values.reserveCapacity(count)
      for _ in 0..<count { values.append(try readDatum()) }
      return .values(values)
    default: throw .malformed(what: "column of a batch")
    }
  }

  private mutating func readNulls(count: Int) throws(CodingError) -> Nulls {
    var nulls = Nulls()
    nulls.words = try readArray(minimumSize: 8) { reader throws(CodingError) in try reader.readFixed() }
    guard nulls.words.count <= (count + 63) / 64 else { throw .malformed(what: "NULLs of a column") }
    return nulls
  }

  private mutating func readIntegers(count: Int) throws(CodingError) -> [Int64] {
    let least = try readSigned()
    switch try readByte() {
    case 0: return [Int64](repeating: least, count: count)
    case 1: return try readIntegers(count: count, from: least, as: UInt8.self)
    case 2: return try readIntegers(count: count, from: least, as: UInt16.self)
    case 4: return try readIntegers(count: count, from: least, as: UInt32.self)
    case 8: return try readIntegers(count: count, from: least, as: UInt64.self)
    default: throw .malformed(what: "width of a column")
    }
  }

  private mutating func readIntegers<T: FixedWidthInteger>(
    count: Int, from least: Int64, as type: T.Type
  ) throws(CodingError) -> [Int64] {
    let width = MemoryLayout<T>.size
    return try readRaw(count: count * width).withUnsafeBytes { bytes in
      [Int64](count: count) { row in
        let value = bytes.loadUnaligned(fromByteOffset: row * width, as: T.self)
        return least &+ Int64(truncatingIfNeeded: T(littleEndian: value))
      }
    }
  }

  private mutating func readTexts(count: Int) throws(CodingError) -> Texts {
    var (ends, end): ([Int], Int) = ([], 0)
    ends.reserveCapacity(count)
    for length in try readIntegers(count: count) {
      guard length >= 0, length <= remaining - end else { throw .malformed(what: "texts of a column") }
      end += Int(length)
      ends.append(end)
    }
    return Texts(bytes: try readRaw(count: end), ends: ends)
  }
}
