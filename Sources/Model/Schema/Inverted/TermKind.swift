import Expressions
import Keys
import Values

/// How an inverted index takes the values of one key apart, and which operators that serves. The raw values and the terms are stored.
package enum TermKind: UInt8, Sendable {
  /// The value itself, in its order.
  case value = 1
  /// The elements of an array; the empty term if it has none.
  case elements = 2
  /// `jsonb_ops`: as `jsonPaths`, and the keys at the top.
  case json = 3
  /// `jsonb_path_ops`: each scalar with the keys that lead to it.
  case jsonPaths = 4
  case lexemes = 5
  case trigrams = 6
  /// A range or a network: its size and its start.
  case interval = 7
  /// The keys of an `hstore`, and a hash of each pair.
  case pairs = 8
  /// An `ltree`, and each of its ancestors.
  case labels = 9
  /// A vector. Its terms come from a `NearestMethod`, which serves no condition.
  case neighbours = 10
  /// A shape, a point, a box or a cube: see `ExtentTerms`.
  case extent = 11

  /// The operators that it serves, with the key on their left.
  package var operators: [String] {
    switch self {
    case .value: ["=", "<", "<=", ">", ">="]
    case .elements: ["@>", "<@", "&&", "="]
    case .json: ["@>", "@?", "@@", "?", "?|", "?&"]
    case .jsonPaths: ["@>", "@?", "@@"]
    case .pairs: ["@>", "?", "?|", "?&"]
    case .labels: ["@>", "<@", "="]
    case .neighbours: []
    case .lexemes: ["@@", "@@@"]
    case .trigrams: ["~~", "~~*", "~", "~*", "=", "%", "%>", "%>>"]
    case .interval: ["&&", "@>", "<@", "-|-", "=", ">>=", "<<="]
    case .extent: ExtentCondition.operators
    }
  }

  /// The terms of a value that is not NULL.
  package func terms(of value: Datum, as type: SQLType) throws(SQLError) -> [IndexTerm] {
    switch (self, value) {
    case (.value, _): return [try Self.ordered(value, as: type)]
    case (.elements, .array(let array)):
      let terms = try Self.elements(of: array)
      return terms.isEmpty ? [[]] : terms
    case (.json, .jsonb(let document)), (.jsonPaths, .jsonb(let document)):
      return JSONTerms.all(of: document.root, withKeys: self == .json)
    case (.lexemes, .bytes(let held)): return try TextVector(held: held).lexemes.map { Array($0.word) }
    case (.trigrams, .text(let text)): return Trigram.all(of: text).map(\.bytes)
    case (.interval, _): return [IntervalTerms(value)?.term ?? []]
    case (.extent, _): return Extent(of: value, as: type.kind).map { [ExtentTerms(ofKey: type).term(of: $0)] } ?? []
    case (.pairs, .bytes(let held)):
      return (KeyValueStore(held: held)?.pairs ?? []).flatMap { [JSONTerms.term(ofKey: $0.key), Self.term(of: $0)] }
    case (.labels, _):
      let paths = Self.ancestors(of: value)
      return paths.map { [0] + $0 } + paths.suffix(1).map { [1] + $0 }
    default: throw SQLError(.internalError, "a key of an index is not held as its operator class says")
    }
  }

  /// The rows for which `key operator value` can be true.
  package func query(_ name: String, _ value: Datum, as type: SQLType, _ settings: SearchSettings) throws(SQLError)
    -> TermQuery
  {
    switch (self, value) {
    case (_, .null): return .nothing
    case (.value, _):
      let term = try Self.ordered(value, as: type)
      return .any([TermRange(first: name.hasPrefix("<") ? [] : term, last: name.hasPrefix(">") ? [0xff] : term)])
    case (.elements, .array(let array)):
      let terms = TermQuery.terms(try Self.elements(of: array))
      if name == "<@" || name == "=" && terms.isEmpty { return .or(terms + [.term([])]) }
      return name == "&&" ? .or(terms) : .and(terms)
    case (.pairs, .bytes(let held)):
      return .and(TermQuery.terms((KeyValueStore(held: held)?.pairs ?? []).map(Self.term)))
    case (.labels, .bytes):
      let paths = Self.ancestors(of: value)
      return .or((name == "@>" ? paths : Array(paths.suffix(1))).map { .term([name == "<@" ? 0 : 1] + $0) })
    case (.json, _), (.jsonPaths, _), (.pairs, _): return try JSONTerms.query(name, value, withKeys: self == .json)
    case (.lexemes, .bytes(let held)): return Self.query(try TextQuery(held: held))
    case (.trigrams, .text(let text)): return Self.query(name, text, settings)
    case (.interval, _): return IntervalTerms.query(name, IntervalTerms(value))
    default: return .all
    }
  }

  /// Integers of all widths have the same terms.
  static func ordered(_ value: Datum, as type: SQLType) throws(SQLError) -> IndexTerm {
    var term: IndexTerm = []
    switch value {
    case .int2(let number): return try ordered(.int8(Int64(number)), as: .int8)
    case .int4(let number): return try ordered(.int8(Int64(number)), as: .int8)
    default: try KeyEncoder.append(value, type: type, descending: false, into: &term)
    }
    return term
  }

  private static func term(of pair: KeyValueStore.Pair) -> IndexTerm {
    [1] + IndexTerm(bigEndian: FNV.hash(KeyValueStore([pair]).held))
  }

  /// A hash for each, from the empty path to the whole one.
  private static func ancestors(of path: Datum) -> [IndexTerm] {
    var hashes = [FNV.hash([])]
    for label in TextFormat.text(path, as: SQLType(.ltree)).utf8.split(separator: UInt8(ascii: ".")) {
      hashes.append(FNV.hash(Array(label) + [0xff], from: hashes[hashes.count - 1]))
    }
    return hashes.map { IndexTerm(bigEndian: $0) }
  }

  private static func elements(of array: ArrayValue) throws(SQLError) -> [IndexTerm] {
    // Without its collation, which a stored array and a new one may differ in.
    let type = SQLType(TypeCatalog.kind(oid: array.elementType.oid) ?? array.elementType)
    var terms: [IndexTerm] = []
    for element in array.elements where !element.isNull {
      terms.append(try ordered(element, as: type))
    }
    return terms
  }

  private static func query(_ query: TextQuery) -> TermQuery {
    let found: TermQuery? = query.fold(
      operand: { .any([TermRange(first: Array($0.word), last: Array($0.word) + ($0.isPrefix ? [0xff] : []))]) },
      not: { _ in .all },
      binary: { item, left, right in left = item == .or ? .or([left, right]) : .and([left, right]) })
    return found ?? .nothing
  }

  private static func query(_ name: String, _ text: String, _ settings: SearchSettings) -> TermQuery {
    if name == "~" || name == "~*" {
      return .or(Trigram.needed(byRegularExpression: text).map { .and(TermQuery.terms($0.map(\.bytes))) })
    }
    let trigrams = name == "~~" || name == "~~*" ? Trigram.needed(byLike: text) : Trigram.all(of: text)
    let terms = TermQuery.terms(trigrams.map(\.bytes))
    guard name.hasPrefix("%") else { return .and(terms) }
    // No similarity exceeds the share of the text's trigrams that a row has.
    let threshold =
      name == "%" ? settings.similarity : name == "%>" ? settings.wordSimilarity : settings.strictWordSimilarity
    guard threshold > 0, threshold <= 1 else { return .all }
    return terms.isEmpty
      ? .nothing : .atLeast(max(1, Int((threshold * Double(terms.count) * 0.999_999).rounded(.up))), terms)
  }
}
