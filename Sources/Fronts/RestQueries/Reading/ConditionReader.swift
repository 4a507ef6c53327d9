/// Reads filters, and keeps their values apart.
struct ConditionReader {
  var values: [ArraySlice<UInt8>]
  var dialect = Dialect.rest

  enum Dialect {
    case rest
    /// That of Supabase's live changes. An `=` follows the field, and a value ends at a comma outside of its parentheses.
    case live
  }

  /// Where a test stands, which decides where its value ends.
  private enum Place { case alone, inList, inLiveList }

  private static let operators = [
    "eq": "=", "neq": "<>", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "like": "LIKE", "ilike": "ILIKE",
    "match": "~", "imatch": "~*", "isdistinct": "IS DISTINCT FROM", "cs": "@>", "cd": "<@", "ov": "&&", "sl": "<<",
    "sr": ">>", "nxr": "&<", "nxl": "&>", "adj": "-|-",
  ]
  private static let searches = [
    "fts": "to_tsquery", "plfts": "plainto_tsquery", "phfts": "phraseto_tsquery", "wfts": "websearch_to_tsquery",
  ]
  private static let truths = [
    "null": "NULL", "not_null": "NOT NULL", "true": "TRUE", "false": "FALSE", "unknown": "UNKNOWN",
  ]

  mutating func add(_ value: ArraySlice<UInt8>) -> Int {
    values.append(value)
    return values.count - 1
  }

  /// Whether a text begins as a filter does.
  static func isFilter(_ text: ArraySlice<UInt8>) -> Bool {
    var scanner = ParameterScanner(text, of: "filter")
    _ = scanner.take("not.")
    let name = String(decoding: scanner.take(upTo: ".("), as: UTF8.self)
    return !scanner.isAtEnd && (operators[name] != nil || searches[name] != nil || name == "in" || name == "is")
  }

  /// A parameter's value, as `not.eq.7`.
  mutating func filter(on field: SelectedField, _ text: ArraySlice<UInt8>) throws(RestError) -> Condition {
    var scanner = ParameterScanner(text, of: "filter")
    let condition = try test(of: field, &scanner, .alone)
    try scanner.expectEnd()
    return condition
  }

  /// A list in parentheses, as `(a.eq.1,and(b.lt.2,c.is.null))`.
  mutating func group(_ scanner: inout ParameterScanner, depth: Int = 1) throws(RestError) -> [Condition] {
    guard depth <= RestRequest.conditionDepthMax else {
      throw .limit("conditions are nested more than \(RestRequest.conditionDepthMax) deep")
    }
    scanner.skipBlanks()
    try scanner.expect("(")
    let all = try list(&scanner, depth: depth)
    try scanner.expect(")")
    return all
  }

  mutating func list(_ scanner: inout ParameterScanner, depth: Int = 1) throws(RestError) -> [Condition] {
    try scanner.list { scanner throws(RestError) in try element(&scanner, depth: depth) }
  }

  private mutating func element(_ scanner: inout ParameterScanner, depth: Int) throws(RestError) -> Condition {
    scanner.skipBlanks()
    var ahead = scanner
    let isNegated = ahead.take("not.")
    let isAny = ahead.take("or")
    if isAny || ahead.take("and") {
      ahead.skipBlanks()
      if ahead.sees("(") {
        scanner = ahead
        let parts = try group(&scanner, depth: depth + 1)
        let condition = isAny ? Condition.any(parts) : .all(parts)
        return isNegated ? .not(condition) : condition
      }
    }
    let field = try scanner.field()
    try scanner.expect(dialect == .live ? "=" : ".")
    return try test(of: field, &scanner, dialect == .live && depth == 1 ? .inLiveList : .inList)
  }

  private mutating func test(of field: SelectedField, _ scanner: inout ParameterScanner, _ place: Place)
    throws(RestError) -> Condition
  {
    let isNegated = scanner.take("not.")
    let start = scanner
    let name = String(decoding: scanner.take(upTo: ".("), as: UTF8.self)
    let test: Test
    if let symbol = Self.operators[name] {
      let quantifier = scanner.take("(any)") ? "ANY" : scanner.take("(all)") ? "ALL" : nil
      try scanner.expect(".")
      var value = Self.value(&scanner, place)
      if symbol.hasSuffix("LIKE") { value = try pattern(value) }
      test = .compare(symbol, quantifier: quantifier, add(value))
    } else if let function = Self.searches[name] {
      var configuration: Int?
      if scanner.take("(") {
        configuration = add(Array(try scanner.name().utf8)[...])
        try scanner.expect(")")
      }
      try scanner.expect(".")
      test = .search(function, configuration: configuration, add(Self.value(&scanner, place)))
    } else if name == "in" {
      try scanner.expect(".")
      let array = place == .inLiveList ? try Self.liveArray(&scanner) : Self.array(of: try Self.elements(&scanner))
      test = .compare("=", quantifier: "ANY", add(array))
    } else if name == "is" {
      try scanner.expect(".")
      let word = scanner
      let text = String(decoding: scanner.take(upTo: ",)").withoutBlanks, as: UTF8.self)
      guard let truth = Self.truths[text.lowercased()] else {
        throw word.failure(expecting: "null, not_null, true, false or unknown")
      }
      test = .is(truth)
    } else {
      throw start.failure(expecting: "an operator, such as eq")
    }
    return isNegated ? .not(.test(field, test)) : .test(field, test)
  }

