import Values

/// Takes the marks, words and numbers of a text. Each step skips the blanks before it.
struct ShapeScanner {
  private let bytes: [UInt8]
  private var place = 0

  init(_ text: String, in workspace: Workspace) throws {
    // A single token may be as long as the text, and is copied twice.
    try workspace.reserve(bytes: 3 * text.utf8.count)
    bytes = Array(text.utf8)
  }

  var rest: ArraySlice<UInt8> { bytes[place...] }

  var next: UInt8? {
    mutating get {
      while place < bytes.count, bytes[place] == 0x20 || (9...13).contains(bytes[place]) { place += 1 }
      return rest.first
    }
  }

  /// Up to 40 bytes before the next one, for a message.
  var recent: String { String(decoding: bytes[..<min(place + 2, bytes.count)].suffix(40), as: UTF8.self) }

  /// - Parameter word: in upper case. The text may have it in either.
  mutating func take(_ word: String) -> Bool {
    guard next != nil, rest.starts(with: word.utf8, by: { $0 == $1 || $0 == $1 | 0x20 && (0x41...0x5a).contains($1) })
    else {
      return false
    }
    place += word.utf8.count
    return true
  }

  /// All up to a mark, which it takes, too.
  mutating func text(before mark: Unicode.Scalar) -> String? {
    guard let end = rest.firstIndex(of: UInt8(ascii: mark)) else { return nil }
    defer { place = end + 1 }
    return String(decoding: bytes[place..<end], as: UTF8.self)
  }

  /// All up to the next blank or mark.
  mutating func token() -> String {
    _ = next
    let token = rest.prefix { $0 > 0x20 && !"(),;[]".utf8.contains($0) }
    place += token.count
    return String(decoding: token, as: UTF8.self)
  }

  /// A decimal number, or NaN. Anything else stays.
  mutating func number() -> Double? {
    let start = place
    let text = token()
    if text.utf8.allSatisfy({ $0 <= 0x39 || $0 | 0x20 == 0x65 }), !text.hasPrefix("+"), let value = Double(text) {
      return value
    }
    if text.lowercased() == "nan" { return .nan }
    place = start
    return nil
  }
}

extension Double {
  /// The shortest text that stands for it, rounded to at most so many decimals. Only a very large or small number has an exponent.
  func text(decimals: Int) -> String {
    guard isFinite else { return isNaN ? "NaN" : self < 0 ? "-Infinity" : "Infinity" }
    let halves = magnitude.description.split(separator: "e")
    let sides = halves[0].split(separator: ".")
    var digits = Array(sides.joined().utf8).map { $0 - 0x30 }
    // The number of digits before the point.
    var whole = sides[0].utf8.count + (halves.count > 1 ? Int(halves[1]) ?? 0 : 0)
    let zeros = digits.prefix { $0 == 0 }.count
    digits.removeFirst(zeros)
    whole -= zeros
    let hasExponent = self != 0 && (magnitude <= 1e-8 || magnitude >= 1e15)
    let kept = (hasExponent ? 1 : whole) + Swift.min(Swift.max(decimals, 0), 400)
    if Self.round(&digits, toCount: kept) { whole += 1 }
    while digits.last == 0 { digits.removeLast() }
    if digits.isEmpty { return "0" }
    let point = hasExponent ? 1 : whole
    let padded =
      [UInt8](repeating: 0, count: Swift.max(0, 1 - point)) + digits
      + repeatElement(0, count: Swift.max(0, point - digits.count))
    var text = padded.map { $0 + 0x30 }
    if text.count > Swift.max(1, point) { text.insert(0x2e, at: Swift.max(1, point)) }
    let exponent = hasExponent ? (whole > 0 ? "e+" : "e") + String(whole - 1) : ""
    return (self < 0 ? "-" : "") + String(decoding: text, as: UTF8.self) + exponent
  }

  /// A tie goes to the even digit.
  /// - Returns: whether a new digit leads.
  private static func round(_ digits: inout [UInt8], toCount count: Int) -> Bool {
    guard count < digits.count else { return false }
    let dropped = count < 0 ? [0] : Array(digits[count...])
    digits = Array(digits.prefix(Swift.max(0, count)))
    let isTie = dropped[0] == 5 && dropped.dropFirst().allSatisfy { $0 == 0 }
    guard isTie ? (digits.last ?? 0) % 2 == 1 : dropped[0] >= 5 else { return false }
    while digits.last == 9 { digits.removeLast() }
    guard let last = digits.popLast() else {
      digits = [1]
      return true
    }
    digits.append(last + 1)
    return false
  }
}
