private import CStemmer
import Expressions
import Values

/// Turns texts into lexemes by one configuration. It owns Snowball's stemmers, so it serves one call.
final class Analyzer {
  let configuration: SearchConfiguration
  let context: EvaluationContext
  private var stemmers: [String: OpaquePointer] = [:]
  /// The position of the last word. Stop words count.
  var place = 0

  /// Longer words are no words of a language.
  private static let stemmedBytesMax = 1_000

  init(_ configuration: SearchConfiguration, _ context: EvaluationContext) {
    self.configuration = configuration
    self.context = context
  }

  deinit { for stemmer in stemmers.values { sb_stemmer_delete(stemmer) } }

  /// Empty for a stop word; nil for a word that the dictionary does not know.
  func lexeme(of word: ArraySlice<UInt8>, in dictionary: SearchDictionary) throws(SQLError) -> [UInt8]? {
    let text = String(decoding: word, as: UTF8.self)
    if dictionary.template == .unaccent {
      let plain = Array(withoutAccents(text).utf8)
      return plain.elementsEqual(word) ? nil : plain
    }
    let folded = Array(lowercase(text, context.letters).utf8)
    if SearchDictionary.stopLists[dictionary.stopWords]?.contains(folded) == true { return [] }
    if dictionary.template == .simple { return dictionary.accepts ? folded : nil }
    if word.count > Self.stemmedBytesMax { return folded }
    if stemmers[dictionary.stemmer] == nil {
      stemmers[dictionary.stemmer] = sb_stemmer_new(dictionary.stemmer, "UTF_8")
    }
    guard let stemmer = stemmers[dictionary.stemmer], let stem = sb_stemmer_stem(stemmer, folded, Int32(folded.count))
    else { throw SQLError(.featureNotSupported, "libstemmer has no stemmer for \(dictionary.stemmer)") }
    let count = Int(sb_stemmer_length(stemmer))
    return count == 0 ? folded : Array(UnsafeBufferPointer(start: stem, count: count))
  }

  /// By the first dictionary that knows the word. `unaccent` only changes the word for those behind it.
  private func lexeme(of token: ArraySlice<UInt8>, kind: TokenKind) throws(SQLError) -> [UInt8]? {
    var word = token
    for dictionary in configuration.dictionaries[kind] ?? [] {
      guard let found = try lexeme(of: word, in: dictionary) else { continue }
      guard dictionary.template == .unaccent else { return found }
      word = found[...]
    }
    return nil
  }

  /// Passes each token on with its lexeme, which is empty where it has none.
  func read(_ text: String, _ take: (TokenKind, _ token: ArraySlice<UInt8>, _ lexeme: [UInt8]) throws(SQLError) -> Void)
    throws(SQLError)
  {
    var tokens = Tokenizer(text, context.letters)
    while let token = tokens.next() {
      try context.checkCancellation()
      guard token.range.count <= TextVector.wordBytesMax else { continue }
      let word = tokens.bytes[token.range]
      let lexeme = try self.lexeme(of: word, kind: token.kind)
      if lexeme != nil { place += 1 }
      try take(token.kind, word, lexeme ?? [])
    }
  }

  /// `to_tsvector`. A gap lies between two texts, so that no phrase spans them.
  func vector(of texts: [String]) throws(SQLError) -> TextVector {
    var positions: [[UInt8]: [TextVector.Position]] = [:]
    // Each different word has several arrays, here and in the vector.
    let bytesPerWord = 512
    var claim = MemoryClaim()
    defer { claim.end() }
    for text in texts {
      var hasWords = false
      try read(text) { _, _, lexeme throws(SQLError) in
        try claim.cover(positions.count * bytesPerWord)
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
