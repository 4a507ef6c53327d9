/// The kinds of tokens of PostgreSQL's default parser (PostgreSQL manual, 12.5), by their numbers there.
package enum TokenKind: Int, CaseIterable, Sendable {
  case asciiWord = 1
  case word, numWord, email, url, host, scientific, version, numPart, part, asciiPart, blank, tag, scheme, numCompound
  case asciiCompound, compound, urlPath, file, decimal, signed, unsigned, entity

  /// As `ts_token_type` lists it.
  package var names: (alias: String, description: String) {
    switch self {
    case .asciiWord: ("asciiword", "Word, all ASCII")
    case .word: ("word", "Word, all letters")
    case .numWord: ("numword", "Word, letters and digits")
    case .email: ("email", "Email address")
    case .url: ("url", "URL")
    case .host: ("host", "Host")
    case .scientific: ("sfloat", "Scientific notation")
    case .version: ("version", "Version number")
    case .numPart: ("hword_numpart", "Hyphenated word part, letters and digits")
    case .part: ("hword_part", "Hyphenated word part, all letters")
    case .asciiPart: ("hword_asciipart", "Hyphenated word part, all ASCII")
    case .blank: ("blank", "Space symbols")
    case .tag: ("tag", "XML tag")
    case .scheme: ("protocol", "Protocol head")
    case .numCompound: ("numhword", "Hyphenated word, letters and digits")
    case .asciiCompound: ("asciihword", "Hyphenated word, all ASCII")
    case .compound: ("hword", "Hyphenated word, all letters")
    case .urlPath: ("url_path", "URL path")
    case .file: ("file", "File or path name")
    case .decimal: ("float", "Decimal notation")
    case .signed: ("int", "Signed integer")
    case .unsigned: ("uint", "Unsigned integer")
    case .entity: ("entity", "XML entity")
    }
  }

  /// Whether the next tokens are its parts.
  package var isRepeatedInParts: Bool {
    self == .url || self == .numCompound || self == .asciiCompound || self == .compound
  }
}
