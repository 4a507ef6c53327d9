import Expressions
import Mutants
import Values

extension SQLError {
  static let negativeSubstring = SQLError("22011", "negative substring length not allowed")
}

extension String {
  var scalars: Scalars { Array(unicodeScalars) }

  /// This text so many times. Copies what is there already, so it takes no step for each time.
  func repeated(_ count: Int) -> String {
    let total = utf8.count * count
    return String(unsafeUninitializedCapacity: total) { bytes in
      guard total > 0 else { return 0 }
      var filled = bytes.update(fromContentsOf: utf8)
      while filled < total {
        let next = min(filled, total - filled)
        filled = bytes[filled...].update(fromContentsOf: bytes[..<next])
      }
      return total
    }
  }

  init(scalars: some Sequence<Unicode.Scalar>) {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(scalars.underestimatedCount)
    for scalar in scalars {
      if scalar.isASCII { bytes.append(UInt8(ascii: scalar)) } else { UTF8.encode(scalar) { bytes.append($0) } }
    }
    self.init(decoding: bytes, as: UTF8.self)
  }

  /// The code points at these places, as far as it has them.
  fileprivate func part(_ places: Range<Int>) -> String {
    var text = self
    return text.withUTF8 { bytes in
      func offset(_ count: Int, behind start: Int) -> Int {
        if count >= bytes.count - start { return bytes.count }
        var (offset, left) = (start, count)
        while left > 0, offset < bytes.count {
          repeat { offset += 1 } while offset < bytes.count && UTF8.isContinuation(bytes[offset])
          left -= 1
        }
        return offset
      }
      let start = offset(places.lowerBound, behind: 0)
      return String(
        decoding: UnsafeBufferPointer(rebasing: bytes[start..<offset(places.count, behind: start)]), as: UTF8.self)
    }
  }
}

/// The part of a sequence that `substring(… from start for length)` means: positions count from 1, and those before 1
/// use up the length.
func substringRange(count: Int, from start: Int, length: Int?) throws(SQLError) -> Range<Int> {
  guard let length else { return min(max(start - 1, 0), count)..<count }
  if length < 0 { throw .negativeSubstring }
  // Both come from 32 bits: the sum fits.
  let end = min(max(start + length - 1, 0), count)
  return min(max(start - 1, 0), end)..<end
}

// Case is mapped one code point to one, as the C library does it.

func lowercase(_ text: String, _ letters: Letters = .unicode) -> String {
  if letters == .ascii { return text.asciiLowercased }
  return text.utf8.allSatisfy { $0 < 0x80 } ? text.lowercased() : String(scalars: text.unicodeScalars.map(foldDown))
}

func uppercase(_ text: String, _ letters: Letters = .unicode) -> String {
  if letters == .ascii { return text.asciiUppercased }
  return text.utf8.allSatisfy { $0 < 0x80 } ? text.uppercased() : String(scalars: text.unicodeScalars.map(foldUp))
}

/// The bytes for each code point of a result that grows: four, in an array that has both buffers while it doubles its capacity.
let growingScalarsFactor = 12

private func replace(_ text: Scalars, _ from: Scalars, with to: Scalars) throws(SQLError) -> String {
  if from.isEmpty { return String(scalars: text) }
  let needle = Needle(from)
  var (result, start) = (Scalars(), 0)
  var claim = MemoryClaim()
  defer { claim.end() }
  while let match = needle.first(in: text, from: start) {
    result += text[start..<match]
    result += to
    start = match + from.count
    try claim.cover(result: result.count, factor: growingScalarsFactor)
  }
  result += text[start...]
  return String(scalars: result)
}

private func splitPart(_ text: Scalars, _ delimiter: Scalars, _ field: Int) throws(SQLError) -> String {
  if field == 0 { throw SQLError(.invalidParameterValue, "field position must not be zero") }
  if delimiter.isEmpty { return field == 1 || field == -1 ? String(scalars: text) : "" }
  let needle = Needle(delimiter)
  func start(after start: Int) -> Int? { needle.first(in: text, from: start).map { $0 + delimiter.count } }
  var index = field - 1
  if field < 0 {
    index = field
    for _ in sequence(first: 0, next: start(after:)) { index += 1 }
    if index < 0 { return "" }
  }
  var first = 0
  for _ in 0..<index {
    guard let next = start(after: first) else { return "" }
    first = next
  }
  return String(scalars: text[first..<(needle.first(in: text, from: first) ?? text.count)])
}

