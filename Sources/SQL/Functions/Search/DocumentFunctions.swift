import Expressions
import Values

extension FunctionLibrary {
  /// Full-text search (PostgreSQL manual, 9.13), its extensions, and `jsonpath`.
  mutating func defineSearchFunctions() {
    defineAnalysis()
    defineMatching()
    defineParserFunctions()
    defineVectorFunctions()
    defineQueryFunctions()
    defineSearchExtensions()
    defineJSONPathFunctions()
  }

  /// Routines whose first argument is a configuration, or that take the session's.
  private mutating func analyzing(
    _ routines: Routine..., body: @escaping @Sendable (Analyzer, [Datum]) throws(SQLError) -> Datum
  ) {
    for routine in routines {
      general(routine) { (arguments, context) throws(SQLError) in
        guard case .oid? = arguments.first else { return try body(try Analyzer(context), arguments) }
        var arguments = arguments
        let configuration = try SearchConfiguration(named: &arguments)
        return try body(Analyzer(configuration, context), Array(arguments.dropFirst()))
      }
    }
  }

  private mutating func defineAnalysis() {
    general("get_current_ts_config") { _, context in .oid(context.settings.search.configurationOID) }
    analyzing("to_tsvector", "to_tsvector_byid") { (analyzer, arguments) throws(SQLError) in
      .bytes(try analyzer.vector(of: [try arguments.argument(0).string()]).held)
    }
    analyzing(
      "json_string_to_tsvector", "json_string_to_tsvector_byid", "jsonb_string_to_tsvector",
      "jsonb_string_to_tsvector_byid",
      "json_to_tsvector", "json_to_tsvector_byid", "jsonb_to_tsvector", "jsonb_to_tsvector_byid"
    ) { (analyzer, arguments) throws(SQLError) in
      let kinds = arguments.count > 1 ? try arguments[1].jsonTree().searchedKinds() : ["string"]
      return .bytes(
        try analyzer.vector(of: try arguments.argument(0).jsonTree().texts(kinds)).held)
    }
    analyzing("to_tsquery", "to_tsquery_byid") { (analyzer, arguments) throws(SQLError) in
      let text = try arguments.argument(0).string()
      return .bytes(try TextQuery(parsing: text) { word throws(SQLError) in try analyzer.items(for: word) }.held)
    }
    analyzing("websearch_to_tsquery", "websearch_to_tsquery_byid") { (analyzer, arguments) throws(SQLError) in
      let text = try arguments.argument(0).string()
      return .bytes(try TextQuery(webSearch: text) { word throws(SQLError) in try analyzer.items(for: word) }.held)
    }
    analyzing("plainto_tsquery", "plainto_tsquery_byid") { (analyzer, arguments) throws(SQLError) in
      .bytes(try analyzer.query(ofWords: try arguments.argument(0).string(), isPhrase: false).held)
    }
    analyzing("phraseto_tsquery", "phraseto_tsquery_byid") { (analyzer, arguments) throws(SQLError) in
      .bytes(try analyzer.query(ofWords: try arguments.argument(0).string(), isPhrase: true).held)
    }
    for name in ["ts_headline", "ts_headline_json", "ts_headline_jsonb"] {
      for suffix in ["", "_opt", "_byid", "_byid_opt"] { analyzing(Routine(name: name + suffix), body: headline) }
    }
  }

  private mutating func defineMatching() {
    binary("ts_match_vq") { (a, b) throws(SQLError) in .bool(try matches(a, b)) }
    binary("ts_match_qv") { (a, b) throws(SQLError) in .bool(try matches(b, a)) }
    analyzing("ts_match_tt", "ts_match_tq") { (analyzer, arguments) throws(SQLError) in
      let vector = try HeldVector(try analyzer.vector(of: [try arguments.argument(0).string()]).held)
      guard case .text(let words) = try arguments.argument(1) else {
        return .bool(try arguments[1].queryMatcher().matches(vector))
      }
      return .bool(try QueryMatcher(try analyzer.query(ofWords: words, isPhrase: false)).matches(vector))
    }
    general("ts_rank_wttf", "ts_rank_wtt", "ts_rank_ttf", "ts_rank_tt") { (arguments, context) throws(SQLError) in
      .float4(try SearchRanking(arguments, context).rank())
    }
    general("ts_rankcd_wttf", "ts_rankcd_wtt", "ts_rankcd_ttf", "ts_rankcd_tt") {
      (arguments, context) throws(SQLError) in
      .float4(try SearchRanking(arguments, context).coverDensity())
    }
  }

