import Values

/// Reads one call of SQL/JSON, and leaves its expressions as the arguments of a plain call.
///
/// `JSON_VALUE(doc, '$.a' PASSING 1 AS x RETURNING int DEFAULT 0 ON EMPTY)` becomes `JSON_VALUE(doc, '$.a', 1, NULL::int, 0)`.
struct JSONReader: ~Copyable {
  var text: EditedText
  var place: Int
  /// The bracket that closes the call.
  let end: Int
  /// How many arguments the edited call has so far.
  private(set) var argumentCount = 0
  /// Whether it has met a clause that PostgreSQL 15 lacks.
  private var hasClause = false

  private init(_ text: consuming EditedText, from place: Int, to end: Int) {
    self.text = text
    self.place = place
    self.end = end
  }

  /// Does nothing where no such call or predicate begins.
  static func read(at index: Int, of statement: Range<Int>, in outer: inout ClauseReader) throws(SQLError) {
    let isPredicate = outer.text.has("is", "json", at: index) || outer.text.has("is", "not", "json", at: index)
    let function = isPredicate ? .predicate : outer.text.name(index).flatMap(JSONSyntax.Function.init)
    guard let function, isPredicate || outer.text.isMark(index + 1, "("),
      let end = isPredicate ? statement.upperBound : outer.text.closing(index + 1)
    else { return }
    // A table, an alias or a user's function may have such a name, and a list that is no list of expressions.
    if outer.text.isWord(index - 1, among: wordsBeforeName) { return }
    let offset = outer.text.offset(index)
    let text = exchange(&outer.text, with: EditedText([], tokens: [], comments: []))
    var reader = JSONReader(text, from: isPredicate ? index + 1 : index + 2, to: end)
    do throws(SQLError) {
      if function == .column {
        outer.clauses.jsonTables[offset] = try reader.table()
      } else {
        outer.clauses.jsonCalls[offset] = isPredicate ? reader.predicate() : try reader.call(of: function)
      }
    } catch {
      // The library judges a text without any of these clauses.
      if reader.hasClause { throw error }
    }
    outer.text = reader.text
  }

  private static let wordsBeforeName: [StaticString] = [
    "table", "view", "function", "procedure", "aggregate", "routine", "exists", "into", "copy", "references",
  ]

  // MARK: Functions

  private mutating func predicate() -> JSONClauses {
    var json = JSONSyntax(function: .predicate)
    json.isNegated = take("not")
    text.replace(place, by: "NULL")
    place += 1
    for kind: StaticString in ["scalar", "array", "object"] where json.itemKind == nil && take(kind) {
      json.itemKind = kind.description
    }
    if json.itemKind == nil { _ = take("value") }
    json.hasUniqueKeys = uniqueness()
    return JSONClauses(syntax: json)
  }

  /// - Returns: nil for the `json_object` that takes arrays.
  private mutating func call(of function: JSONSyntax.Function) throws(SQLError) -> JSONClauses? {
    var call = JSONClauses(syntax: JSONSyntax(function: function))
    let isEmpty = place == end || text.isWord(place, "returning")
    switch function {
    case .parse, .serialize: try value(&call.syntax)
    case .scalar: try expression()
    case .object where isEmpty, .array where isEmpty: break
    case .object, .objectAggregate:
      repeat {
        try expression(isKey: true)
        guard text.isMark(place, ":") || text.isWord(place, "value") else { throw text.syntaxError(at: place) }
        separate()
        try value(&call.syntax)
      } while function == .object && takeComma()
    case .array where text.isWord(place, among: ["select", "with", "table"]),
      .array where text.isWord(place, "values") && text.isMark(place + 1, "("):
      call.isOfQuery = true
      query(&call.syntax)
    case .array: repeat { try value(&call.syntax) } while takeComma()
    case .arrayAggregate:
      try value(&call.syntax)
      if text.has("order", "by", at: place) {
        place = text.scan(place..<end) { text, index in text.beginsClause(index) && !text.isWord(index, "order") }
      }
    case .exists, .value, .query: try documentAndPath(&call.syntax)
    case .column, .predicate: preconditionFailure("\(function) is no plain function")
    }
    try options(of: &call)
    guard place == end else { throw text.syntaxError(at: place) }
    call.syntax.isPlainCall = !hasClause
    return call
  }

