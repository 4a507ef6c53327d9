/// Lawrence Philips' Double Metaphone (2000): a code for the usual English pronunciation of a name, and one for a foreign one.
struct DoubleMetaphone {
  /// What some letters add to the two codes.
  private struct Sound {
    let primary: String
    let alternate: String
    let letters: Int

    init(_ primary: String, or alternate: String? = nil, _ letters: Int = 1) {
      self.primary = primary
      self.alternate = alternate ?? primary
      self.letters = letters
    }
  }

  private var word: SpelledWord
  private let isSlavicOrGermanic: Bool

  static func code(of text: String, isAlternate: Bool) -> String {
    var reader = DoubleMetaphone(text)
    var code = reader.word.has(0, "X") ? "S" : ""
    if reader.word.has(0, "GN", "KN", "PN", "WR", "PS", "X") { reader.word.place = 1 }
    while code.utf8.count < 4, reader.remaining > 0 {
      let sound = reader.sound
      code += isAlternate ? sound.alternate : sound.primary
      reader.word.place += sound.letters
    }
    return String(code.prefix(4))
  }

  private init(_ text: String) {
    word = SpelledWord(text)
    word.filler = UInt8(ascii: " ")
    isSlavicOrGermanic = zip(word.bytes, word.bytes.dropFirst() + [0]).contains {
      $0 == UInt8(ascii: "W") || $0 == UInt8(ascii: "K") || ($0 == UInt8(ascii: "C") && $1 == UInt8(ascii: "Z"))
    }
  }

  /// With the letter at the position.
  private var remaining: Int { word.bytes.count - word.place }
  private var isFirst: Bool { word.place == 0 }
  private var hasGermanicStart: Bool { word.has(-word.place, "VAN ", "VON ", "SCH") }
  private func isVowel(_ offset: Int) -> Bool { word.has(offset, oneOf: "AEIOUY") }
  /// The count of letters, where one of some followers merges with the letter at the position.
  private func merging(_ followers: String) -> Int { word.has(1, oneOf: followers) ? 2 : 1 }

  private var sound: Sound {
    switch word[0] {
    case "A", "E", "I", "O", "U", "Y": return Sound(isFirst ? "A" : "")
    case "B": return Sound("P", merging("B"))
    case "C": return soundOfC
    case "D" where word.has(1, "G"): return word.has(2, oneOf: "IEY") ? Sound("J", 3) : Sound("TK", 2)
    case "D": return Sound("T", merging("TD"))
    case "F", "K", "N": return Sound(String(word[0]), merging(String(word[0])))
    case "G": return word.has(1, "H") ? soundOfGH : soundOfG
    case "H": return (isFirst || isVowel(-1)) && isVowel(1) ? Sound("H", 2) : Sound("")
    case "J": return soundOfJ
    case "L":
      let endsInAOrO = word.has(remaining - 2, "AS", "OS") || word.has(remaining - 1, oneOf: "AO")
      let isSpanish =
        (remaining == 3 && word.has(-1, "ILLO", "ILLA")) || (word.has(-1, "ALLE") && (endsInAOrO || remaining == 3))
      return Sound("L", or: isSpanish ? "" : "L", merging("L"))
    case "M": return Sound("M", word.has(-1, "UMB") && (remaining == 2 || word.has(2, "ER")) ? 2 : merging("M"))
    case "P": return word.has(1, "H") ? Sound("F", 2) : Sound("P", merging("PB"))
    case "Q": return Sound("K", merging("Q"))
    case "R":
      let isFrench = remaining == 1 && !isSlavicOrGermanic && word.has(-2, "IE") && !word.has(-4, "ME", "MA")
      return Sound(isFrench ? "" : "R", or: "R", merging("R"))
    case "S": return soundOfS
    case "T" where word.has(1, "ION", "IA", "CH"): return Sound("X", 3)
    case "T" where word.has(1, "H", "TH"):
      return Sound(word.has(2, "OM", "AM") || hasGermanicStart ? "T" : "0", or: "T", 2)
    case "T": return Sound("T", merging("TD"))
    case "V": return Sound("F", merging("V"))
    case "W": return soundOfW
    case "X": return Sound(remaining == 1 && word.has(-2, "AU", "OU") ? "" : "KS", merging("CX"))
    case "Z" where word.has(1, "H"): return Sound("J", 2)
    case "Z":
      let isHard = word.has(1, "ZO", "ZI", "ZA") || (isSlavicOrGermanic && !isFirst && !word.has(-1, "T"))
      return Sound("S", or: isHard ? "TS" : "S", merging("Z"))
    // `fuzzystrmatch` takes these bytes for the Ç and the Ñ of Latin-1, in any encoding.
    case "\u{c7}": return Sound("S")
    case "\u{d1}": return Sound("N")
    default: return Sound("")
    }
  }

  private var soundOfC: Sound {
    if word.place > 1, !isVowel(-2), word.has(-1, "ACH"), !word.has(2, oneOf: "IE") || word.has(-2, "BACHER", "MACHER")
    {
      return Sound("K", 2)
    }
    if isFirst, word.has(0, "CAESAR") { return Sound("S", 2) }
    if word.has(1, "H") { return soundOfCH }
    if word.has(1, "Z"), !word.has(-2, "WI") { return Sound("S", or: "X", 2) }
    if word.has(1, "CIA") { return Sound("X", 3) }
    if word.has(1, "C"), !(word.place == 1 && word.has(-1, "M")) {
      guard word.has(2, oneOf: "IEH"), !word.has(2, "HU") else { return Sound("K", 2) }
      return Sound((word.place == 1 && word.has(-1, "A")) || word.has(-1, "UCCEE", "UCCES") ? "KS" : "X", 3)
    }
    if word.has(1, oneOf: "KGQ") { return Sound("K", 2) }
    if word.has(1, oneOf: "IEY") { return Sound("S", or: word.has(1, "IO", "IE", "IA") ? "X" : "S", 2) }
    return Sound("K", word.has(1, " C", " Q", " G") ? 3 : word.has(1, "CE", "CI") ? 1 : merging("C"))
  }