private func pad(_ text: Scalars, to length: Int, with fill: Scalars, left: Bool) throws(SQLError) -> String {
  let length = max(length, 0)
  if length > resultBytesMax / 4 { throw .resultTooLarge }
  if text.count >= length { return String(scalars: text[..<length]) }
  if fill.isEmpty { return String(scalars: text) }
  var claim = try MemoryClaim(length * growingScalarsFactor)
  defer { claim.end() }
  let padding = (0..<length - text.count).map { fill[$0 % fill.count] }
  return String(scalars: left ? padding + text : text + padding)
}

private func overlay(_ text: Scalars, _ new: Scalars, from start: Int, length: Int) throws(SQLError) -> String {
  if start <= 0 { throw .negativeSubstring }
  guard Int32(exactly: start + length) != nil else { throw IntegerWidth.four.outOfRange }
  let head = try substringRange(count: text.count, from: 1, length: start - 1)
  let tail = min(max(start - 1 + length, 0), text.count)
  return String(scalars: text[head] + new + text[tail...])
}

private enum TrimSide { case left, right, both }

private func trim<Element: Hashable>(_ text: [Element], _ set: Set<Element>, _ side: TrimSide) -> ArraySlice<Element> {
  var slice = text[...]
  if side != .right { slice = slice.drop { set.contains($0) } }
  if side != .left { while let last = slice.last, set.contains(last) { slice.removeLast() } }
  return slice
}

extension FunctionLibrary {
  private mutating func text(_ routine: Routine, _ body: @escaping @Sendable (String) throws(SQLError) -> String) {
    unary(routine) { (a) throws(SQLError) -> Datum in .text(try body(try a.string())) }
  }

