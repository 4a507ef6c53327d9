/// Reads filters, and keeps their values apart.
struct ConditionReader {
  var values: [ArraySlice<UInt8>]
  /// Between the field and the operator of a condition in a list.
  var separator: StaticString = "."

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
    var scanner = Scanner(text, of: "filter")
    _ = scanner.take("not.")
    let name = String(decoding: scanner.take(upTo: ".("), as: UTF8.self)
    return !scanner.isAtEnd && (operators[name] != nil || searches[name] != nil || name == "in" || name == "is")
  }

  /// A parameter's value, as `not.eq.7`.
  mutating func filter(on field: Field, _ text: ArraySlice<UInt8>) throws(RestError) -> Condition {
    var scanner = Scanner(text, of: "filter")
    let condition = try test(of: field, &scanner, isInList: false)
    try scanner.expectEnd()
    return condition
  }

  /// A list in parentheses, as `(a.eq.1,and(b.lt.2,c.is.null))`.
  mutating func group(_ scanner: inout Scanner, depth: Int = 1) throws(RestError) -> [Condition] {
    guard depth <= RestRequest.conditionDepthMax else {
      throw .limit("conditions are nested more than \(RestRequest.conditionDepthMax) deep")
    }
    scanner.skipBlanks()
    try scanner.expect("(")
    let all = try list(&scanner, depth: depth)
    try scanner.expect(")")
    return all
  }

  mutating func list(_ scanner: inout Scanner, depth: Int = 1) throws(RestError) -> [Condition] {
    try scanner.list { scanner throws(RestError) in try element(&scanner, depth: depth) }
  }

  private mutating func element(_ scanner: inout Scanner, depth: Int) throws(RestError) -> Condition {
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
    try scanner.expect(separator)
    return try test(of: field, &scanner, isInList: true)
  }

  private mutating func test(of field: Field, _ scanner: inout Scanner, isInList: Bool) throws(RestError) -> Condition {
    let isNegated = scanner.take("not.")
    let start = scanner
    let name = String(decoding: scanner.take(upTo: ".("), as: UTF8.self)
    let test: Test
    if let symbol = Self.operators[name] {
      let quantifier = scanner.take("(any)") ? "ANY" : scanner.take("(all)") ? "ALL" : nil
      try scanner.expect(".")
      var value = Self.value(&scanner, isInList: isInList)
      // A star needs no escape in an address.
      if symbol.hasSuffix("LIKE") { value = value.map { $0 == UInt8(ascii: "*") ? UInt8(ascii: "%") : $0 }[...] }
      test = .compare(symbol, quantifier: quantifier, add(value))
    } else if let function = Self.searches[name] {
      var configuration: Int?
      if scanner.take("(") {
        configuration = add(Array(try scanner.name().utf8)[...])
        try scanner.expect(")")
      }
      try scanner.expect(".")
      test = .search(function, configuration: configuration, add(Self.value(&scanner, isInList: isInList)))
    } else if name == "in" {
      try scanner.expect(".")
      test = .compare("=", quantifier: "ANY", add(Self.array(of: try Self.elements(&scanner))))
    } else if name == "is" {
      try scanner.expect(".")
      let word = scanner
      guard let truth = Self.truths[String(decoding: scanner.take(upTo: ",)"), as: UTF8.self).lowercased()] else {
        throw word.failure(expecting: "null, not_null, true, false or unknown")
      }
      test = .is(truth)
    } else {
      throw start.failure(expecting: "an operator, such as eq")
    }
    return isNegated ? .not(.test(field, test)) : .test(field, test)
  }

  /// Outside of a list, quotes belong to the value.
  private static func value(_ scanner: inout Scanner, isInList: Bool) -> ArraySlice<UInt8> {
    guard isInList else { return scanner.take { _ in true } }
    var ahead = scanner
    guard ahead.take("{") else { return element(&scanner) }
    while !ahead.isAtEnd, !ahead.sees("}") {
      if ahead.quoted() == nil, ahead.take(upTo: "\"}").isEmpty { return element(&scanner) }
    }
    guard ahead.take("}") else { return element(&scanner) }
    defer { scanner = ahead }
    return scanner.rest[..<ahead.rest.startIndex]
  }

  private static func element(_ scanner: inout Scanner) -> ArraySlice<UInt8> {
    var ahead = scanner
    guard let text = ahead.quoted(), ahead.isAtEnd || ahead.sees(",") || ahead.sees(")") else {
      return scanner.take(upTo: ",)")
    }
    scanner = ahead
    return text
  }

  private static func elements(_ scanner: inout Scanner) throws(RestError) -> [ArraySlice<UInt8>] {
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
