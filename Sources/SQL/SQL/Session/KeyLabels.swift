import Schema
import Values

/// Puts the labels of enumerations into a message that quotes keys of a table.
///
/// Only a session knows the labels, so the layers below it write numbers: `Key (k, mood)=(1, #65536)`.
struct KeyLabels {
  let table: TableDescriptor
  let format: FormatSettings

  func insert(into message: String) -> String {
    let key =
      #/(\b(?:[Kk]ey|the failing row contains) \(([^()]+)\) ?= ?\()(.*?)\)(?=\.$| is | already exists| conflicts with)/#
    return message.replacing(key) { match in
      let names = match.2.split(separator: ", ")
      let values = match.3.split(separator: ", ", omittingEmptySubsequences: false)
      // A comma in a text hides where its value ends.
      guard names.count == values.count else { return String(match.0) }
      let texts = zip(names, values).map { label(of: String($1), inColumn: String($0)) ?? String($1) }
      return "\(match.1)\(texts.joined(separator: ", ")))"
    }
  }

  private func label(of value: String, inColumn name: String) -> String? {
    guard let type = table.columns.first(where: { $0.name == name || SQLText.identifier($0.name) == name })?.type,
      (type.kind.element ?? type.kind).enumeration != nil,
      let datum = try? TextFormat.parse(value, as: type, settings: format, now: 0)
    else { return nil }
    return TextFormat.text(datum, as: type, settings: format)
  }
}
