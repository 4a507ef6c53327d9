import Schema
import Values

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
