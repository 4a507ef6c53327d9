import Values

/// Three characters of a word in lower case, as `pg_trgm` has them: a word has two blanks in front and one behind.
package struct Trigram: Hashable, Sendable {
  private var packed: UInt64

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(3)
    for shift: UInt64 in stride(from: 42, through: 0, by: -21) {
      guard let scalar = Unicode.Scalar(UInt32(packed >> shift & 0x1f_ffff)) else { continue }
      UTF8.encode(scalar) { bytes.append($0) }
    }
    return bytes
  }

  /// The trigrams of each word.
  /// - Parameter characters: nil stands for any text. A word is not padded beside it.
  private static func words(of characters: some Sequence<Unicode.Scalar?>) -> [[Trigram]] {
    var (words, word): ([[Trigram]], [Trigram]) = ([], [])
    var (window, known, isInWord): (UInt64, Int, Bool) = (0x20 << 21 | 0x20, 2, false)
    func take(_ character: Unicode.Scalar?) {
      let kind = character.map(CharacterClass.of) ?? .other
      let isOfWord = kind != .other && kind != .mark
      if let character, isOfWord || isInWord {
        window = (window << 21 | UInt64(isOfWord ? foldDown(character).value : 0x20)) & (1 << 63 - 1)
        known += 1
        if known >= 3 { word.append(Trigram(packed: window)) }
      }
      isInWord = isOfWord
      if isOfWord { return }
      if !word.isEmpty { words.append(word) }
      (word, window, known) = ([], 0x20 << 21 | 0x20, character == nil ? 0 : 2)
    }
    for character in characters { take(character) }
    take(" ")
    return words
  }

  private static func words(of text: String, _ letters: Letters) -> [[Trigram]] {
    words(of: text.unicodeScalars.lazy.map { Optional(letters.knows($0) ? $0 : " ") })
  }

  package static func all(of text: String, _ letters: Letters = .unicode) -> Set<Trigram> {
    Set(words(of: text, letters).joined())
  }

  /// Those that each text has which matches a pattern of LIKE.
  package static func needed(byLike pattern: String) -> Set<Trigram> {
    var (characters, isEscaped): ([Unicode.Scalar?], Bool) = ([], false)
    for scalar in pattern.unicodeScalars {
      let escapes = !isEscaped && scalar == "\\"
      if !escapes { characters.append(!isEscaped && (scalar == "%" || scalar == "_") ? nil : scalar) }
      isEscaped = escapes
    }
    return Set(words(of: characters).joined())
  }

  /// Each text that matches a regular expression has all trigrams of one of these sets.
  package static func needed(byRegularExpression pattern: String) -> [Set<Trigram>] {
    var known: Set<Set<Trigram>> = []
    return PatternOutline(of: pattern).alternatives.map { Set(words(of: $0).joined()) }.filter {
      known.insert($0).inserted
    }
  }

  private static func ratio(shared: Int, _ first: Int, _ second: Int) -> Float {
    shared == 0 ? 0 : Float(shared) / Float(first + second - shared)
  }

  package static func similarity(_ a: String, _ b: String, _ letters: Letters = .unicode) -> Float {
    let (first, second) = (all(of: a, letters), all(of: b, letters))
    return ratio(shared: first.intersection(second).count, first.count, second.count)
  }

  /// The greatest similarity between the first text and an extent of the second one's trigrams. As in PostgreSQL, the start of
  /// the extent never moves back.
  /// - Parameter isStrict: whether an extent consists of whole words.
  package static func wordSimilarity(_ a: String, _ b: String, isStrict: Bool, _ context: EvaluationContext)
    throws(SQLError)
    -> Float
  {
    let (wanted, words) = (all(of: a, context.letters), words(of: b, context.letters))
    // The units that an extent is made of.
    let units = isStrict ? words : words.joined().map { [$0] }
    var (best, start): (Float, Int?) = (0, isStrict ? 0 : nil)
    // The last unit of each trigram since the start, in order. The similarity changes only at these, however long the extent is.
    var lasts: [(unit: Int, trigram: Trigram, isWanted: Bool)] = []
    for end in units.indices where start != nil || wanted.contains(units[end][0]) {
      try context.checkCancellation()
      let (lowest, own) = (start ?? end, Set(units[end]))
      lasts.removeAll { $0.unit < lowest || own.contains($0.trigram) }
      lasts += own.map { (end, $0, wanted.contains($0)) }
      guard isStrict || wanted.contains(units[end][0]) else { continue }
      var (shared, greatest): (Int, Float) = (0, 0)
      for place in lasts.indices.reversed() {
        if lasts[place].isWanted { shared += 1 }
        let first = place == 0 ? lowest : lasts[place - 1].unit + 1
        guard first <= lasts[place].unit else { continue }
        let similarity = ratio(shared: shared, wanted.count, lasts.count - place)
        if similarity >= greatest { (greatest, start) = (similarity, first) }
      }
      best = max(best, greatest)
    }
    return best
  }
}