  private mutating func defineParserFunctions() {
    general("ts_lexize") { (arguments, context) throws(SQLError) in
      var arguments = arguments
      let holder = try SearchConfiguration(named: &arguments, as: .regdictionary)
      guard let dictionary = holder.dictionaries[.asciiWord]?.first else { return .null }
      let word = Array(try arguments.argument(1).string().utf8)
      return try Analyzer(holder, context).lexeme(of: word[...], in: dictionary).map(lexemeArray) ?? .null
    }
    for suffix in ["byid", "byname"] {
      define(
        Routine(name: "ts_token_type_" + suffix),
        .rows { (arguments, _, _) throws(SQLError) in
          try requireDefaultParser(try arguments.argument(0))
          return FunctionRows(
            TokenKind.allCases.map { [.int4(Int32($0.rawValue)), .text($0.names.alias), .text($0.names.description)] })
        })
      define(
        Routine(name: "ts_parse_" + suffix),
        .rows { (arguments, _, context) throws(SQLError) in
          try requireDefaultParser(try arguments.argument(0))
          var (tokens, rows): (Tokenizer, [Row]) = (Tokenizer(try arguments.argument(1).string(), context.letters), [])
          while let token = tokens.next() {
            try context.checkCancellation()
            rows.append([.int4(Int32(token.kind.rawValue)), Datum(utf8: tokens.bytes[token.range])])
          }
          return FunctionRows(rows)
        })
    }
    // `ts_debug`, with and without a configuration.
    for routine: Routine in [6183, 6184] {
      define(
        routine,
        .rows { (arguments, _, context) throws(SQLError) in
          var arguments = arguments
          let analyzer =
            arguments.count > 1 ? Analyzer(try SearchConfiguration(named: &arguments), context) : try Analyzer(context)
          var (tokens, rows): (Tokenizer, [Row]) = (
            Tokenizer(try (arguments.last ?? .null).string(), context.letters), []
          )
          while let token = tokens.next() {
            try context.checkCancellation()
            rows.append(try analyzer.explanation(of: tokens.bytes[token.range], kind: token.kind))
          }
          return FunctionRows(rows)
        })
    }
  }
}

extension Analyzer {
  /// With `default_text_search_config`.
  fileprivate convenience init(_ context: EvaluationContext) throws(SQLError) {
    var name: [Datum] = [.oid(context.settings.search.configurationOID)]
    self.init(try SearchConfiguration(named: &name), context)
  }

  /// A row of `ts_debug`, with the first dictionary that knows the token.
  fileprivate func explanation(of token: ArraySlice<UInt8>, kind: TokenKind) throws(SQLError) -> Row {
    let all = configuration.dictionaries[kind] ?? []
    let listed = Datum.array(ArrayValue(all.map { .oid($0.oid) }, of: .regdictionary))
    let front: Row = [.text(kind.names.alias), .text(kind.names.description), Datum(utf8: token), listed]
    for dictionary in all {
      if let found = try lexeme(of: token, in: dictionary) {
        return front + [.oid(dictionary.oid), lexemeArray(found)]
      }
    }
    return front + [.null, .null]
  }
}

private func matches(_ vector: Datum, _ query: Datum) throws(SQLError) -> Bool {
  try query.queryMatcher().matches(try HeldVector(try vector.byteArray()))
}

private func headline(_ analyzer: Analyzer, _ arguments: [Datum]) throws(SQLError) -> Datum {
  let query = try arguments.argument(1).textQuery()
  let options = try HeadlineOptions(arguments.count > 2 ? try arguments[2].string() : "")
  func marked(_ text: String) throws(SQLError) -> String { try Headline(of: text, query, options, by: analyzer).text() }
  switch arguments[0] {
  case .json(let text): return .json(compactJSON(try JSONValue.parse(text).mappingStrings(marked)))
  case .jsonb(let document): return .jsonb(try JSONB(try document.tree().mappingStrings(marked)))
  default: return .text(try marked(try arguments[0].string()))
  }
}

private func lexemeArray(_ lexeme: [UInt8]) -> Datum {
  .array(ArrayValue(lexeme.isEmpty ? [] : [Datum(utf8: lexeme[...])], of: .text))
}

private func requireDefaultParser(_ parser: Datum) throws(SQLError) {
  switch parser {
  case .oid(3722), .text("default"), .text("pg_catalog.default"): return
  default:
    throw SQLError(.undefinedObject, "text search parser \"\(TextFormat.text(parser, as: .text))\" does not exist")
  }
}

extension JSONValue {
  /// The last argument of `jsonb_to_tsvector`.
  fileprivate func searchedKinds() throws(SQLError) -> Set<String> {
    let known: Set<String> = ["string", "numeric", "boolean", "key"]
    var (kinds, flags): (Set<String>, [JSONValue]) = ([], [self])
    if case .array(let elements) = self { flags = elements }
    for flag in flags {
      guard case .string(let text) = flag, case let name = text.asciiLowercased, name == "all" || known.contains(name)
      else {
        throw SQLError(
          .invalidParameterValue, "wrong flag in flag array: \(flag)",
          hint: "Possible values are: \"string\", \"numeric\", \"boolean\", \"key\", and \"all\".")
      }
      kinds.formUnion(name == "all" ? known : [name])
    }
    return kinds
  }

  fileprivate func texts(_ kinds: Set<String>) -> [String] {
    switch self {
    case .null: []
    case .bool: kinds.contains("boolean") ? [description] : []
    case .number(let text): kinds.contains("numeric") ? [text] : []
    case .string(let text): kinds.contains("string") ? [text] : []
    case .array(let elements): elements.flatMap { $0.texts(kinds) }
    case .object(let members): members.flatMap { (kinds.contains("key") ? [$0.name] : []) + $0.value.texts(kinds) }
    }
  }

  fileprivate func mappingStrings(_ map: (String) throws(SQLError) -> String) throws(SQLError) -> JSONValue {
    switch self {
    case .null, .bool, .number: return self
    case .string(let text): return .string(try map(text))
    case .array(let elements):
      return .array(try elements.map { value throws(SQLError) in try value.mappingStrings(map) })
    case .object(var members):
      for index in members.indices { members[index].value = try members[index].value.mappingStrings(map) }
      return .object(members)
    }
  }
}
