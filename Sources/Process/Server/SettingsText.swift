import Yams

/// Changes settings in the text of a node's YAML file.
package enum SettingsText {
  /// The text with these settings at its end, and with all its other ones. It keeps its comments if each replaced setting has a
  /// plain line of its own. Any other form, such as JSON, is written anew.
  package static func setting(_ added: [(name: String, value: String)], in text: String, named file: String)
    throws(ConfigurationError) -> String
  {
    let reader = YAMLReader(name: file)
    var mapping = try reader.document(in: text)?.mapping ?? [:]
    var lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    if lines.last == "" { lines.removeLast() }
    for (name, value) in added {
      let others = mapping.filter { $0.key.scalar?.string != name }.map { ($0.key, $0.value) }
      mapping = .init(others + [(Yams.Node(name), Yams.Node(value, Tag(.str), .singleQuoted))])
      lines.removeAll { $0.hasPrefix("\(name):") }
      lines.append("\(name): '\(value.replacing("'", with: "''"))'")
    }
    let edited = lines.joined(separator: "\n") + "\n"
    if (try? reader.document(in: edited)) == .mapping(mapping) { return edited }
    do {
      return try Yams.serialize(node: .mapping(mapping), width: -1, allowUnicode: true)
    } catch {
      throw ConfigurationError("the settings of \(file) cannot be written: \(error)")
    }
  }
}
