import Values

/// A text in upper case, with a position from which the phonetic codes look around. Only the letters of ASCII count.
struct SpelledWord {
  let bytes: [UInt8]
  var place = 0
  /// What stands beyond the end.
  var filler: UInt8 = 0

  init(_ text: String) { bytes = Array(text.asciiUppercased.utf8) }

  subscript(offset: Int) -> Unicode.Scalar {
    Unicode.Scalar(place + offset < 0 ? 0 : place + offset < bytes.count ? bytes[place + offset] : filler)
  }

  /// Whether one of the spellings begins so far from the position.
  func has(_ offset: Int, _ spellings: String...) -> Bool {
    spellings.contains { $0.unicodeScalars.enumerated().allSatisfy { self[offset + $0.offset] == $0.element } }
  }

  func has(_ offset: Int, oneOf letters: String) -> Bool { letters.unicodeScalars.contains(self[offset]) }
  func hasLetter(_ offset: Int) -> Bool { self[offset] >= "A" && self[offset] <= "Z" }
}

/// Lawrence Philips' Metaphone (1990), in the variant that `fuzzystrmatch` has. `0` stands for "th", and `X` for "sh".
func metaphone(_ text: String, length: Int) throws(SQLError) -> String {
  if text.isEmpty { return "" }
  guard text.utf8.count <= 255, length <= 255 else {
    let subject = text.utf8.count > 255 ? "argument" : "output"
    throw SQLError(.invalidParameterValue, "\(subject) exceeds the maximum length of 255 bytes")
  }
  guard length > 0 else { throw SQLError("2200F", "output cannot be empty string") }
  var word = SpelledWord(text)
  while word.place < word.bytes.count, !word.hasLetter(0) { word.place += 1 }
  var code = ""
  var sound = word.initialSound
  while word.place < word.bytes.count {
    let next = sound ?? word.sound
    code += next.code
    word.place += next.letters
    sound = nil
  }
  return String(code.prefix(length))
}

extension SpelledWord {
  private static let vowels = "AEIOU"

  /// Nil where the start of a word makes no difference.
  fileprivate var initialSound: (code: String, letters: Int)? {
    if has(0, "AE", "GN", "KN", "PN", "WH", "WR") { return (String(self[1]), 2) }
    if has(0, "X") { return ("S", 1) }
    return has(0, oneOf: Self.vowels) ? (String(self[0]), 1) : nil
  }

  /// The code at the position, and how many letters it stands for.
  fileprivate var sound: (code: String, letters: Int) {
    if self[0] == self[-1], self[0] != "C" { return ("", 1) }
    let isSoft = has(1, oneOf: "EIY")
    let precedesVowel = has(1, oneOf: Self.vowels)
    switch self[0] {
    case "B": return (has(-1, "M") ? "" : "B", 1)
    case "C" where isSoft: return (has(1, "IA") ? "X" : has(-1, "S") ? "" : "S", 1)
    case "C" where has(1, "H"): return (has(2, "R") || has(-1, "S") ? "K" : "X", 2)
    case "C", "Q": return ("K", 1)
    case "D": return has(1, "GE", "GI", "GY") ? ("J", 2) : ("T", 1)
    case "G" where has(1, "H"): return has(-3, oneOf: "BDH") || has(-4, "H") ? ("", 1) : ("F", 2)
    case "G" where has(1, "N"): return (!hasLetter(2) || has(2, "ED") ? "" : "K", 1)
    case "G": return (isSoft ? "J" : "K", 1)
    case "H": return (precedesVowel && !has(-1, oneOf: "CGPST") ? "H" : "", 1)
    case "K": return (has(-1, "C") ? "" : "K", 1)
    case "P": return (has(1, "H") ? "F" : "P", 1)
    case "S" where has(1, "IO", "IA"), "T" where has(1, "IO", "IA"): return ("X", 1)
    case "S": return has(1, "H") ? ("X", 2) : has(1, "CHW") ? ("X", 3) : ("S", 1)
    case "T": return has(1, "H") ? ("0", 2) : ("T", 1)
    case "V": return ("F", 1)
    case "W", "Y": return (precedesVowel ? String(self[0]) : "", 1)
    case "X": return ("KS", 1)
    case "Z": return ("S", 1)
    default: return (has(0, oneOf: "FJLMNR") ? String(self[0]) : "", 1)
    }
  }
}
