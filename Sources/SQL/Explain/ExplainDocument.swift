import Values

/// A plan as names and values, which PostgreSQL's JSON, YAML and XML forms have in the same order.
package struct ExplainDocument {
  package typealias Members = [(name: String, value: Value)]
  package indirect enum Value {
    /// A number or a Boolean.
    case literal(String)
    case text(String)
    case list([String])
    case plan(Members)
    case plans([Members])
  }

  package var members: Members

  private static func blanks(_ count: Int) -> String { String(repeating: " ", count: count) }

  /// As a JSON string, which YAML can read too.
  private static func quoted(_ text: String) -> String {
    var bytes: [UInt8] = []
    JSONText.writeQuoted(text, into: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  // MARK: - JSON

  package var json: String { "[\n  \(Self.json(members, indent: 2))\n]" }

  private static func json(_ members: Members, indent: Int) -> String {
    let pad = blanks(indent + 2)
    let lines = members.map { name, value -> String in
      let shown: String =
        switch value {
        case .literal(let literal): literal
        case .text(let text): quoted(text)
        case .list(let items): "[" + items.map(quoted).joined(separator: ", ") + "]"
        case .plan(let inner): json(inner, indent: indent + 2)
        case .plans(let plans):
          "[\n" + plans.map { "\(pad)  \(json($0, indent: indent + 4))" }.joined(separator: ",\n") + "\n\(pad)]"
        }
      return "\(quoted(name)): \(shown)"
    }
    return "{\n\(pad)" + lines.joined(separator: ",\n\(pad)") + "\n\(blanks(indent))}"
  }

  // MARK: - YAML

  package var yaml: String { Self.yamlItem(members, indent: 0).joined(separator: "\n") }

  private static func yamlItem(_ members: Members, indent: Int) -> [String] {
    var lines = yaml(members, indent: indent + 2)
    lines[0] = "\(blanks(indent))- \(lines[0].dropFirst(indent + 2))"
    return lines
  }

  private static func yaml(_ members: Members, indent: Int) -> [String] {
    members.flatMap { name, value -> [String] in
      let start = "\(blanks(indent))\(name): "
      return switch value {
      case .literal(let literal): [start + literal]
      case .text(let text): [start + quoted(text)]
      case .list(let items): [start] + items.map { "\(blanks(indent + 2))- \(quoted($0))" }
      case .plan(let inner): [start] + yaml(inner, indent: indent + 2)
      case .plans(let plans): [start] + plans.flatMap { yamlItem($0, indent: indent + 2) }
      }
    }
  }

  // MARK: - XML

  package var xml: String {
    (["<explain xmlns=\"http://www.postgresql.org/2009/explain\">", "  <Query>"] + Self.xml(members, indent: 4)
      + ["  </Query>", "</explain>"]).joined(separator: "\n")
  }

  private static func xml(_ members: Members, indent: Int) -> [String] {
    let pad = blanks(indent)
    return members.flatMap { name, value -> [String] in
      let tag = name.replacing(" ", with: "-")
      return switch value {
      case .literal(let text), .text(let text): ["\(pad)<\(tag)>\(escaped(text))</\(tag)>"]
      case .list(let items):
        ["\(pad)<\(tag)>"] + items.map { "\(pad)  <Item>\(escaped($0))</Item>" } + ["\(pad)</\(tag)>"]
      case .plan(let inner): ["\(pad)<\(tag)>"] + xml(inner, indent: indent + 2) + ["\(pad)</\(tag)>"]
      case .plans(let plans):
        ["\(pad)<\(tag)>"] + plans.flatMap { xml([("Plan", .plan($0))], indent: indent + 2) } + ["\(pad)</\(tag)>"]
      }
    }
  }

  private static func escaped(_ text: String) -> String {
    text.replacingBytes("&", with: "&amp;").replacingBytes("<", with: "&lt;").replacingBytes(">", with: "&gt;")
  }
}
