import Coding
import Keys
import Values

// The keys and rows that reads and mutations carry.

extension ByteWriter {

  package mutating func write(_ selection: KeySelection) {
    switch selection {
    case .points(let keys):
      write(UInt8(1))
      writeArray(keys) { $0.write($1) }
    case .ranges(let ranges):
      write(UInt8(2))
      writeArray(ranges) { $1.write(to: &$0) }
    }
  }

  /// A batch of rows. They need not have the same number of columns.
  package mutating func write(_ rows: [Row]) {
    writeArray(rows) { writer, row in writer.writeArray(row) { $0.write($1) } }
  }
}

extension ByteReader {

  /// - Throws: `malformed` where keys are not sorted and different, or ranges not sorted and disjoint: what executes them
  ///   relies on it.
  package mutating func readKeySelection() throws(CodingError) -> KeySelection {
    switch try readByte() {
    case 1:
      let keys = try readArray { reader throws(CodingError) in try reader.readBytes() }
      guard zip(keys, keys.dropFirst()).allSatisfy({ KeyRange.isLess($0, $1) }) else {
        throw .malformed(what: "order of keys")
      }
      return .points(keys)
    case 2:
      let ranges = try readArray(minimumSize: 2) { reader throws(CodingError) in try KeyRange(from: &reader) }
      guard ranges.allSatisfy({ !KeyRange.isLess($0.upper, $0.lower) }),
        zip(ranges, ranges.dropFirst()).allSatisfy({ !KeyRange.isLess($1.lower, $0.upper) })
      else {
        throw .malformed(what: "order of key ranges")
      }
      return .ranges(ranges)
    default: throw .malformed(what: "key selection")
    }
  }

  package mutating func readRows() throws(CodingError) -> [Row] {
    try readArray { reader throws(CodingError) in
      try reader.readArray { reader throws(CodingError) in try reader.readDatum() }
    }
  }
}

extension KeySelection: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readKeySelection() }
  package func write(to writer: inout ByteWriter) { writer.write(self) }
}
