import Expressions
import Values

/// `ts_headline`: the parts of a document that show best why it matches, with the query's words marked.
struct Headline {
  private struct Token {
    var kind: TokenKind
    var text: ArraySlice<UInt8>
    var hits: [QueryMatcher.Hit]
  }

  private typealias Span = ClosedRange<Int>

  private var tokens: [Token] = []
  private let matcher: QueryMatcher
  private let options: HeadlineOptions
  private let context: EvaluationContext

  private static let bytesMax = 64 << 20

  init(of text: String, _ query: TextQuery, _ options: HeadlineOptions, by analyzer: Analyzer) throws(SQLError) {
    let operands = query.operands
    var tokens: [Token] = []
    try analyzer.read(text) { kind, token, lexeme in
      let numbers = lexeme.isEmpty ? [] : operands.indices.filter { operands[$0].matches(lexeme[...]) }
      tokens.append(
        Token(kind: kind, text: token, hits: numbers.map { QueryMatcher.Hit(operand: $0, place: analyzer.place) }))
    }
    (self.tokens, matcher, self.options, context) = (tokens, QueryMatcher(query), options, analyzer.context)
  }

  func text() throws(SQLError) -> String {
    if tokens.isEmpty { return "" }
    var spans: [Span] = [0...tokens.count - 1]
    if options.fragmentsMax != 0 || !options.highlightsAll {
      spans = options.fragmentsMax == 0 ? try bestExcerpt().map { [$0] } ?? [] : try fragments()
      if spans.isEmpty { spans = [0...reach(from: 0, words: options.wordsMin)] }
    }
    var (bytes, last): ([UInt8], Int?) = ([], nil)
    for index in Set(spans.joined()).sorted() {
      if let last, last + 1 < index { bytes += options.delimiter.utf8 }
      last = index
      if tokens[index].kind == .tag, !options.highlightsAll {
        bytes.append(UInt8(ascii: " "))
      } else if !tokens[index].kind.isRepeatedInParts {
        if isHit(index) { bytes += options.start.utf8 }
        bytes += tokens[index].text
        if isHit(index) { bytes += options.stop.utf8 }
      }
      guard bytes.count <= Self.bytesMax else { throw SQLError(.programLimitExceeded, "the headline is too long") }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private func isHit(_ index: Int) -> Bool { !tokens[index].hits.isEmpty }

  private func isWord(_ index: Int) -> Bool {
    tokens[index].kind != .blank && tokens[index].kind != .tag && !tokens[index].kind.isRepeatedInParts
  }

  /// An excerpt should not end in a number or a short word.
  private func isGoodEnd(_ index: Int) -> Bool {
    let weak: [TokenKind] = [.scientific, .version, .decimal, .signed, .unsigned, .scheme, .entity]
    return isHit(index)
      || isWord(index) && tokens[index].text.count > options.shortWord && !weak.contains(tokens[index].kind)
  }

  /// The token at which so many words have come, or the last one allowed.
  private func reach(from start: Int, words: Int, upTo limit: Int = .max) -> Int {
    var (index, count) = (start, isWord(start) ? 1 : 0)
    while count < words, index < min(limit, tokens.count - 1) {
      index += 1
      if isWord(index) { count += 1 }
    }
    return index
  }

  /// For each hit, the shortest span from there that satisfies the query.
  private func covers() throws(SQLError) -> [Span] {
    let widthMax = max(options.wordsMax * 10, 100).multipliedReportingOverflow(by: max(1, options.fragmentsMax))
    let hits = tokens.indices.filter(isHit)
    var covers: [Span] = []
    for (number, first) in hits.enumerated() {
      var inside: [QueryMatcher.Hit] = []
      for last in hits[number...] {
        guard widthMax.overflow || last - first < widthMax.partialValue else { break }
        try context.checkCancellation()
        inside += tokens[last].hits
        guard matcher.matches(inside) else { continue }
        covers.append(first...last)
        break
      }
    }
    return covers
  }

  // MARK: One excerpt

  /// A whole cover is best, then the most hits, then a good end.
  private func bestExcerpt() throws(SQLError) -> Span? {
    var best: (span: Span, merit: [Int])?
    for cover in try covers() {
      try context.checkCancellation()
      let span = excerpt(around: cover)
      let merit = [
        span.contains(cover.upperBound) ? 1 : 0, span.count(where: isHit), isGoodEnd(span.upperBound) ? 1 : 0,
      ]
      if best?.merit.lexicographicallyPrecedes(merit) ?? true { best = (span, merit) }
    }
    return best?.span
  }

  private func excerpt(around cover: Span) -> Span {
    var (first, last) = (
      cover.lowerBound, reach(from: cover.lowerBound, words: options.wordsMax, upTo: cover.upperBound)
    )
    var count = (first...last).count(where: isWord)
    func suffices(at end: Int) -> Bool { count >= options.wordsMax || count >= options.wordsMin && isGoodEnd(end) }
    if count >= options.wordsMax {
      var end = min(last + 1, cover.upperBound)
      while count > options.wordsMin, end > first, !isGoodEnd(end) {
        if isWord(end) { count -= 1 }
        (end, last) = (end - 1, end - 1)
      }
      return first...last
    }
    while !suffices(at: last), last + 1 < tokens.count {
      last += 1
      if isWord(last) { count += 1 }
    }
    if count >= options.wordsMin { return first...last }
    while !suffices(at: first), first > 0 {
      first -= 1
      if isWord(first) { count += 1 }
    }
    return first...last
  }

  // MARK: Fragments

  /// The pieces of covers with the most hits and the fewest words, each widened to the greatest length.
  private func fragments() throws(SQLError) -> [Span] {
    var pieces: [(span: Span, hits: Int, words: Int)] = []
    for cover in try covers() {
      var start = cover.lowerBound
      while let first = (start..<cover.upperBound + 1).first(where: isHit) {
        try context.checkCancellation()
        let limit = min(cover.upperBound, reach(from: first, words: options.wordsMax, upTo: cover.upperBound) + 1)
        let span = first...((first...limit).last(where: isHit) ?? first)
        pieces.append((span, span.count(where: isHit), span.count(where: isWord)))
        start = span.upperBound + 1
      }
    }
    var chosen: [Span] = []
    for piece in pieces.sorted(by: { ($1.hits, $0.words) < ($0.hits, $1.words) })
    where chosen.count < options.fragmentsMax {
      try context.checkCancellation()
      if !chosen.contains(where: { $0.overlaps(piece.span) }) { chosen.append(widened(piece.span, beside: chosen)) }
    }
    return chosen
  }

  private func widened(_ span: Span, beside others: [Span]) -> Span {
    func isFree(_ index: Int) -> Bool { tokens.indices.contains(index) && !others.contains { $0.contains(index) } }
    var (first, last) = (span.lowerBound, span.upperBound)
    var room = (options.wordsMax - span.count(where: isWord)) / 2
    while room > 0, isFree(first - 1) {
      first -= 1
      if isWord(first) { room -= 1 }
    }
    while first < span.lowerBound, !isGoodEnd(first) { first += 1 }
    room = options.wordsMax - (first...last).count(where: isWord)
    while room > 0, isFree(last + 1) {
      last += 1
      if isWord(last) { room -= 1 }
    }
    while last > span.upperBound, !isGoodEnd(last) { last -= 1 }
    return first...last
  }
}
