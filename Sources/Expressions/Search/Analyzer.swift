private import CStemmer
import Values

extension SearchLanguage {
  /// The dictionary that this configuration has for a kind of token; nil for a kind that it leaves out.
  package func dictionary(for kind: TokenKind) -> SearchLanguage? {
    switch kind {
    case .blank, .tag, .scheme, .entity: nil
    case .asciiWord, .asciiPart, .asciiCompound: name == "russian" || name == "hindi" ? .english : self
    case .word, .part, .compound: self
    default: .simple
    }
  }

  fileprivate static let stopWords: [String: Set<[UInt8]>] = Dictionary(
    uniqueKeysWithValues: CatalogTable.stopWords.rows { row in
      (row.text(), Set(row.text().utf8.split(separator: UInt8(ascii: " ")).map { Array($0) }))
    })

  init(_ datum: Datum, as type: TypeKind = .regconfig) throws(SQLError) {
    let oid = UInt32(truncatingIfNeeded: try datum.integer())
    guard let language = Self.with(oid: oid, as: type) else {
      throw SQLError(.undefinedObject, "text search object \(oid) does not exist")
    }
    self = language
  }
}

/// Turns texts into lexemes by one configuration. It owns Snowball's stemmers, so it serves one call.
final class Analyzer {
  let language: SearchLanguage
  let context: EvaluationContext
  private var stemmers: [UInt32: OpaquePointer] = [:]
  /// The position of the last word. Stop words count.
  var place = 0

  /// Longer words are no words of a language.
  private static let stemmedBytesMax = 1_000

  init(_ language: SearchLanguage, _ context: EvaluationContext) {
    self.language = language
    self.context = context
  }

  deinit { for stemmer in stemmers.values { sb_stemmer_delete(stemmer) } }

  /// Empty for a stop word.
  func lexeme(of word: ArraySlice<UInt8>, in dictionary: SearchLanguage) throws(SQLError) -> [UInt8] {
    let text = String(decoding: word, as: UTF8.self)
    if dictionary.dictionaryOID == SearchLanguage.unaccent.dictionaryOID { return Array(withoutAccents(text).utf8) }
    let folded = Array(lowercase(text).utf8)
    if dictionary.dictionaryOID == SearchLanguage.simple.dictionaryOID || word.count > Self.stemmedBytesMax {
      return folded
    }
    if SearchLanguage.stopWords[dictionary.name]?.contains(folded) == true { return [] }
    if stemmers[dictionary.dictionaryOID] == nil {
      stemmers[dictionary.dictionaryOID] = sb_stemmer_new(dictionary.name, "UTF_8")
    }
    guard let stemmer = stemmers[dictionary.dictionaryOID],
      let stem = sb_stemmer_stem(stemmer, folded, Int32(folded.count))
    else { throw SQLError(.featureNotSupported, "libstemmer has no stemmer for \(dictionary.name)") }
    let count = Int(sb_stemmer_length(stemmer))
    return count == 0 ? folded : Array(UnsafeBufferPointer(start: stem, count: count))
  }

  /// Passes each token on with its lexeme, which is empty where it has none.
  func read(_ text: String, _ take: (TokenKind, _ token: ArraySlice<UInt8>, _ lexeme: [UInt8]) -> Void) throws(SQLError)
  {
    var tokens = Tokenizer(text)
    while let token = tokens.next() {
      try context.checkCancellation()
      guard token.range.count <= TextVector.wordBytesMax else { continue }
      let word = tokens.bytes[token.range]
      var lexeme: [UInt8] = []
      if let dictionary = language.dictionary(for: token.kind) {
        place += 1
        lexeme = try self.lexeme(of: word, in: dictionary)
      }
      take(token.kind, word, lexeme)
    }
  }

  /// `to_tsvector`. A gap lies between two texts, so that no phrase spans them.
  func vector(of texts: [String]) throws(SQLError) -> TextVector {
    var positions: [[UInt8]: [TextVector.Position]] = [:]
    for text in texts {
      var hasWords = false
      try read(text) { _, _, lexeme in
        if lexeme.isEmpty { return }
        hasWords = true
        if positions[lexeme]?.count ?? 0 < 255 { positions[lexeme, default: []].append(TextVector.Position(place)) }
      }
      if hasWords { place += 1 }
    }
    return try TextVector(positions.map { TextVector.Lexeme($0.key[...], $0.value) })
  }

  /// The lexemes of an operand's text, as a phrase or joined by AND; a stop word where there are none.
  func items(for operand: TextQuery.Operand, isPhrase: Bool = true) throws(SQLError) -> [TextQuery.Item] {
    var (items, last): ([TextQuery.Item], Int?) = ([], nil)
    try read(String(decoding: operand.word, as: UTF8.self)) { _, _, lexeme in
      if lexeme.isEmpty { return }
      items.append(.operand(TextQuery.Operand(lexeme[...], weights: operand.weights, isPrefix: operand.isPrefix)))
      if let last { items.append(isPhrase ? .phrase(distance: min(place - last, TextVector.placeMax)) : .and) }
      last = place
    }
    return items.isEmpty ? [.operand(TextQuery.Operand([]))] : items
  }

  /// `plainto_tsquery` and `phraseto_tsquery`.
  func query(ofWords text: String, isPhrase: Bool) throws(SQLError) -> TextQuery {
    try TextQuery(droppingStopWordsOf: try items(for: TextQuery.Operand(Array(text.utf8)[...]), isPhrase: isPhrase))
  }
}
