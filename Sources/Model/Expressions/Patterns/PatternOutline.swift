import Values

/// Some patterns as simple as those of LIKE. A text that matches a regular expression has the trigrams of one of them.
struct PatternOutline {
  /// Nil stands for any text.
  private(set) var alternatives: [[Unicode.Scalar?]] = [[nil]]

  /// Each alternative costs a look-up of its own.
  private static let alternativesMax = 64
  /// Taking a longer pattern apart would hold up an event loop.
  private static let patternBytesMax = 2_048

  /// A bad pattern allows any text, so that matching reports its error.
  init(of pattern: String) {
    guard pattern.utf8.count <= Self.patternBytesMax else { return }
    var parser = PatternParser(Array(pattern.unicodeScalars), options: Pattern.Options())
    guard let node = try? parser.parse() else { return }
    append(node)
    append(character: nil)
  }

  private init(ofBranch node: PatternNode) {
    alternatives = [[]]
    append(node)
  }

  private mutating func append(_ node: PatternNode) {
    switch node {
    case .scalar(let scalar): append(character: scalar)
    case .any, .set, .reference, .repeated(_, 0, _, _): append(character: nil)
    // A blank at the edge of a line changes no trigram.
    case .assertion(.start), .assertion(.end), .assertion(.textStart), .assertion(.textEnd): append(character: " ")
    case .assertion, .lookaround: break
    case .group(let inner, _): append(inner)
    case .sequence(let nodes): for inner in nodes { append(inner) }
    case .repeated(let inner, _, let max, _):
      append(inner)
      if max != 1 { append(character: nil) }
    case .choice(let branches):
      let endings = branches.flatMap { PatternOutline(ofBranch: $0).alternatives }
      guard alternatives.count * endings.count <= Self.alternativesMax else { return append(character: nil) }
      alternatives = alternatives.flatMap { start in endings.map { start + $0 } }
    }
  }

  private mutating func append(character: Unicode.Scalar?) {
    for place in alternatives.indices { alternatives[place].append(character) }
  }
}
