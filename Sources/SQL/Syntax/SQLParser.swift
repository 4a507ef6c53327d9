import Values

/// The statements of one text, and what is needed to point into it.
package struct ParsedScript: Sendable {
  /// A longer text would hold an event loop while it is parsed or bound.
  package static let shortTextBytesMax = 32 << 10

  package struct Statement: Sendable {
    package var syntax: StatementSyntax
    /// The statement's own text, trimmed of blanks.
    package var text: String
    /// The highest `$n` in it.
    package var parameterCount: Int
    /// `AS OF SYSTEM TIME`, as it was written.
    package var readTime: String?
    /// The databases that its names begin with, as in `shop.public.orders`.
    package var databases: [String] = []
    /// Whether its syntax comes from a text above `shortTextBytesMax`.
    package var isLong: Bool

    package init(syntax: StatementSyntax, text: String, parameterCount: Int, readTime: String? = nil) {
      self.syntax = syntax
      self.text = text
      self.parameterCount = parameterCount
      self.readTime = readTime
      isLong = text.utf8.count > ParsedScript.shortTextBytesMax
    }
  }
  package var statements: [Statement]
}

/// SQL text to typed syntax: lexical checks, the clauses that its grammar lacks, PostgreSQL's own parser, then our types.
package enum SQLParser {
  /// The longest statement text, in bytes.
  package static let textBytesMax = 16 << 20
  /// The most statements in one text.
  package static let statementCountMax = 10_000

  /// - Throws: 42601 and its kin with a position in characters; 54000 or 54001 for what is too long or too deep; 22021 for
  ///   a NUL byte.
  /// - Parameter dialect: a text that an earlier dialect has accepted means the same in the latest one. So only a user's new text needs its own.
  package static func parse(_ text: String, in dialect: Dialect = .postgres18, by library: ParserLibrary = .linked)
    throws(SQLError) -> ParsedScript
  {
    do {
      return try parseUnlocated(text, in: dialect, by: library)
    } catch {
      var error = error
      // The parser quotes the word that it has stopped at, which may be a password.
      if let quote = error.message.firstRange(of: " at or near "), redacted(text) != text {
        error.message = String(error.message[..<quote.lowerBound])
      }
      throw error.located(in: text)
    }
  }

  private static func parseUnlocated(_ text: String, in dialect: Dialect, by library: ParserLibrary) throws(SQLError)
    -> ParsedScript
  {
    let bytes = Array(text.utf8)
    guard bytes.count <= textBytesMax else {
      throw SQLError(
        .programLimitExceeded, "statement is longer than \(textBytesMax) bytes",
        hint: "Split it into several statements, or load data with COPY.")
    }
    if bytes.contains(0) {
      throw SQLError(.characterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00")
    }
    let (tokens, comments, tokenCount) = try Nesting.tokens(of: bytes)
    var clauseReader = ClauseReader(text: EditedText(bytes, tokens: tokens, comments: comments))
    let uncommented = clauseReader.text.bytes
    try clauseReader.read(in: dialect)
    let edited = clauseReader.text
    let clauses = clauseReader.clauses
    let tree = try CParser.tree(
      of: edited.bytes, inserting: edited.insertions, tokenCount: tokenCount + edited.insertedByteCount, by: library)
    tree.clauses = clauses
    var script = ParsedScript(statements: [])
    let statements = tree.root.list("stmts")
    guard statements.count <= statementCountMax else {
      throw SQLError(.programLimitExceeded, "more than \(statementCountMax) statements in one query")
    }
    for statement in statements {
      let (offset, length) = (max(0, statement.int("stmt_location")), statement.int("stmt_len"))
      let start = min(tree.text.sourceOffset(of: offset), bytes.count)
      let end = length <= 0 ? bytes.count : min(tree.text.sourceOffset(of: offset + length), bytes.count)
      var reader = TreeReader(source: bytes, clauses: clauses, statementStart: start, statementEnd: end)
      guard let node = statement["stmt"] else { continue }
      var syntax = try reader.statement(node)
      if let clause = node.unreadClause { syntax = .unsupported(clause, hint: "Leave it out.") }
      if case .createTable(var create) = syntax, case .values(let range, _)? = create.split {
        create.splitRows = try splitRows(range, of: uncommented, by: library)
        syntax = .createTable(create)
      }
      if case .createIndex(var create) = syntax, case .values(let range, _)? = create.split {
        create.splitRows = try splitRows(range, of: uncommented, by: library)
        syntax = .createIndex(create)
      }
      if case .alterTable(let type, let relation, let alterations, let ifExists) = syntax,
        case .split(let split, _)? = alterations.first, case .values(let range, _) = split
      {
        let alteration = AlterationSyntax.split(split, rows: try splitRows(range, of: uncommented, by: library))
        syntax = .alterTable(type, relation, [alteration], ifExists: ifExists)
      }
      let own = String(decoding: bytes[start..<end].drop(while: isBlank), as: UTF8.self)
      var parsed = ParsedScript.Statement(
        syntax: syntax, text: own, parameterCount: reader.parameterCount,
        readTime: try clauses.readTime(of: syntax, in: start..<end))
      parsed.databases = tree.takeDatabases()
      script.statements.append(parsed)
    }
    return script
  }

  /// The rows of `SPLIT AT VALUES`, read by the stock parser as `VALUES` at the same offsets.
  private static func splitRows(
    _ range: Range<Int>, of bytes: [UInt8], by library: ParserLibrary
  ) throws(SQLError) -> [[ExpressionSyntax]] {
    // "SPLIT AT VALUES" stands before the range, so the word VALUES always fits.
    var padded = [UInt8](repeating: UInt8(ascii: " "), count: range.upperBound)
    padded.replaceSubrange(range, with: bytes[range])
    let word = Array("VALUES".utf8)
    padded.replaceSubrange(range.lowerBound - word.count..<range.lowerBound, with: word)
    let tree = try CParser.tree(of: padded, tokenCount: min(range.count, Nesting.tokenCountMax), by: library)
    var reader = TreeReader(source: padded, clauses: Clauses(), statementStart: 0, statementEnd: bytes.count)
    guard let node = tree.root.list("stmts").first?["stmt"], case .select(let select) = try reader.statement(node)
    else { throw SQLError(.syntaxError, "SPLIT AT VALUES needs rows of constants", position: range.lowerBound + 1) }
    return select.values
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 32 || (9...13).contains(byte) }
}

extension SQLError {
  /// Inside the front, positions are byte offsets from 1 in the statement's text; clients get characters.
  package func located(in text: String) -> SQLError {
    guard let byte = position else { return self }
    var located = self
    located.position = text.characterPosition(ofByte: byte - 1)
    return located
  }

  package init(_ state: SQLState, _ message: String, detail: String? = nil, hint: String? = nil, at location: Int?) {
    self.init(state, message, detail: detail, hint: hint, position: location.map { $0 + 1 })
  }

  package static func unsupported(_ what: String, hint: String? = nil, at location: Int? = nil) -> SQLError {
    SQLError(.featureNotSupported, "\(what) is not supported", hint: hint, at: location)
  }
}

extension String {
  /// PostgreSQL counts code points, from 1.
  fileprivate func characterPosition(ofByte offset: Int) -> Int {
    var position = 1
    for (index, byte) in utf8.enumerated() {
      if index >= offset { break }
      if byte & 0xc0 != 0x80 { position += 1 }
    }
    return position
  }
}
