/// What the word at the cursor can be, judged by the words around it. The statement is unfinished, so no parser takes it.
struct CompletionContext {
  /// A kind of candidates.
  enum Wanted {
    case commands
    case words([String])
    /// `kinds` are letters of `pg_class.relkind`. Without a schema, those that the search path finds.
    case relations(kinds: String, schema: String?)
    case functions(schema: String?)
    /// Each table is the parts of its name.
    case columns(of: [[String]])
    case aliases([String])
    case schemas, roles, databases
  }

  private struct Token {
    enum Kind { case word, quotedName, symbol, literal }
    let kind: Kind
    /// Folded, or without its quotes.
    let text: String
    let range: Range<Int>

    var isName: Bool { kind == .word || kind == .quotedName }
    /// The keyword or symbol; empty for what is quoted.
    var bare: String { kind == .word || kind == .symbol ? text : "" }
  }

  /// The word's part before the cursor as it was typed, and the beginning of a name that it stands for.
  private(set) var typed = ""
  private(set) var prefix = ""
  private(set) var isQuoted = false
  /// Whether the word is an argument of a backslash command.
  private(set) var isArgument = false
  private(set) var wanted: [Wanted] = []

  /// - Parameters:
  ///   - before: the statement up to the cursor, which is in no string and no comment.
  ///   - after: the rest of the line.
  init(before: String, after: String) {
    let bytes = Array(before.utf8)
    var tokens = Self.tokens(bytes)
    if let last = tokens.last, last.range.upperBound == bytes.count, last.isName || last.bare.hasPrefix("\\") {
      typed = String(decoding: bytes[last.range], as: UTF8.self)
      (prefix, isQuoted) = (last.text, last.kind == .quotedName)
      tokens.removeLast()
      if last.bare.hasPrefix("\\") {
        wanted = [.commands]
        return
      }
    }
    var qualifiers: [String] = []
    while tokens.count >= 2, tokens[tokens.count - 1].bare == ".", tokens[tokens.count - 2].isName {
      qualifiers.insert(tokens[tokens.count - 2].text, at: 0)
      tokens.removeLast(2)
    }
    if let end = tokens.lastIndex(where: { $0.bare == ";" }) { tokens.removeFirst(end + 1) }
    if let command = tokens.last(where: { $0.bare.hasPrefix("\\") }) {
      isArgument = true
      let earlier = tokens.filter { $0.range.lowerBound > command.range.lowerBound }.map(\.text)
      wanted = Self.arguments(of: String(command.text.dropFirst()), after: earlier, schema: qualifiers.last)
      return
    }
    var rest = Array(after.utf8)
    if isQuoted, rest.first == UInt8(ascii: "\"") { rest.removeFirst() }
    let following = Array(Self.tokens(rest).prefix { $0.bare != ";" })
    wanted = Self.wanted(after: tokens, qualifiers: qualifiers, following: following)
  }

  private static func relations(_ kinds: String, in schema: String?) -> [Wanted] {
    [.relations(kinds: kinds, schema: schema)] + (schema == nil ? [.schemas] : [])
  }

  private static func arguments(of command: String, after earlier: [String], schema: String?) -> [Wanted] {
    let letters = command.filter { $0 != "+" && $0 != "S" }
    if letters == "pset", earlier == ["format"] { return [.words(["aligned", "csv"])] }
    guard earlier.isEmpty else { return [] }
    let kinds = [
      "d": "rpvmSiIc", "dt": "rp", "di": "iI", "dv": "v", "dm": "m", "ds": "S", "dp": "rpvmS", "z": "rpvmS",
      "tablets": "rpmi", "copy": "rpv",
    ]
    if let found = kinds[letters] { return relations(found, in: schema) }
    if letters.hasPrefix("df") { return [.functions(schema: schema)] + (schema == nil ? [.schemas] : []) }
    switch letters {
    case "du", "dg", "password": return [.roles]
    case "dn": return [.schemas]
    case "c", "connect", "l": return [.databases]
    case "x", "t", "timing": return [.words(["on", "off"])]
    case "pset": return [.words(["csv_fieldsep", "expanded", "format", "null", "tuples_only"])]
    default: return []
    }
  }

