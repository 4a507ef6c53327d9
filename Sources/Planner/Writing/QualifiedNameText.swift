import Values

/// Names in strings, as `'public."T"'::regclass` has them.
package enum QualifiedNameText {
  /// - Throws: 42602 for what is no name.
  package static func parts(of text: String) throws(SQLError) -> [String] {
    let invalid = SQLError("42602", "invalid name syntax")
    var parts: [String] = []
    var rest = Substring(text)
    func skipBlanks() { while let first = rest.first, first.isWhitespace { rest.removeFirst() } }
    while true {
      skipBlanks()
      var part = ""
      if rest.first == "\"" {
        rest.removeFirst()
        while true {
          guard let next = rest.popFirst() else { throw invalid }
          if next != "\"" {
            part.append(next)
          } else if rest.first == "\"" {
            part.append(rest.removeFirst())
          } else {
            break
          }
        }
      } else {
        part = String(rest.prefix { $0 != "." && !$0.isWhitespace }).lowercased()
        rest = rest.drop { $0 != "." && !$0.isWhitespace }
      }
      guard !part.isEmpty else { throw invalid }
      parts.append(part)
      skipBlanks()
      guard let dot = rest.popFirst() else { return parts }
      guard dot == "." else { throw invalid }
    }
  }
}
