import Expressions
import Values

extension FunctionLibrary {
  /// Functions that take a `tsvector` apart, or change it.
  mutating func defineVectorFunctions() {
    unary("tsvector_length") { (a) throws(SQLError) in .int4(Int32(clamping: try HeldVector(try a.byteArray()).count)) }
    unary("tsvector_strip") { (a) throws(SQLError) in try a.mappingLexemes { TextVector.Lexeme($0.word) } }
    general("tsvector_setweight", "tsvector_setweight_by_filter") { (arguments, _) throws(SQLError) in
      let weight = try arguments.argument(1).weight(.internalError)
      let chosen = arguments.count > 2 ? try arguments[2].words() : nil
      return try arguments[0].mappingLexemes { lexeme in
        guard chosen?.contains(lexeme.word) ?? true else { return lexeme }
        return TextVector.Lexeme(lexeme.word, lexeme.positions.map { TextVector.Position($0.place, weight: weight) })
      }
    }
    binary("tsvector_concat") { (a, b) throws(SQLError) in
      let first = try a.textVector().lexemes
      let offset = first.compactMap(\.positions.last?.place).max() ?? 0
      let second = try b.textVector().lexemes.map { lexeme in
        TextVector.Lexeme(
          lexeme.word, lexeme.positions.map { TextVector.Position($0.place + offset, weight: $0.weight) })
      }
      return .bytes(try TextVector(first + second).held)
    }
    binary("tsvector_delete_str", "tsvector_delete_arr") { (a, b) throws(SQLError) in
      let gone = try b.words()
      return try a.mappingLexemes { gone.contains($0.word) ? nil : $0 }
    }
    binary("tsvector_filter") { (a, b) throws(SQLError) in
      let weights = try b.array().elements.map { letter throws(SQLError) -> UInt8 in
        if letter.isNull { throw SQLError("22004", "weight array may not contain nulls") }
        return try letter.weight(.invalidParameterValue)
      }
      return try a.mappingLexemes { lexeme in
        let kept = lexeme.positions.filter { weights.contains($0.weight) }
        return kept.isEmpty ? nil : TextVector.Lexeme(lexeme.word, kept)
      }
    }
    unary("tsvector_to_array") { (a) throws(SQLError) in
      .array(ArrayValue(try a.textVector().lexemes.map { Datum(utf8: $0.word) }, of: .text))
    }
    unary("array_to_tsvector") { (a) throws(SQLError) in
      if try a.array().elements.contains(where: \.isNull) {
        throw SQLError("22004", "lexeme array may not contain nulls")
      }
      let words = try a.words()
      if words.contains([]) { throw SQLError("2200F", "lexeme array may not contain empty strings") }
      return .bytes(try TextVector(words.map { TextVector.Lexeme($0) }).held)
    }
    define(
      "tsvector_unnest",
      .rows { (arguments, _, _) throws(SQLError) in
        FunctionRows(try arguments.argument(0).textVector().lexemes.map(\.row))
      })
  }

  /// Functions that take a `tsquery` apart, or put one together.
  mutating func defineQueryFunctions() {
    binary("tsquery_and") { (a, b) throws(SQLError) in try joined(a, b, by: .and) }
    binary("tsquery_or") { (a, b) throws(SQLError) in try joined(a, b, by: .or) }
    general("tsquery_phrase", "tsquery_phrase_distance") { (arguments, _) throws(SQLError) in
      let distance = arguments.count > 2 ? try arguments[2].int4() : 1
      return try joined(try arguments.argument(0), try arguments.argument(1), by: .phrase(distance: distance))
    }
    unary("tsquery_not") { (a) throws(SQLError) in
      let items = try a.textQuery().items
      return items.isEmpty ? a : .bytes(try TextQuery(items + [.not]).held)
    }
    unary("tsquery_numnode") { (a) throws(SQLError) in .int4(Int32(try a.textQuery().items.count)) }
    binary("tsq_mcontains") { (a, b) throws(SQLError) in
      .bool(try a.textQuery().words.isSuperset(of: try b.textQuery().words))
    }
    binary("tsq_mcontained") { (a, b) throws(SQLError) in
      .bool(try a.textQuery().words.isSubset(of: try b.textQuery().words))
    }
    general("tsquery_rewrite") { (arguments, _) throws(SQLError) in
      let (query, target) = (try arguments.argument(0).textQuery(), try arguments.argument(1).textQuery())
      return .bytes(try SearchQueryTree.rewriting(query, target, as: try arguments.argument(2).textQuery()).held)
    }
    unary("tsquerytree") { (a) throws(SQLError) in
      // What an index can look for: nothing of a negation, or of an OR with one.
      let needed: [TextQuery.Item]? = try a.textQuery().fold(
        operand: { [.operand($0)] }, not: { _ in [] },
        binary: { item, left, right in
          if !left.isEmpty, !right.isEmpty {
            left += right + [item]
          } else if item == .or {
            left = []
          } else {
            left += right
          }
        })
      guard let needed else { return .text("") }
      return .text(needed.isEmpty ? "T" : TextFormat.text(.bytes(try TextQuery(needed).held), as: SQLType(.tsquery)))
    }
  }
}

private func joined(_ a: Datum, _ b: Datum, by operation: TextQuery.Item) throws(SQLError) -> Datum {
  let (left, right) = (try a.textQuery().items, try b.textQuery().items)
  return left.isEmpty ? b : right.isEmpty ? a : .bytes(try TextQuery(left + right + [operation]).held)
}

extension TextQuery {
  fileprivate var words: Set<ArraySlice<UInt8>> { Set(operands.map(\.word)) }
}

extension TextVector.Lexeme {
  /// As `unnest` yields it.
  fileprivate var row: Row {
    if positions.isEmpty { return [Datum(utf8: word), .null, .null] }
    let places = ArrayValue(positions.map { .int2(Int16($0.place)) }, of: .int2)
    let weights = ArrayValue(positions.map { Datum(utf8: [TextVector.letter(of: $0.weight)]) }, of: .text)
    return [Datum(utf8: word), .array(places), .array(weights)]
  }
}

extension Datum {
  init(utf8 bytes: ArraySlice<UInt8>) { self = .text(String(decoding: bytes, as: UTF8.self)) }

  fileprivate func mappingLexemes(_ map: (TextVector.Lexeme) -> TextVector.Lexeme?) throws(SQLError) -> Datum {
    var vector = try textVector()
    vector.lexemes = vector.lexemes.compactMap(map)
    return .bytes(vector.held)
  }

  fileprivate func weight(_ state: SQLState) throws(SQLError) -> UInt8 {
    let letter = try string()
    guard let weight = letter.utf8.first.flatMap(TextVector.weight) else {
      throw SQLError(state, "unrecognized weight: \"\(letter)\"")
    }
    return weight
  }

  /// A text, or those of an array.
  fileprivate func words() throws(SQLError) -> Set<ArraySlice<UInt8>> {
    if case .text(let text) = self { return [Array(text.utf8)[...]] }
    return Set(try array().elements.compactMap { if case .text(let text) = $0 { Array(text.utf8)[...] } else { nil } })
  }
}