  private var soundOfCH: Sound {
    if !isFirst, word.has(2, "AE") { return Sound("K", or: "X", 2) }
    let isGreek = isFirst && word.has(2, "ARAC", "ARIS", "OR", "YM", "EM") && !word.has(2, "ORE")
    let precedesConsonant = (isFirst || word.has(-1, oneOf: "AOUE")) && word.has(2, oneOf: "LRNMBHFVW ")
    if isGreek || precedesConsonant || hasGermanicStart || word.has(2, "IA", "T", "S")
      || word.has(-2, "ORCHES", "ARCHIT", "ORCHID")
    {
      return Sound("K", 2)
    }
    return isFirst ? Sound("X", 2) : Sound(word.has(-word.place, "MC") ? "K" : "X", or: "K", 2)
  }

  private var soundOfGH: Sound {
    if isFirst { return Sound(word.has(2, "I") ? "J" : "K", 2) }
    if !isVowel(-1) { return Sound("K", 2) }
    if word.has(-2, oneOf: "BHD") || word.has(-3, oneOf: "BHD") || word.has(-4, oneOf: "BH") { return Sound("", 2) }
    if word.has(-1, "U"), word.has(-3, oneOf: "CGLRT") { return Sound("F", 2) }
    return Sound(word.has(-1, "I") ? "" : "K", 2)
  }

  private var soundOfG: Sound {
    if word.has(1, "N") {
      if isSlavicOrGermanic { return Sound("KN", 2) }
      if word.place == 1, isVowel(-1) { return Sound("KN", or: "N", 2) }
      return Sound(word.has(2, "EY") ? "KN" : "N", or: "KN", 2)
    }
    if word.has(1, "LI"), !isSlavicOrGermanic { return Sound("KL", or: "L", 2) }
    if isFirst, word.has(1, "Y", "ES", "EP", "EB", "EL", "EY", "IB", "IL", "IN", "IE", "EI", "ER") {
      return Sound("K", or: "J", 2)
    }
    if word.has(1, "ER", "Y"), !word.has(-word.place, "DANGER", "RANGER", "MANGER"),
      !word.has(-1, "E", "I", "RGY", "OGY")
    {
      return Sound("K", or: "J", 2)
    }
    guard word.has(1, oneOf: "EIY") || word.has(-1, "AGGI", "OGGI") else { return Sound("K", merging("G")) }
    if hasGermanicStart || word.has(1, "ET") { return Sound("K", 2) }
    return Sound("J", or: word.has(1, "IER ") ? "J" : "K", 2)
  }

  private var soundOfJ: Sound {
    if word.has(-word.place, "SAN ") || (isFirst && word.has(0, "JOSE ")) { return Sound("H") }
    if word.has(0, "JOSE") { return Sound("J", or: "H") }
    if isFirst { return Sound("J", or: "A", merging("J")) }
    if isVowel(-1), !isSlavicOrGermanic, word.has(1, oneOf: "AO") { return Sound("J", or: "H") }
    if remaining == 1 { return Sound("J", or: "") }
    return Sound(word.has(1, oneOf: "LTKSNMBZ") || word.has(-1, oneOf: "SKL") ? "" : "J", merging("J"))
  }

  private var soundOfS: Sound {
    if word.has(-1, "ISL", "YSL") { return Sound("") }
    if isFirst, word.has(0, "SUGAR") { return Sound("X", or: "S") }
    if word.has(1, "H") { return Sound(word.has(2, "EIM", "OEK", "OLM", "OLZ") ? "S" : "X", 2) }
    if word.has(1, "IO", "IA") { return Sound("S", or: isSlavicOrGermanic ? "S" : "X", 3) }
    if word.has(1, "Z") || (isFirst && word.has(1, oneOf: "MNLW")) { return Sound("S", or: "X", merging("Z")) }
    if word.has(1, "CH") {
      if word.has(3, "ER", "EN") { return Sound("X", or: "SK", 3) }
      if word.has(3, "OO", "UY", "ED", "EM") { return Sound("SK", 3) }
      return Sound("X", or: isFirst && !isVowel(3) && !word.has(3, "W") ? "S" : "X", 3)
    }
    if word.has(1, "C") { return Sound(word.has(2, oneOf: "IEY") ? "S" : "SK", 3) }
    return Sound(remaining == 1 && word.has(-2, "AI", "OI") ? "" : "S", or: "S", merging("S"))
  }

  private var soundOfW: Sound {
    if word.has(1, "R") { return Sound("R", 2) }
    if word.has(-word.place, "SCH") || (remaining == 1 && isVowel(-1))
      || word.has(-1, "EWSKI", "EWSKY", "OWSKI", "OWSKY")
    {
      return Sound("", or: "F")
    }
    if word.has(1, "ICZ", "ITZ") { return isFirst ? Sound("ATS", or: "FFX", 4) : Sound("TS", or: "FX", 4) }
    guard isFirst else { return Sound("") }
    return isVowel(1) ? Sound("A", or: "F") : Sound(word.has(1, "H") ? "A" : "")
  }
}