  mutating func defineTextFunctions() {
    unary("textlen") { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.string().unicodeScalars.count))
    }
    unary("bpcharlen") { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.string().withoutTrailingBlanks.unicodeScalars.count))
    }
    unary("textoctetlen", "bpcharoctetlen") { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.string().utf8.count))
    }
    unary(1811) { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.string().utf8.count * 8))
    }
    text("lower") { lowercase($0) }
    text("upper") { uppercase($0) }
    text("initcap") { value in
      var isInside = false
      return String(
        scalars: value.unicodeScalars.flatMap { scalar -> Scalars in
          let mapped = isInside ? lowercase(String(scalar)) : uppercase(String(scalar))
          isInside = ScalarSet.holds(.alnum, scalar)
          return mapped.scalars
        })
    }
    text("text_reverse") { String(scalars: $0.unicodeScalars.reversed()) }

    general("text_substr") { (arguments, _) throws(SQLError) -> Datum in
      let range = try substringRange(
        count: .max, from: try arguments.argument(1).int4(), length: try arguments.argument(2).int4())
      return .text(try arguments[0].string().part(range))
    }
    binary("text_substr_no_len") { (a, b) throws(SQLError) -> Datum in
      .text(try a.string().part(try substringRange(count: .max, from: try b.int4(), length: nil)))
    }
    binary("text_left") { (a, b) throws(SQLError) -> Datum in
      let (value, count) = (try a.string(), try b.int4())
      return .text(value.part(0..<(count < 0 ? max(0, value.unicodeScalars.count + count) : count)))
    }
    binary("text_right") { (a, b) throws(SQLError) -> Datum in
      let (value, count) = (try a.string(), try b.int4())
      return .text(value.part((count < 0 ? -count : max(0, value.unicodeScalars.count - count))..<Int.max))
    }

    let trims: [(one: Routine, two: Routine, bytes: Routine, TrimSide)] = [
      ("ltrim1", "ltrim", "bytealtrim", .left), ("rtrim1", "rtrim", "byteartrim", .right),
      ("btrim1", "btrim", "byteatrim", .both),
    ]
    for (one, two, bytes, side) in trims {
      text(one) { String(scalars: trim($0.scalars, [" "], side)) }
      binary(two) { (a, b) throws(SQLError) -> Datum in
        .text(String(scalars: trim(try a.string().scalars, Set(try b.string().unicodeScalars), side)))
      }
      binary(bytes) { (a, b) throws(SQLError) -> Datum in
        .bytes(Array(trim(try a.byteArray(), Set(try b.byteArray()), side)))
      }
    }
    let pads: [(two: Routine, three: Routine, left: Bool)] = [(879, "lpad", true), (880, "rpad", false)]
    for (two, three, left) in pads {
      binary(two) { (a, b) throws(SQLError) -> Datum in
        .text(try pad(try a.string().scalars, to: try b.int4(), with: [" "], left: left))
      }
      general(three) { (arguments, _) throws(SQLError) -> Datum in
        .text(
          try pad(
            try arguments.argument(0).string().scalars, to: try arguments.argument(1).int4(),
            with: try arguments.argument(2).string().scalars, left: left))
      }
    }
    binary("textpos") { (a, b) throws(SQLError) -> Datum in
      let match = Needle(try b.string().scalars).first(in: try a.string().scalars)
      return .int4(Int32(clamping: match.map { $0 + 1 } ?? 0))
    }
    general("replace_text") { (arguments, _) throws(SQLError) -> Datum in
      .text(
        try replace(
          try arguments.argument(0).string().scalars, try arguments.argument(1).string().scalars,
          with: try arguments.argument(2).string().scalars))
    }
    general("split_part") { (arguments, _) throws(SQLError) -> Datum in
      .text(
        try splitPart(
          try arguments.argument(0).string().scalars, try arguments.argument(1).string().scalars,
          try arguments.argument(2).int4()))
    }
    binary("repeat") { (a, b) throws(SQLError) -> Datum in
      let (value, count) = (try a.string(), max(0, try b.int4()))
      guard !value.isEmpty else { return .text("") }
      guard count <= resultBytesMax / value.utf8.count else { throw .resultTooLarge }
      var claim = try MemoryClaim(count * value.utf8.count)
      defer { claim.end() }
      return .text(value.repeated(count))
    }
    unary("ascii") { (a) throws(SQLError) -> Datum in
      .int4(Int32(bitPattern: try a.string().unicodeScalars.first?.value ?? 0))
    }
    unary("chr") { (a) throws(SQLError) -> Datum in
      let code = try a.int4()
      if code == 0 { throw SQLError(.programLimitExceeded, "null character not permitted") }
      if code < 0 { throw SQLError(.invalidParameterValue, "character number must be positive") }
      guard let scalar = UInt32(exactly: code).flatMap(Unicode.Scalar.init) else {
        throw SQLError(.programLimitExceeded, "requested character too large for encoding: \(code)")
      }
      return .text(String(scalar))
    }
    unary("to_hex32") { (a) throws(SQLError) -> Datum in
      .text(String(UInt32(truncatingIfNeeded: try a.int4()), radix: 16))
    }
    unary("to_hex64") { (a) throws(SQLError) -> Datum in
      .text(String(UInt64(bitPattern: try a.integer()), radix: 16))
    }
    general("translate") { (arguments, _) throws(SQLError) -> Datum in
      let to = try arguments.argument(2).string().scalars
      var map: [Unicode.Scalar: Unicode.Scalar?] = [:]
      for (index, scalar) in try arguments.argument(1).string().unicodeScalars.enumerated() where map[scalar] == nil {
        map[scalar] = .some(index < to.count ? to[index] : nil)
      }
      return .text(
        String(scalars: try arguments.argument(0).string().unicodeScalars.compactMap { map[$0] ?? $0 }))
    }
    binary("text_starts_with") { (a, b) throws(SQLError) -> Datum in
      .bool(try a.string().utf8.starts(with: try b.string().utf8))
    }
    general("textoverlay") { (arguments, _) throws(SQLError) -> Datum in
      .text(
        try overlay(
          try arguments.argument(0).string().scalars, try arguments.argument(1).string().scalars,
          from: try arguments.argument(2).int4(), length: try arguments.argument(3).int4()))
    }
    general("textoverlay_no_len") { (arguments, _) throws(SQLError) -> Datum in
      let new = try arguments.argument(1).string().scalars
      return .text(
        try overlay(
          try arguments.argument(0).string().scalars, new, from: try arguments.argument(2).int4(), length: new.count))
    }
    unary("md5_text") { (a) throws(SQLError) -> Datum in
      .text(hexadecimal(try DigestAlgorithm.md5(Array(try a.string().utf8))))
    }
    defineTextAssembly()
  }
}
