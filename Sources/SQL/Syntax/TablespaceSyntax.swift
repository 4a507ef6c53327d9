import Schema
import Values

/// `CREATE TABLESPACE name WITH (…)`, as YugabyteDB has it. PostgreSQL's grammar asks for a LOCATION there, which means
/// nothing here; `ALTER TABLESPACE name SET (…)` has the same parts and as many letters, so the stock parser gets that,
/// and offsets in the text stay.
struct TablespaceRewriter {
  private(set) var bytes: [UInt8]
  private let tokens: [Token]
  /// Where the statements begin that were CREATE.
  private(set) var creations: Set<Int> = []

  init(_ bytes: [UInt8], tokens: [Token]) {
    self.bytes = bytes
    self.tokens = tokens
  }

  mutating func rewrite() throws(SQLError) {
    for index in tokens.indices where isWord(index, "create") && isWord(index + 1, "tablespace") {
      guard isStart(index) else { continue }
      if isWord(index + 3, "owner") { throw .unsupported("the owner of a tablespace", at: tokens[index + 3].start) }
      guard isWord(index + 3, "with") else { continue }
      replace(index, by: "ALTER ")
      replace(index + 3, by: "SET ")
      creations.insert(tokens[index].start)
    }
  }

  private func isStart(_ index: Int) -> Bool { index == 0 || tokens[index - 1].kind == .mark(UInt8(ascii: ";")) }

  private func isWord(_ index: Int, _ word: StaticString) -> Bool {
    index < tokens.count && bytes.isWord(tokens[index], word)
  }

  private mutating func replace(_ index: Int, by word: String) {
    bytes.replaceSubrange(tokens[index].start..<tokens[index].end, with: word.utf8)
  }
}

extension TreeReader {
  func createTablespace(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard body.string("location")?.isEmpty ?? true else {
      throw .unsupported(
        "the LOCATION of a tablespace", hint: "Say where replicas are: WITH (replica_placement = '…').")
    }
    if body["owner"] != nil { throw .unsupported("the owner of a tablespace") }
    return .tablespace(
      body.string("tablespacename") ?? "", .create(try tablespaceOptions(body.list("options"))), ifExists: false)
  }

  /// - Parameter isCreation: the text says CREATE.
  func alterTablespace(_ body: ParseNode, isCreation: Bool) throws(SQLError) -> StatementSyntax {
    let change: TablespaceChange
    if body.bool("isReset") {
      change = .reset(options(body.list("options")).map(\.name))
    } else {
      let options = try tablespaceOptions(body.list("options"))
      change = isCreation ? .create(options) : .set(options)
    }
    return .tablespace(body.string("tablespacename") ?? "", change, ifExists: false)
  }

  private func tablespaceOptions(_ nodes: [ParseNode]) throws(SQLError) -> [TablespaceOption] {
    var result: [TablespaceOption] = []
    for option in options(nodes) {
      switch option.value {
      case .text(let text): result.append(TablespaceOption(name: option.name, value: text))
      case .number(let number): result.append(TablespaceOption(name: option.name, value: String(number)))
      case .none, .list, .star:
        throw SQLError(.invalidParameterValue, "\(option.name) requires a value", at: option.location)
      }
    }
    return result
  }
}
