import Syntax
import Values

/// Makes an `EXPLAIN` of a statement whose constants have become parameters. Their types are lost, and which of them were equal. The
/// statement has run, so an error of the planner tells what they must have been.
struct ExplainText {
  /// A token, and the blanks before it.
  private struct Piece {
    var gap: String
    var text: String
    var isParameter: Bool

    var number: Int? { isParameter ? UInt16(text.dropFirst()).map { Int($0) } : nil }
    func isWord(_ words: Set<String>) -> Bool { words.contains(text.lowercased()) }
  }

  private var pieces: [Piece] = []
  /// By the number of a parameter.
  private var types: [Int: SQLType] = [:]
  private var equalities: [String] = []

  /// Each costs an attempt to plan.
  private static let typesMax = 40
  private static let typesOfLiterals: Set = [
    "date", "time", "timestamp", "timestamptz", "interval", "numeric", "text", "uuid", "json", "jsonb",
  ]
  private static let endsOfItem: Set = [
    ",", ")", "asc", "desc", "nulls", "having", "window", "order", "limit", "offset", "fetch", "for", "union", "except",
    "intersect",
  ]

  /// Nil for a kind of statement that has no plan.
  init?(ofNormalized text: String) {
    let command = text.drop { $0 == "(" || $0.isWhitespace }.prefix(while: \.isLetter).lowercased()
    guard ["select", "with", "values", "table", "insert", "update", "delete", "merge"].contains(command) else {
      return nil
    }
    let bytes = Array("EXPLAIN (GENERIC_PLAN) \(text)".utf8)
    var (lexer, end) = (Lexer(bytes), 0)
    while let token = lexer.next() {
      var piece = Piece(
        gap: String(decoding: bytes[end..<token.start], as: UTF8.self),
        text: String(decoding: bytes[token.start..<token.end], as: UTF8.self), isParameter: token.kind == .parameter)
      end = token.end
      guard piece.isParameter, let type = pieces.last, type.isWord(Self.typesOfLiterals) else {
        pieces.append(piece)
        continue
      }
      // `interval '1 day'` has become `interval $1`, which is no SQL.
      piece.gap = type.gap
      pieces.replaceSubrange(
        (pieces.count - 1)..., with: [piece, Piece(gap: "::", text: type.text, isParameter: false)])
    }
  }

  var sql: String { pieces.map { $0.gap + $0.text }.joined() }

  /// As OIDs; 0 where the statement decides.
  var parameterTypes: [UInt32] { (0..<(types.keys.max() ?? 0)).map { types[$0 + 1]?.oid ?? 0 } }

  var assumptions: [String] {
    let used = Set(pieces.compactMap(\.number))
    return equalities
      + types.filter { used.contains($0.key) }.sorted { $0.key < $1.key }.map {
        "$\($0.key) is \($0.value == .text ? "text" : "integer")"
      }
  }

  /// - Returns: whether another attempt makes sense.
  mutating func mend(after error: SQLError) -> Bool {
    let open = places(from: error.position).filter { place in pieces[place].number.map { types[$0] == nil } ?? false }
    switch error.state {
    case .indeterminateDatatype: return assume(error.parameter, is: .text)
    // A string would have been as ambiguous when the statement ran.
    case .ambiguousFunction: return assume(open.first.flatMap { pieces[$0].number }, is: .int4)
    // The results of a CASE are text where none has a type.
    case .undefinedFunction:
      return assume(open.first { pieces[$0 - 1].isWord(["then"]) }.flatMap { pieces[$0].number }, is: .int4)
    case .groupingError, .invalidColumnReference: return equateKeys()
    default: return false
    }
  }

  private mutating func assume(_ number: Int?, is type: SQLType) -> Bool {
    guard let number, types[number] == nil, types.count < Self.typesMax else { return false }
    types[number] = type
    return true
  }

  /// - Parameter position: in characters from 1.
  private func places(from position: Int?) -> [Int] {
    var end = 0
    return pieces.indices.filter { place in
      end += pieces[place].gap.unicodeScalars.count + pieces[place].text.unicodeScalars.count
      return end >= position ?? .max
    }
  }

  /// Gives the expressions that look like a key of `GROUP BY` or `ORDER BY` the parameters of the first of them.
  private mutating func equateKeys() -> Bool {
    guard equalities.isEmpty else { return false }
    for key in keys where key.count > 1 && pieces[key].contains(where: \.isParameter) {
      let starts = (0...pieces.count - key.count).filter { start in
        zip(pieces[start...], pieces[key]).allSatisfy {
          $0.isParameter ? $1.isParameter : $0.isWord([$1.text.lowercased()])
        }
      }
      for start in starts.dropFirst() {
        for offset in 0..<key.count where pieces[start + offset].isParameter {
          let (own, first) = (pieces[start + offset].text, pieces[starts[0] + offset].text)
          if own != first { equalities.append("\(own) equals \(first)") }
          pieces[start + offset].text = first
        }
      }
    }
    return !equalities.isEmpty
  }

  /// The items of the lists that follow `BY`.
  private var keys: [Range<Int>] {
    pieces.indices.filter { pieces[$0].isWord(["by"]) }.flatMap { by in
      var (items, start, depth) = ([Range<Int>](), by + 1, 0)
      for place in (by + 1)..<pieces.count {
        if depth == 0, pieces[place].isWord(Self.endsOfItem) {
          items.append(start..<place)
          start = place + 1
          guard pieces[place].isWord([",", "asc", "desc", "nulls"]) else { return items }
        } else {
          depth += pieces[place].text == "(" ? 1 : pieces[place].text == ")" ? -1 : 0
        }
      }
      return items + [start..<pieces.count]
    }
  }
}
