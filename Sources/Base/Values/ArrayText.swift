/// The text form of arrays: `{1,NULL,"a b"}`, `{{1,2},{3,4}}`, `[0:1]={5,6}` (PostgreSQL manual, 8.15.6).
enum ArrayText {
  /// - Parameter element: reads one element.
  /// - Throws: 22P02 with PostgreSQL's details, 54000 for too many dimensions; what reading an element throws.
  static func parse(
    _ text: String, of type: TypeKind, delimiter: UInt8, _ element: (String) throws(SQLError) -> Datum
  ) throws(SQLError) -> ArrayValue {
    var reader = ArrayReader(text, delimiter: delimiter)
    let dimensions = try reader.readDimensions()
    var elements = try ValueList(capacity: text.utf8.count > countedBytesMin ? try reader.countElements() : 0)
    // As in PostgreSQL, an error in the array's syntax goes before one of an element.
    var failure: SQLError?
    let counts = try reader.readElements { text in
      guard failure == nil else { return }
      do throws(SQLError) { try elements.append(try text.map(element) ?? .null) } catch { failure = error }
    }
    if let dimensions, dimensions.map(\.count) != counts {
      throw reader.malformed("Specified array dimensions do not match array contents.")
    }
    let shape = counts.isEmpty ? [] : dimensions ?? counts.map { ArrayValue.Dimension(count: $0) }
    try ArrayValue.requireFeasible(shape)
    if let failure { throw failure }
    return ArrayValue(elements.values, of: type, dimensions: shape)
  }

  /// The elements of a longer text are counted first, so that their array is allocated once.
  private static var countedBytesMin: Int { 1 << 20 }

  static func write(
    _ array: ArrayValue, delimiter: UInt8, into bytes: inout [UInt8],
    _ element: (Datum, inout [UInt8]) throws(SQLError) -> Void
  ) throws(SQLError) {
    if array.elements.isEmpty { return bytes.append(contentsOf: "{}".utf8) }
    if array.dimensions.contains(where: { $0.lowerBound != 1 }) {
      for dimension in array.dimensions {
        bytes.append(contentsOf: "[\(dimension.lowerBound):\(dimension.upperBound)]".utf8)
      }
      bytes.append(UInt8(ascii: "="))
    }
    var next = 0
    func writeLevel(_ level: Int, into bytes: inout [UInt8]) throws(SQLError) {
      bytes.append(UInt8(ascii: "{"))
      for index in 0..<array.dimensions[level].count {
        if index > 0 { bytes.append(delimiter) }
        if level + 1 < array.dimensions.count {
          try writeLevel(level + 1, into: &bytes)
          continue
        }
        if array.elements[next].isNull {
          bytes.append(contentsOf: "NULL".utf8)
        } else {
          let start = bytes.count
          try element(array.elements[next], &bytes)
          quote(&bytes, from: start, delimiter: delimiter)
        }
        next += 1
      }
      bytes.append(UInt8(ascii: "}"))
    }
    try writeLevel(0, into: &bytes)
  }

  /// Puts an element in quotes if it could be read as something else.
  private static func quote(_ bytes: inout [UInt8], from start: Int, delimiter: UInt8) {
    let text = bytes[start...]
    let isPlain = !text.contains {
      $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") || $0 == UInt8(ascii: "{") || $0 == UInt8(ascii: "}")
        || $0 == delimiter || $0.isASCIISpace
    }
    if isPlain, !text.isEmpty, !isNull(text) { return }
    var quoted: [UInt8] = [UInt8(ascii: "\"")]
    quoted.reserveCapacity(text.count + 2)
    for byte in text {
      if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { quoted.append(UInt8(ascii: "\\")) }
      quoted.append(byte)
    }
    quoted.append(UInt8(ascii: "\""))
    bytes.replaceSubrange(start..., with: quoted)
  }

  fileprivate static func isNull(_ text: some Collection<UInt8>) -> Bool {
    text.count == 4 && text.elementsEqual("null".utf8) { $0 | 0x20 == $1 }
  }
}

/// Reads the text of one array from the left to the right. States and refusals are those of PostgreSQL's `ArrayCount`.
private struct ArrayReader {
  private enum State {
    case start, levelStarted, elementStarted, quotedCompleted, elementDelimited, levelCompleted, levelDelimited
  }