  /// What follows the operands.
  private mutating func options(of call: inout JSONClauses) throws(SQLError) {
    let function = call.syntax.function
    if [.object, .objectAggregate, .array, .arrayAggregate].contains(function), argumentCount > 0, !call.isOfQuery {
      call.syntax.skipsNulls = take("absent", "on", "null") ? true : take("null", "on", "null") ? false : nil
    }
    if [.parse, .object, .objectAggregate].contains(function) { call.syntax.hasUniqueKeys = uniqueness() }
    if [.exists, .value, .query].contains(function) { try variables(&call.syntax) }
    if ![.parse, .scalar, .exists].contains(function), take("returning") {
      call.typePlace = try type()
      call.syntax.returningFormat = try format()
    }
    if function == .query { try wrapperAndQuotes(&call.syntax) }
    if [.exists, .value, .query].contains(function) { try behaviors(&call.syntax) }
  }

  /// The query of `JSON_ARRAY`, which gets the brackets of a subquery.
  private mutating func query(_ json: inout JSONSyntax) {
    hasClause = true
    text.insert("(", before: place)
    place = text.scan(place..<end) { text, index in
      text.isWord(index, "returning") || text.has("format", "json", at: index)
    }
    text.insert(")", before: place)
    argumentCount = 1
    json.formats[0] = try? format()
  }

  mutating func documentAndPath(_ json: inout JSONSyntax) throws(SQLError) {
    try value(&json)
    guard takeComma() else { throw text.syntaxError(at: place) }
    try expression()
  }

  // MARK: Clauses

  mutating func variables(_ json: inout JSONSyntax) throws(SQLError) {
    guard text.isWord(place, "passing") else { return }
    separate()
    repeat {
      try value(&json)
      try expect("as")
      json.variables.append(try name())
    } while takeComma()
  }

  private mutating func uniqueness() -> Bool {
    let isUnique = take("with", "unique")
    if isUnique || take("without", "unique") { _ = take("keys") }
    return isUnique
  }

  mutating func format() throws(SQLError) -> JSONSyntax.Format? {
    guard take("format", "json") else { return nil }
    guard take("encoding") else { return JSONSyntax.Format() }
    let offset = text.offset(place)
    let encoding = try name()
    guard ["utf8", "utf16", "utf32"].contains(encoding.lowercased()) else {
      throw SQLError(.invalidParameterValue, "unrecognized JSON encoding: \(encoding)", at: offset)
    }
    return JSONSyntax.Format(encoding: encoding.uppercased())
  }

  mutating func wrapperAndQuotes(_ json: inout JSONSyntax) throws(SQLError) {
    if take("without") {
      json.wrapper = .without
    } else if take("with", "conditional") {
      json.wrapper = .conditional
    } else if take("with", "unconditional") || take("with") {
      json.wrapper = .unconditional
    }
    if json.wrapper != nil {
      _ = take("array")
      try expect("wrapper")
    }
    json.omitsQuotes = take("omit", "quotes") ? true : take("keep", "quotes") ? false : nil
    if json.omitsQuotes != nil { _ = take("on", "scalar", "string") }
  }

  mutating func behaviors(_ json: inout JSONSyntax) throws(SQLError) {
    while json.onError == nil, let behavior = try behavior() {
      try expect("on")
      if json.onEmpty == nil, json.function != .exists, take("empty") {
        json.onEmpty = behavior
      } else {
        try expect("error")
        json.onError = behavior
      }
    }
  }

