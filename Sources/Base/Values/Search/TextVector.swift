/// A `tsvector`: the lexemes of a document in the order of their bytes, each with its positions.
///
/// A datum holds it in PostgreSQL's binary format.
package struct TextVector: Sendable {
  package struct Position: Sendable {
    /// From 1 to `placeMax`.
    package var place: Int
    /// 3 for A, down to 0 for D.
    package var weight: UInt8

    package init(_ place: Int, weight: UInt8 = 0) {
      self.place = min(place, TextVector.placeMax)
      self.weight = weight
    }
  }

  package struct Lexeme: Sendable {
    package var word: ArraySlice<UInt8>
    /// Ascending; none in a stripped vector.
    package var positions: [Position]

    package init(_ word: ArraySlice<UInt8>, _ positions: [Position] = []) {
      self.word = word
      self.positions = positions
    }
  }

  package static let placeMax = 16_383
  package static let wordBytesMax = 2_046
  private static let positionsMax = 256
  private static let bytesMax = 1_048_575

  package var lexemes: [Lexeme] = []

  /// Sorts the lexemes, and merges those that are equal.
  /// - Throws: 54000 beyond PostgreSQL's limits.
  package init(_ unsorted: [Lexeme]) throws(SQLError) {
    for lexeme in unsorted.sorted(by: { $0.word.lexicographicallyPrecedes($1.word) }) {
      if lexemes.last?.word == lexeme.word {
        lexemes[lexemes.count - 1].positions += lexeme.positions
      } else {
        lexemes.append(lexeme)
      }
    }
    var size = 0
    for index in lexemes.indices {
      let count = lexemes[index].word.count
      guard count <= Self.wordBytesMax else {
        throw SQLError(.programLimitExceeded, "word is too long (\(count) bytes, max \(Self.wordBytesMax) bytes)")
      }
      if lexemes[index].positions.count > 1 { lexemes[index].positions = Self.distinct(lexemes[index].positions) }
      size += count + 2 * lexemes[index].positions.count
    }
    guard size <= Self.bytesMax else {
      throw SQLError(
        .programLimitExceeded, "string is too long for tsvector (\(size) bytes, max \(Self.bytesMax) bytes)")
    }
  }

  /// Each place once, with its greatest weight.
  private static func distinct(_ positions: [Position]) -> [Position] {
    var kept: [Position] = []
    for position in positions.sorted(by: { ($0.place, $1.weight) < ($1.place, $0.weight) })
    where kept.last?.place != position.place && kept.count < positionsMax { kept.append(position) }
    return kept
  }

  /// The weight that a letter from A to D stands for.
  package static func weight(of letter: UInt8) -> UInt8? {
    let distance = letter.asciiLowercased &- UInt8(ascii: "a")
    return distance < 4 ? 3 - distance : nil
  }

  package static func letter(of weight: UInt8) -> UInt8 { UInt8(ascii: "D") - weight }
}

// MARK: - Bytes

extension TextVector {
  package init(held bytes: [UInt8]) throws(SQLError) {
    let held = try HeldVector(bytes)
    lexemes = try held.entries().map { entry in
      Lexeme(held.word(of: entry), (0..<entry.positionCount).map { held.position($0, of: entry) })
    }
  }

  /// Reads what a client has sent.
  init(binary bytes: [UInt8]) throws(SQLError) {
    let lexemes = try TextVector(held: bytes).lexemes
    for lexeme in lexemes { try TextFormat.requireUTF8(lexeme.word) }
    try self.init(lexemes)
  }

  package var held: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(Int32(lexemes.count))
    for lexeme in lexemes {
      bytes += lexeme.word
      bytes.append(0)
      bytes.appendBigEndian(UInt16(lexeme.positions.count))
      for position in lexeme.positions { bytes.appendBigEndian(UInt16(position.weight) << 14 | UInt16(position.place)) }
    }
    return bytes
  }
}

// MARK: - Text

extension TextVector {
  /// - Throws: 42601, as PostgreSQL does.
  init(parsing text: String) throws(SQLError) {
    let malformed = SQLError(.syntaxError, "syntax error in tsvector: \"\(text)\"")
    var cursor = TextCursor(text)
    var lexemes: [Lexeme] = []
    cursor.skipSpaces()
    while !cursor.isAtEnd {
      guard let word = cursor.takeLexeme(endingAt: ":") else { throw malformed }
      var positions: [Position] = []
      while cursor.take(positions.isEmpty ? ":" : ",") {
        guard let place = cursor.takeDigits() else { throw malformed }
        guard place > 0 else { throw SQLError(.syntaxError, "wrong position info in tsvector: \"\(text)\"") }
        let weight: UInt8? = cursor.next == "*" ? 3 : cursor.rest.first.flatMap(Self.weight)
        if weight != nil { cursor.skip() }
        positions.append(Position(place, weight: weight ?? 0))
      }
      guard cursor.skipSpaces() > 0 || cursor.isAtEnd || positions.isEmpty else { throw malformed }
      lexemes.append(Lexeme(word[...], positions))
    }
    try self.init(lexemes)
  }

  func write(into bytes: inout [UInt8]) {
    for (index, lexeme) in lexemes.enumerated() {
      if index > 0 { bytes.append(UInt8(ascii: " ")) }
      bytes.appendQuoted(lexeme: lexeme.word)
      for (index, position) in lexeme.positions.enumerated() {
        bytes.append(UInt8(ascii: index == 0 ? ":" : ","))
        TextFormat.writeInteger(Int64(position.place), into: &bytes)
        if position.weight > 0 { bytes.append(Self.letter(of: position.weight)) }
      }
    }
  }
}
