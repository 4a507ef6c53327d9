import Values
import Yams

/// Reads a file that an operator wrote, and says of what is wrong in which line and column it is.
struct YAMLReader {
  /// The file's.
  let name: String

  func root(of text: String) throws(ConfigurationError) -> Yams.Node {
    guard let root = try document(in: text) else { throw ConfigurationError("\(name) is empty") }
    return root
  }

  /// Nil for a file that has only comments.
  func document(in text: String) throws(ConfigurationError) -> Yams.Node? {
    let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    // Text from a web page has them. YAML takes one for a letter, so `key: value` would become a single word.
    if let line = lines.firstIndex(where: { $0.prefix { !"#\"'".contains($0) }.contains(":\u{a0}") }) {
      throw ConfigurationError("\(name), line \(line + 1): a no-break space follows the colon; write a blank")
    }
    do {
      return try Yams.compose(yaml: text)
    } catch let error as YamlError {
      throw self.error(error, lines: lines)
    } catch {
      throw ConfigurationError("\(name) is not YAML: \(error)")
    }
  }

  private func error(_ error: YamlError, lines: [Substring]) -> ConfigurationError {
    switch error {
    case .scanner(let context, let problem, let mark, _), .parser(let context, let problem, let mark, _),
      .composer(let context, let problem, let mark, _):
      let line = lines.indices.contains(mark.line - 1) ? lines[mark.line - 1] : ""
      let hint =
        if "\(context?.text ?? "") \(problem)".contains("alias") {
          "; an asterisk needs quotes: \"*\""
        } else if line.prefix(while: \.isWhitespace).contains("\t") {
          "; indent with blanks, not with tabs"
        } else if line.contains("]:") {
          "; an IPv6 address needs quotes: \"[::1]:5433\""
        } else { "" }
      return ConfigurationError("\(place(mark)): this is not YAML: \(problem)\(hint)")
    case .duplicatedKeysInMapping(let duplicates, let context):
      return ConfigurationError("\(place(context.mark)): \(duplicates.joined(separator: ", ")) is given twice")
    default: return ConfigurationError("\(name) is not YAML: \(error)")
    }
  }

  private func place(_ mark: Mark) -> String { "\(name), line \(mark.line), column \(mark.column)" }

  /// Where a node of the file stands, with the file's name.
  func place(of node: Yams.Node?) -> String { node?.mark.map { place($0) } ?? name }

  func error(_ node: Yams.Node?, _ message: String) -> ConfigurationError {
    ConfigurationError("\(place(of: node)): \(message)")
  }

  func fields(
    _ node: Yams.Node, _ known: [String], required: [String] = []
  ) throws(ConfigurationError) -> [String: Yams.Node] {
    guard let mapping = node.mapping else { throw error(node, "`\(known[0]): …` is expected") }
    var fields: [String: Yams.Node] = [:]
    for (key, value) in mapping {
      guard let name = key.scalar?.string, known.contains(name) else {
        throw error(
          key, "there is no field \"\(key.scalar?.string ?? "?")\"; it may be \(known.joined(separator: ", "))")
      }
      fields[name] = value
    }
    if let missing = required.first(where: { fields[$0] == nil }) { throw error(node, "\(missing) is missing") }
    return fields
  }

  /// The entries of a mapping whose names are the operator's own, in the file's order.
  func entries(_ node: Yams.Node?) throws(ConfigurationError) -> [(key: Yams.Node, name: String, value: Yams.Node)] {
    // `tables:` with nothing behind it.
    guard let node, node.scalar?.string != "" else { return [] }
    guard let mapping = node.mapping else { throw error(node, "`name: …` is expected") }
    var entries: [(key: Yams.Node, name: String, value: Yams.Node)] = []
    for (key, value) in mapping {
      guard let name = key.scalar?.string, !name.isEmpty else { throw error(key, "a name is expected") }
      entries.append((key, name, value))
    }
    return entries
  }

  func list(_ node: Yams.Node?) throws(ConfigurationError) -> [Yams.Node] {
    guard let node else { return [] }
    guard let sequence = node.sequence else { throw error(node, "a list is expected") }
    return Array(sequence)
  }

  /// Text that fits into a setting of a node, and into a line of words.
  func word(_ node: Yams.Node?) throws(ConfigurationError) -> String {
    guard let text = node?.scalar?.string, !text.isEmpty,
      !text.contains(where: { $0.isWhitespace || "\",=".contains($0) })
    else { throw error(node, "a name without blanks is expected") }
    return text
  }

  /// The same value as JSON. What stands in quotes is a string.
  /// - Parameter keepsTexts: whether all other scalars are strings too, so that `007` keeps its zeros.
  func json(_ node: Yams.Node, keepsTexts: Bool = false) throws(ConfigurationError) -> JSONValue {
    if let mapping = node.mapping {
      var members: [JSONValue.Member] = []
      for (key, value) in mapping {
        guard let name = key.scalar?.string else { throw error(key, "a name is expected") }
        members.append(JSONValue.Member(name: name, value: try json(value, keepsTexts: keepsTexts)))
      }
      return .object(members)
    }
    if let sequence = node.sequence {
      var elements: [JSONValue] = []
      for element in sequence { elements.append(try json(element, keepsTexts: keepsTexts)) }
      return .array(elements)
    }
    guard let scalar = node.scalar else { throw error(node, "a value is expected") }
    guard scalar.style == .plain || scalar.style == .any else { return .string(scalar.string) }
    switch scalar.string {
    case "", "~", "null": return .null
    case _ where keepsTexts: return .string(scalar.string)
    case "true": return .bool(true)
    case "false": return .bool(false)
    default: return Int(scalar.string).map { .number("\($0)") } ?? .string(scalar.string)
    }
  }
}