  /// In REST a star stands for `%`, which needs an escape in an address. In Supabase's live filters it stands for itself.
  private func pattern(_ value: ArraySlice<UInt8>) throws(RestError) -> ArraySlice<UInt8> {
    let star = UInt8(ascii: "*")
    guard dialect == .live else { return value.map { $0 == star ? UInt8(ascii: "%") : $0 }[...] }
    var rest = value
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "\\") { rest = rest.dropFirst() }
      guard byte == star else { continue }
      throw RestError(
        400, "PGRST100", "a * in a pattern is ambiguous", hint: "Write % for any text, and \\* for a star.")
    }
    return value
  }

  /// Outside of a list, quotes belong to the value.
  private static func value(_ scanner: inout ParameterScanner, _ place: Place) -> ArraySlice<UInt8> {
    if place == .alone { return scanner.take { _ in true } }
    if let array = braced(scanner), place == .inList || array.end.isAtEnd || array.end.sees(",") {
      scanner = array.end
      return array.text
    }
    guard place == .inLiveList else { return element(&scanner) }
    let text = liveValue(&scanner)
    var inner = ParameterScanner(text, of: "value")
    if let plain = inner.quoted(), inner.isAtEnd { return plain }
    return text
  }

  /// The array in braces that comes next, and the scanner behind it.
  private static func braced(_ scanner: ParameterScanner) -> (text: ArraySlice<UInt8>, end: ParameterScanner)? {
    var ahead = scanner
    guard ahead.take("{") else { return nil }
    while !ahead.isAtEnd, !ahead.sees("}") {
      if ahead.quoted() == nil, ahead.take(upTo: "\"}").isEmpty { return nil }
    }
    return ahead.take("}") ? (scanner.rest[..<ahead.rest.startIndex], ahead) : nil
  }

  /// Up to a comma outside of parentheses and quotes. A quote counts at the start, and behind a dot, a comma or a `(`.
  private static func liveValue(_ scanner: inout ParameterScanner) -> ArraySlice<UInt8> {
    var depth = 0
    var previous = UInt8(ascii: ".")
    var isQuoted = false
    var isEscaped = false
    let text = scanner.take { byte in
      defer { previous = byte }
      switch (Unicode.Scalar(byte), isQuoted) {
      case _ where isEscaped: isEscaped = false
      case ("\\", true): isEscaped = true
      case ("\"", _): isQuoted = !isQuoted && ".,(".utf8.contains(previous)
      case ("(", false): depth += 1
      case (")", false): depth = max(0, depth - 1)
      case (",", false): return depth > 0
      default: break
      }
      return true
    }
    // Blanks in front belong to the value.
    return text[..<(text.withoutBlanks.isEmpty ? text.startIndex : text.withoutBlanks.endIndex)]
  }

  /// Supabase reads the list of `in` as an array of SQL, so blanks around an element do not count.
  private static func liveArray(_ scanner: inout ParameterScanner) throws(RestError) -> ArraySlice<UInt8> {
    let start = scanner
    let text = liveValue(&scanner).withoutBlanks
    guard text.count >= 2, text.first == UInt8(ascii: "("), text.last == UInt8(ascii: ")") else {
      throw start.failure(expecting: "a list in parentheses")
    }
    return [UInt8(ascii: "{")] + text.dropFirst().dropLast() + [UInt8(ascii: "}")]
  }

  private static func element(_ scanner: inout ParameterScanner) -> ArraySlice<UInt8> {
    var ahead = scanner
    guard let text = ahead.quoted(), ahead.isAtEnd || ahead.sees(",") || ahead.sees(")") else {
      return scanner.take(upTo: ",)")
    }
    scanner = ahead
    return text
  }

  private static func elements(_ scanner: inout ParameterScanner) throws(RestError) -> [ArraySlice<UInt8>] {
    scanner.skipBlanks()
    try scanner.expect("(")
    scanner.skipBlanks()
    if scanner.take(")") { return [] }
    var all: [ArraySlice<UInt8>] = []
    repeat { all.append(element(&scanner)) } while scanner.take(",")
    try scanner.expect(")")
    return all
  }

  /// The text of a SQL array.
  static func array(of elements: [ArraySlice<UInt8>]) -> ArraySlice<UInt8> {
    let quote = UInt8(ascii: "\"")
    let backslash = UInt8(ascii: "\\")
    var text = [UInt8(ascii: "{")]
    for element in elements {
      if text.count > 1 { text.append(UInt8(ascii: ",")) }
      text.append(quote)
      for byte in element {
        if byte == quote || byte == backslash { text.append(backslash) }
        text.append(byte)
      }
      text.append(quote)
    }
    text.append(UInt8(ascii: "}"))
    return text[...]
  }
}