  private let text: String
  private let bytes: [UInt8]
  private let delimiter: UInt8
  private var position = 0

  init(_ text: String, delimiter: UInt8) {
    self.text = text
    self.delimiter = delimiter
    bytes = Array(text.utf8)
  }

  func malformed(_ detail: String) -> SQLError {
    SQLError(.invalidTextRepresentation, "malformed array literal: \"\(text)\"", detail: detail)
  }

  private func unexpected(_ byte: UInt8) -> SQLError {
    malformed("Unexpected \"\(Character(Unicode.Scalar(byte)))\" character.")
  }

  private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

  private mutating func skipSpaces() { while let byte = current, byte.isASCIISpace { position += 1 } }

  /// `[0:2][3]=`; nil where the text begins with its elements.
  mutating func readDimensions() throws(SQLError) -> [ArrayValue.Dimension]? {
    var dimensions: [ArrayValue.Dimension] = []
    while true {
      skipSpaces()
      guard current == UInt8(ascii: "[") else { break }
      position += 1
      guard dimensions.count < ArrayValue.dimensionCountMax else {
        throw ArrayValue.tooManyDimensions(dimensions.count + 1)
      }
      guard var last = readBound() else {
        throw malformed("\"[\" must introduce explicitly-specified array dimensions.")
      }
      var first = 1
      if current == UInt8(ascii: ":") {
        position += 1
        first = last
        guard let bound = readBound() else { throw malformed("Missing array dimension value.") }
        last = bound
      }
      guard current == UInt8(ascii: "]") else { throw malformed("Missing \"]\" after array dimensions.") }
      position += 1
      guard last >= first else {
        throw SQLError(.arraySubscriptError, "upper bound cannot be less than lower bound")
      }
      guard let count = Int32(exactly: last - first + 1), let lowerBound = Int32(exactly: first) else {
        throw SQLError(
          .programLimitExceeded, "array size exceeds the maximum allowed (\(ArrayValue.elementCountMax))")
      }
      dimensions.append(ArrayValue.Dimension(count: count, lowerBound: lowerBound))
    }
    if dimensions.isEmpty {
      guard current == UInt8(ascii: "{") else {
        throw malformed("Array value must start with \"{\" or dimension information.")
      }
      return nil
    }
    guard current == UInt8(ascii: "=") else { throw malformed("Missing \"=\" after array dimensions.") }
    position += 1
    skipSpaces()
    guard current == UInt8(ascii: "{") else { throw malformed("Array contents must start with \"{\".") }
    return dimensions
  }