  private static func wanted(after tokens: [Token], qualifiers: [String], following: [Token]) -> [Wanted] {
    guard let previous = tokens.last else { return [.words(Keywords.statements)] }
    let schema = qualifiers.last
    if introducesTable(tokens, at: tokens.count - 1) {
      let others = previous.bare == "table" ? ["IF"] : previous.bare == "truncate" ? ["TABLE"] : []
      return relations("rpvm", in: schema) + (schema == nil ? [.words(others)] : [])
    }
    if ["create", "alter", "drop", "refresh", "reindex", "comment", "set", "call"].contains(tokens[0].bare) {
      switch previous.bare {
      case "index": return relations("iI", in: schema) + [.words(["ON", "IF", "CONCURRENTLY"])]
      case "view": return relations("vm", in: schema)
      case "sequence": return relations("S", in: schema)
      case "function", "procedure", "call": return [.functions(schema: schema)] + (schema == nil ? [.schemas] : [])
      case "role", "user": return [.roles]
      case "schema": return [.schemas]
      case "database": return [.databases]
      default: break
      }
    }
    if tokens[0].bare == "grant" && previous.bare == "to" || tokens[0].bare == "revoke" && previous.bare == "from" {
      return [.roles]
    }
    let gap = Token(kind: .literal, text: "", range: 0..<0)
    let tables = tables(in: tokens + [gap] + following)
    if let schema {
      let named = qualifiers.count > 1 ? nil : tables.last { ($0.alias ?? $0.name.last) == schema }
      return [.columns(of: [named?.name ?? qualifiers]), .relations(kinds: "rpvm", schema: schema)]
    }
    // After a complete name or value, only a keyword can follow.
    let isKeyword = Keywords.inside.contains(previous.bare.uppercased())
    let expectsValue = previous.kind == .symbol ? previous.text != ")" : isKeyword
    guard expectsValue, !tables.isEmpty else { return [.words(Keywords.inside)] }
    return [.columns(of: tables.map(\.name)), .aliases(tables.compactMap { $0.alias ?? $0.name.last })]
      + [.words(Keywords.inside)]
  }

  /// Whether the name of a table follows the token.
  private static func introducesTable(_ tokens: [Token], at index: Int) -> Bool {
    let earlier = tokens[..<index].map(\.bare)
    switch tokens[index].bare {
    case "join", "into", "table", "truncate", "references", "only": return true
    case "copy", "lock", "vacuum", "analyze": return index == 0
    case "from": return earlier.first != "revoke" && earlier.first != "copy" && earlier.last != "distinct"
    case "update":
      return !["for", "do", "on", "key", "grant", "revoke", "before", "after", "or"].contains(earlier.last)
    case "using": return earlier.first == "delete" || earlier.first == "merge"
    case "exists": return earlier.dropLast().last == "table"
    case "on":
      return ["create", "drop", "alter", "grant", "revoke"].contains(earlier.first) && !earlier.contains("select")
        || earlier.first == "grant" || earlier.first == "revoke"
    case ",":
      // The clause that the comma belongs to, at its own depth of parentheses.
      var depth = 0
      for word in earlier.reversed() {
        depth += word == ")" ? 1 : word == "(" ? -1 : 0
        if depth < 0 { return false }
        guard depth == 0 else { continue }
        if word == "from" || word == "truncate" { return true }
        if ["select", "by", "set", "returning", "values", "where"].contains(word) { return false }
      }
      return false
    default: return false
    }
  }

  private static func tables(in tokens: [Token]) -> [(name: [String], alias: String?)] {
    tokens.indices.filter { introducesTable(tokens, at: $0) }.compactMap { index in
      var rest = tokens[(index + 1)...]
      guard let first = rest.popFirst(), first.isName, !Keywords.afterTable.contains(first.bare) else { return nil }
      var name = [first.text]
      while rest.first?.bare == ".", let part = rest.dropFirst().first, part.isName {
        name.append(part.text)
        rest = rest.dropFirst(2)
      }
      if rest.first?.bare == "as" { rest.removeFirst() }
      guard let alias = rest.first, alias.isName, !Keywords.afterTable.contains(alias.bare) else { return (name, nil) }
      return (name, alias.text)
    }
  }

  private static func tokens(_ bytes: [UInt8]) -> [Token] {
    var (tokens, index): ([Token], Int) = ([], 0)
    while index < bytes.count {
      let (start, first) = (index, Unicode.Scalar(bytes[index]))
      var state = LexicalState.plain
      index += state.step(bytes, index)
      let opened = state
      // A doubled quote opens a name again.
      while index < bytes.count, state != .plain || opened == .name && bytes[index] == bytes[start] {
        index += state.step(bytes, index)
      }
      if opened.isComment || StatementScanner.isBlank(bytes[start]) { continue }
      if first == "\\" { index = bytes[start...].firstIndex(where: StatementScanner.isBlank) ?? bytes.count }
      let isLiteral = opened != .plain || first == "$" || ("0"..."9").contains(first)
      let kind: Token.Kind =
        opened == .name ? .quotedName : isLiteral ? .literal : LexicalState.isNamePart(bytes[start]) ? .word : .symbol
      let text = String(decoding: bytes[start..<index], as: UTF8.self)
      let isName = kind == .word || kind == .quotedName
      tokens.append(Token(kind: kind, text: isName ? Quoting.parts(ofName: text)[0] : text, range: start..<index))
    }
    return tokens
  }
}
