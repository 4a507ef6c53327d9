import Expressions
import Values

/// The extension `fuzzystrmatch`.
extension BuiltinFunction {
  static let ofFuzzyMatching: [FunctionSignature] = {
    func make(_ id: UInt32, _ name: String, texts: Int, integers: Int = 0, _ result: TypeKind) -> FunctionSignature {
      let arguments = [TypeKind](repeating: .text, count: texts) + [TypeKind](repeating: .int4, count: integers)
      return FunctionSignature(
        id: FunctionID(id), name: name, kind: .function, argumentTypes: arguments, variadicType: nil,
        returnType: result, isStrict: true, volatility: .immutable)
    }
    return [
      make(15_950, "levenshtein", texts: 2, .int4), make(15_951, "levenshtein", texts: 2, integers: 3, .int4),
      make(15_952, "levenshtein_less_equal", texts: 2, integers: 1, .int4),
      make(15_953, "levenshtein_less_equal", texts: 2, integers: 4, .int4),
      make(15_954, "soundex", texts: 1, .text), make(15_955, "text_soundex", texts: 1, .text),
      make(15_956, "difference", texts: 2, .int4),
      make(15_957, "metaphone", texts: 1, integers: 1, .text), make(15_958, "dmetaphone", texts: 1, .text),
      make(15_959, "dmetaphone_alt", texts: 1, .text),
    ]
  }()
}

extension FunctionLibrary {
  mutating func defineFuzzyMatching() {
    general(15_950, 15_951, 15_952, 15_953) { (arguments, _) throws(SQLError) in
      var numbers: [Int] = []
      for argument in arguments.dropFirst(2) { numbers.append(Int(try argument.int4())) }
      let limit = numbers.count % 3 == 1 ? numbers.removeLast() : -1
      let distance = try editDistance(
        from: try arguments.argument(0).string(), to: try arguments.argument(1).string(),
        costs: numbers.count == 3 ? (numbers[0], numbers[1], numbers[2]) : (1, 1, 1))
      return .int4(Int32(clamping: limit < 0 ? distance : min(distance, limit + 1)))
    }
    unary(15_954, 15_955) { (text) throws(SQLError) in
      .text(String(decoding: soundex(try text.string()), as: UTF8.self))
    }
    binary(15_956) { (a, b) throws(SQLError) in
      .int4(Int32(zip(soundex(try a.string()), soundex(try b.string())).count { $0 == $1 }))
    }
    binary(15_957) { (text, length) throws(SQLError) in
      .text(try metaphone(try text.string(), length: try length.int4()))
    }
    unary(15_958) { (text) throws(SQLError) in .text(DoubleMetaphone.code(of: try text.string(), isAlternate: false)) }
    unary(15_959) { (text) throws(SQLError) in .text(DoubleMetaphone.code(of: try text.string(), isAlternate: true)) }
  }
}

private let characterCountMax = 255

private func editDistance(
  from source: String, to target: String, costs: (insertion: Int, deletion: Int, substitution: Int)
) throws(SQLError) -> Int {
  let (old, new) = (Array(source.unicodeScalars), Array(target.unicodeScalars))
  if old.isEmpty || new.isEmpty { return new.count * costs.insertion + old.count * costs.deletion }
  guard max(old.count, new.count) <= characterCountMax else {
    throw SQLError(
      .invalidParameterValue, "levenshtein argument exceeds maximum length of \(characterCountMax) characters")
  }
  // The distances from a prefix of the source to each prefix of the target.
  var distances = (0...new.count).map { $0 * costs.insertion }
  for character in old {
    var diagonal = distances[0]
    distances[0] += costs.deletion
    for place in new.indices {
      let substituted = diagonal + (character == new[place] ? 0 : costs.substitution)
      diagonal = distances[place + 1]
      distances[place + 1] = min(substituted, diagonal + costs.deletion, distances[place] + costs.insertion)
    }
  }
  return distances[new.count]
}

/// The first letter and three digits; empty for a text without letters.
private func soundex(_ text: String) -> [UInt8] {
  let groups = ["bfpv", "cgjkqsxz", "dt", "l", "mn", "r"]
  let (letters, zero) = (UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0"))
  func code(_ byte: UInt8) -> UInt8 {
    letters.contains(byte) ? zero + (groups.firstIndex { $0.utf8.contains(byte) }.map { UInt8($0 + 1) } ?? 0) : byte
  }
  let bytes = Array(text.asciiLowercased.utf8).drop { !letters.contains($0) }
  guard let first = bytes.first else { return [] }
  var result = [first - 32]
  for (before, byte) in zip(bytes, bytes.dropFirst()) where result.count < 4 && letters.contains(byte) {
    if code(byte) != code(before), code(byte) != zero { result.append(code(byte)) }
  }
  return result + [UInt8](repeating: zero, count: 4 - result.count)
}