  /// Digits with signs, read as C's `atoi` does, but that they end at 32 bits; nil where there are none.
  private mutating func readBound() -> Int? {
    let start = position
    while let byte = current, byte.isASCIIDigit || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "+") {
      position += 1
    }
    if position == start { return nil }
    let isNegative = bytes[start] == UInt8(ascii: "-")
    let digits = bytes[start..<position].dropFirst(bytes[start].isASCIIDigit ? 0 : 1).prefix(while: \.isASCIIDigit)
    let value = digits.reduce(0) { min($0 * 10 + Int($1 - UInt8(ascii: "0")), Int(Int32.max) + 1) }
    return isNegative ? -value : min(value, Int(Int32.max))
  }

  func countElements() throws(SQLError) -> Int {
    var reader = self
    var count = 0
    _ = try reader.readElements { _ in count += 1 }
    return count
  }

  /// - Parameter take: gets each element's text, nil for NULL.
  /// - Returns: the count of each dimension; none where there are no elements.
  mutating func readElements(_ take: (String?) -> Void) throws(SQLError) -> [Int32] {
    var state = State.start
    var depth = 0
    /// At which depth elements stand; known from the first one on.
    var elementDepth: Int?
    var counts = [Int32](repeating: 0, count: ArrayValue.dimensionCountMax)
    var lastCounts = [Int32?](repeating: nil, count: ArrayValue.dimensionCountMax)
    let mismatch = "Multidimensional arrays must have sub-arrays with matching dimensions."

    while true {
      guard let byte = current else { throw malformed("Unexpected end of input.") }
      switch byte {
      case UInt8(ascii: "{"):
        guard state == .start || state == .levelStarted || state == .levelDelimited else { throw unexpected(byte) }
        guard depth < ArrayValue.dimensionCountMax else { throw ArrayValue.tooManyDimensions(depth + 1) }
        counts[depth] = 0
        depth += 1
        state = .levelStarted
        position += 1
      case UInt8(ascii: "}"):
        let isEmptyWhole = depth == 1 && state == .levelStarted
        guard [.elementStarted, .quotedCompleted, .levelCompleted].contains(state) || isEmptyWhole else {
          throw unexpected(byte)
        }
        depth -= 1
        if let last = lastCounts[depth], last != counts[depth] { throw malformed(mismatch) }
        lastCounts[depth] = counts[depth]
        state = .levelCompleted
        position += 1
        if depth == 0 {
          skipSpaces()
          guard current == nil else { throw malformed("Junk after closing right brace.") }
          return Array(counts[..<(elementDepth ?? 0)])
        }
        counts[depth - 1] += 1
      case delimiter:
        guard [.elementStarted, .quotedCompleted, .levelCompleted].contains(state) else { throw unexpected(byte) }
        state = state == .levelCompleted ? .levelDelimited : .elementDelimited
        position += 1
      case _ where byte.isASCIISpace: position += 1
      default:
        guard state == .levelStarted || state == .elementDelimited else {
          throw byte == UInt8(ascii: "\\") && state != .elementStarted
            ? unexpected(byte) : malformed("Unexpected array element.")
        }
        if let elementDepth, elementDepth != depth { throw malformed(mismatch) }
        elementDepth = depth
        counts[depth - 1] += 1
        if byte == UInt8(ascii: "\"") {
          take(try readQuoted())
          state = .quotedCompleted
        } else {
          take(try readPlain())
          state = .elementStarted
        }
      }
    }
  }

  private mutating func readQuoted() throws(SQLError) -> String {
    var content: [UInt8] = []
    position += 1
    while let byte = current {
      position += 1
      if byte == UInt8(ascii: "\"") { return String(decoding: content, as: UTF8.self) }
      if byte == UInt8(ascii: "\\") {
        guard let escaped = current else { break }
        content.append(escaped)
        position += 1
      } else {
        content.append(byte)
      }
    }
    throw malformed("Unexpected end of input.")
  }

  /// Up to a delimiter or a brace, without the blanks around it; nil for NULL.
  private mutating func readPlain() throws(SQLError) -> String? {
    var content: [UInt8] = []
    /// So much of it stays when the blanks at its end go.
    var kept = 0
    var hasEscapes = false
    reading: while let byte = current {
      switch byte {
      case delimiter, UInt8(ascii: "}"): break reading
      case UInt8(ascii: "{"): throw unexpected(byte)
      case UInt8(ascii: "\""): throw malformed("Unexpected array element.")
      case UInt8(ascii: "\\"):
        position += 1
        guard let escaped = current else { throw malformed("Unexpected end of input.") }
        content.append(escaped)
        kept = content.count
        hasEscapes = true
      default:
        content.append(byte)
        if !byte.isASCIISpace { kept = content.count }
      }
      position += 1
    }
    if !hasEscapes, ArrayText.isNull(content.prefix(kept)) { return nil }
    return String(decoding: content.prefix(kept), as: UTF8.self)
  }
}

// MARK: - int2vector and oidvector

extension ArrayText {
  /// Numbers with blanks between them, counted from 0.
  static func parseVector(
    _ text: String, of type: TypeKind, _ element: (String) throws(SQLError) -> Datum
  ) throws(SQLError) -> ArrayValue {
    var elements = ValueList()
    var rest = Array(text.utf8).drop(while: \.isASCIISpace)
    while !rest.isEmpty {
      let part = rest.prefix { !$0.isASCIISpace }
      try elements.append(try element(String(decoding: part, as: UTF8.self)))
      rest = rest[part.endIndex...].drop(while: \.isASCIISpace)
    }
    return ArrayValue(elements.values, of: type, lowerBound: 0)
  }
}