  private mutating func behavior() throws(SQLError) -> JSONSyntax.Behavior? {
    if text.isWord(place, "default") {
      separate()
      try expression()
      return .default
    }
    if take("empty", "object") { return .emptyObject }
    if take("empty", "array") || take("empty") { return .emptyArray }
    guard text.kind(place) == .word, let behavior = text.name(place).flatMap(JSONSyntax.Behavior.init) else {
      return nil
    }
    drop(1)
    return behavior
  }

  // MARK: Arguments

  private mutating func value(_ json: inout JSONSyntax) throws(SQLError) {
    try expression()
    json.formats[argumentCount - 1] = try format()
  }

  /// Passes one expression, which is the next argument.
  mutating func expression(isKey: Bool = false) throws(SQLError) {
    let start = place
    place = text.scan(start..<end) { text, index in
      if text.isMark(index, ",") || text.isMark(index, ":") { return true }
      guard index > start, text.endsOperand(index - 1) else { return false }
      return text.beginsClause(index) || isKey && text.isWord(index, "value")
    }
    guard place > start else { throw text.syntaxError(at: place) }
    argumentCount += 1
  }

  /// Makes an argument `NULL::type` of a type's name.
  /// - Returns: its place.
  mutating func type() throws(SQLError) -> Int {
    guard text.name(place) != nil else { throw text.syntaxError(at: place) }
    text.insert(argumentCount == 0 ? "NULL::" : ", NULL::", before: place)
    place += 1
    while place < end {
      if text.isMark(place, ".") {
        place += 2
      } else if text.isMark(place, "(") || text.isMark(place, "[") {
        place = (text.closing(place) ?? place) + 1
      } else if text.has("time", "zone", at: place + 1) {
        place += 3
      } else if text.isWord(place, among: Self.laterWordsOfTypes) {
        place += 1
      } else {
        break
      }
    }
    argumentCount += 1
    return argumentCount - 1
  }

  private static let laterWordsOfTypes: [StaticString] = [
    "precision", "varying", "character", "char", "array", "year", "month", "day", "hour", "minute", "second", "to",
  ]

  // MARK: Tokens

  /// Puts a comma in the place of the next token.
  mutating func separate() {
    hasClause = true
    text.replace(place, by: ",")
    place += 1
  }

  mutating func drop(_ count: Int) {
    hasClause = true
    text.blank(place..<place + count)
    place += count
  }

  mutating func take(_ words: StaticString...) -> Bool {
    guard words.indices.allSatisfy({ text.isWord(place + $0, words[$0]) }) else { return false }
    drop(words.count)
    return true
  }

  mutating func expect(_ word: StaticString) throws(SQLError) {
    guard take(word) else { throw text.syntaxError(at: place) }
  }

  private mutating func takeComma() -> Bool {
    guard text.isMark(place, ",") else { return false }
    place += 1
    return true
  }

  mutating func name() throws(SQLError) -> String {
    guard let name = text.name(place) else { throw text.syntaxError(at: place) }
    drop(1)
    return name
  }
}

extension EditedText {
  /// Whether a clause of SQL/JSON begins at a token that follows an operand.
  fileprivate func beginsClause(_ index: Int) -> Bool {
    if has("time", "zone", at: index + 1) || isMark(index - 1, ".") { return false }
    if isWord(index, among: ["returning", "passing", "default", "order", "on", "as", "with", "without"]) {
      return true
    }
    if isWord(index, among: ["null", "absent", "error", "true", "false", "unknown", "empty"]) {
      // `x IS NULL ON ERROR` ends a default.
      if isWord(index - 1, "is") { return false }
      return isWord(index + 1, "on") || isWord(index, "empty") && isWord(index + 2, "on")
    }
    return has("format", "json", at: index) || isWord(index + 1, "quotes")
      || isWord(index, "columns") && isMark(index + 1, "(")
  }
}
