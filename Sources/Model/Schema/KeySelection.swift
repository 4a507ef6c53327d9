import Coding
import Keys

/// Which rows of a table a read or a mutation looks at.
package enum KeySelection: Hashable, Sendable {
  /// These document keys, sorted, each once. Missing ones are skipped.
  case points([[UInt8]])
  /// These ranges, sorted and disjoint.
  case ranges([KeyRange])

  package var firstKey: [UInt8]? {
    switch self {
    case .points(let keys): keys.first
    case .ranges(let ranges): ranges.first?.lower
    }
  }
}

extension KeySelection {
  /// The same keys as ranges.
  package var asRanges: [KeyRange] {
    switch self {
    case .points(let keys): keys.map { KeyRange(lower: $0, upper: $0 + [0]) }
    case .ranges(let ranges): ranges
    }
  }
}

extension KeySelection {
  /// - Parameter scope: ranges in key order that do not overlap.
  package func isWithin(_ scope: [KeyRange]) -> Bool {
    func isCovered(_ range: KeyRange) -> Bool {
      let place = scope.count(endingBy: range.lower)
      return range.isEmpty
        || place < scope.count && !KeyRange.isLess(range.lower, scope[place].lower)
          && !KeyRange.isLess(scope[place].upper, range.upper)
    }
    switch self {
    case .points(let keys): return keys.allSatisfy { scope.contains($0) }
    case .ranges(let ranges): return ranges.allSatisfy(isCovered)
    }
  }
}

extension ByteWriter {
  package mutating func write(_ range: KeyRange) {
    write(range.lower)
    write(range.upper)
  }

  package mutating func write(_ selection: KeySelection) {
    switch selection {
    case .points(let keys):
      write(UInt8(1))
      writeArray(keys) { $0.write($1) }
    case .ranges(let ranges):
      write(UInt8(2))
      writeArray(ranges) { $0.write($1) }
    }
  }
}

extension ByteReader {
  package mutating func readKeyRange() throws(CodingError) -> KeyRange {
    KeyRange(lower: try readBytes(), upper: try readBytes())
  }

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
      let ranges = try readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readKeyRange() }
      guard ranges.allSatisfy({ !KeyRange.isLess($0.upper, $0.lower) }),
        zip(ranges, ranges.dropFirst()).allSatisfy({ !KeyRange.isLess($1.lower, $0.upper) })
      else {
        throw .malformed(what: "order of key ranges")
      }
      return .ranges(ranges)
    default: throw .malformed(what: "key selection")
    }
  }
}
