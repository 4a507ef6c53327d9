import Binder
import Encodings
import Expressions
import SessionState
import Syntax
import Values

/// The options of COPY (PostgreSQL manual, COPY).
struct CopyOptions: Sendable {
  enum Format: Sendable { case text, csv, binary }
  enum Header: Sendable { case none, present, match }
  enum Verbosity: String, Sendable { case silent, `default`, verbose }
  enum Columns: Sendable {
    case none
    case all
    case some([String])

    func contains(_ name: String) -> Bool {
      switch self {
      case .none: false
      case .all: true
      case .some(let names): names.contains(name)
      }
    }
  }

  var format = Format.text
  var delimiter = UInt8(ascii: "\t")
  var null: [UInt8] = Array("\\N".utf8)
  var header = Header.none
  var quote = UInt8(ascii: "\"")
  var escape = UInt8(ascii: "\"")
  var forceQuote = Columns.none
  var forceNotNull = Columns.none
  var forceNull = Columns.none
  var encoding: ClientEncoding
  /// All rows of a new table become visible at once anyway, so this only demands such a table.
  var freezes = false
  /// A field of this text asks for its column's default.
  var defaultMarker: [UInt8]?
  /// `ON_ERROR ignore`.
  var skipsBadRows = false
  var rejectLimit: Int?
  var verbosity = Verbosity.default
  /// In dialect 18, `\.` ends only the text format, and only alone on its line.
  let hasStrictEndMarker: Bool

  /// - Throws: 42601, 22023 or 0A000, in PostgreSQL's words.
  init(_ options: [OptionSyntax], isFrom: Bool, clientEncoding: ClientEncoding, in dialect: Dialect) throws(SQLError) {
    encoding = clientEncoding
    hasStrictEndMarker = dialect >= .postgres18
    var seen: Set<String> = []
    for option in options {
      guard seen.insert(option.name).inserted else {
        throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
      }
      if option.name == "format" { try setFormat(option) }
    }
    if format == .csv {
      delimiter = UInt8(ascii: ",")
      null = []
    }
    var (quoteText, escapeText): (String?, String?)
    for option in options {
      switch option.name {
      case "format": break
      case "freeze": freezes = try StatementBinder.isOn(option)
      case "delimiter": delimiter = try Self.character(Self.text(option), of: "delimiter", option)
      case "null": null = Array(try Self.text(option).utf8)
      case "header": try setHeader(option, isFrom: isFrom)
      case "quote": quoteText = try Self.text(option)
      case "escape": escapeText = try Self.text(option)
      case "force_quote": forceQuote = try Self.columns(option, takesStar: true)
      case "force_not_null": forceNotNull = try Self.columns(option, takesStar: dialect >= .postgres18)
      case "force_null": forceNull = try Self.columns(option, takesStar: dialect >= .postgres18)
      case "encoding":
        guard let named = try ClientEncoding.supported(Self.text(option)) else {
          throw SQLError(
            .invalidParameterValue, "argument to option \"encoding\" must be a valid encoding name", at: option.location
          )
        }
        // Text in the binary format is always in the client's encoding.
        if format != .binary { encoding = named }
      default:
        guard dialect >= .postgres18, try setLater(option, isFrom: isFrom) else {
          throw SQLError(.syntaxError, "option \"\(option.name)\" not recognized", at: option.location)
        }
      }
    }
    try check(seen, isFrom: isFrom)
    if let quoteText { quote = try Self.character(quoteText, of: "quote") }
    escape = try escapeText.map { text throws(SQLError) in try Self.character(text, of: "escape") } ?? quote
    try checkCharacters()
    try checkLater()
  }

  /// - Returns: false for an option that PostgreSQL 16 to 18 do not add.
  private mutating func setLater(_ option: OptionSyntax, isFrom: Bool) throws(SQLError) -> Bool {
    func invalid(_ message: String) -> SQLError { SQLError(.invalidParameterValue, message, at: option.location) }
    switch option.name {
    case "default":
      defaultMarker = Array(try Self.text(option).utf8)
      guard isFrom else { throw SQLError(.featureNotSupported, "COPY DEFAULT cannot be used with COPY TO") }
    case "on_error":
      let action = try Self.text(option)
      guard isFrom else { throw invalid("COPY ON_ERROR cannot be used with COPY TO") }
      guard ["stop", "ignore"].contains(action.lowercased()) else {
        throw invalid("COPY ON_ERROR \"\(action)\" not recognized")
      }
      skipsBadRows = action.lowercased() == "ignore"
    case "log_verbosity":
      let name = try Self.text(option)
      guard let known = Verbosity(rawValue: name.lowercased()) else {
        throw invalid("COPY LOG_VERBOSITY \"\(name)\" not recognized")
      }
      verbosity = known
    case "reject_limit":
      let text = try Self.text(option)
      guard let limit = Int(text) else {
        throw SQLError(.invalidTextRepresentation, "invalid input syntax for type bigint: \"\(text)\"")
      }
      guard limit > 0 else { throw invalid("REJECT_LIMIT (\(limit)) must be greater than zero") }
      rejectLimit = limit
    default: return false
    }
    return true
  }

  private func checkLater() throws(SQLError) {
    if format == .binary, skipsBadRows { throw SQLError(.syntaxError, "only ON_ERROR STOP is allowed in BINARY mode") }
    if rejectLimit != nil, !skipsBadRows {
      throw SQLError(.invalidParameterValue, "COPY REJECT_LIMIT requires ON_ERROR to be set to IGNORE")
    }
    guard let marker = defaultMarker else { return }
    if format == .binary { throw SQLError(.syntaxError, "cannot specify DEFAULT in BINARY mode") }
    if marker.contains(10) || marker.contains(13) {
      throw SQLError(.invalidParameterValue, "COPY default representation cannot use newline or carriage return")
    }
    if marker.contains(delimiter) || format == .csv && marker.contains(quote) {
      throw SQLError(.featureNotSupported, "COPY delimiter and quote must not appear in the DEFAULT specification")
    }
    if marker == null {
      throw SQLError(.featureNotSupported, "NULL specification and DEFAULT specification cannot be the same")
    }
  }

  /// - Throws: 42P10 where an option names a column that is not copied.
  func requireNamedColumns(among copied: [String]) throws(SQLError) {
    for (option, columns) in [("FORCE_QUOTE", forceQuote), ("FORCE_NOT_NULL", forceNotNull), ("FORCE_NULL", forceNull)]
    {
      guard case .some(let names) = columns, let name = names.first(where: { !copied.contains($0) }) else { continue }
      throw SQLError(.invalidColumnReference, "\(option) column \"\(name)\" not referenced by COPY")
    }
  }

  /// How the client is told to expect the data.
  var dataFormat: DataFormat { format == .binary ? .binary : .text }

  private mutating func setFormat(_ option: OptionSyntax) throws(SQLError) {
    switch try Self.text(option) {
    case "text": format = .text
    case "csv": format = .csv
    case "binary": format = .binary
    case let other:
      throw SQLError(.invalidParameterValue, "COPY format \"\(other)\" not recognized", at: option.location)
    }
  }

  private mutating func setHeader(_ option: OptionSyntax, isFrom: Bool) throws(SQLError) {
    if case .text(let text) = option.value, text.lowercased() == "match" {
      guard isFrom else { throw .unsupported("HEADER MATCH with COPY TO", at: option.location) }
      header = .match
    } else {
      header = try StatementBinder.isOn(option) ? .present : .none
    }
  }

  private func check(_ seen: Set<String>, isFrom: Bool) throws(SQLError) {
    if format == .binary {
      for (name, shown) in [("delimiter", "DELIMITER"), ("null", "NULL"), ("header", "HEADER")]
      where seen.contains(name) {
        throw SQLError(
          name == "header" ? .featureNotSupported : .syntaxError, "cannot specify \(shown) in BINARY mode")
      }
    }
    if format != .csv {
      for (name, shown) in [
        ("quote", "COPY quote"), ("escape", "COPY escape"), ("force_quote", "COPY force quote"),
        ("force_not_null", "COPY force not null"), ("force_null", "COPY force null"),
      ] where seen.contains(name) {
        throw SQLError(.featureNotSupported, "\(shown) available only in CSV mode")
      }
    }
    if isFrom, seen.contains("force_quote") {
      throw SQLError(.featureNotSupported, "COPY force quote only available using COPY TO")
    }
    if !isFrom {
      for name in ["force_not_null", "force_null"] where seen.contains(name) {
        throw SQLError(
          .featureNotSupported,
          "COPY \(name == "force_null" ? "force null" : "force not null") only available using COPY FROM")
      }
      if seen.contains("freeze") { throw SQLError(.featureNotSupported, "COPY freeze only available using COPY FROM") }
    }
  }

  private func checkCharacters() throws(SQLError) {
    if format == .binary { return }
    if delimiter == 10 || delimiter == 13 {
      throw SQLError(.invalidParameterValue, "COPY delimiter cannot be newline or carriage return")
    }
    if null.contains(where: { $0 == 10 || $0 == 13 }) {
      throw SQLError(.invalidParameterValue, "COPY null representation cannot use newline or carriage return")
    }
    if format == .text, "\\.abcdefghijklmnopqrstuvwxyz0123456789".utf8.contains(delimiter) {
      throw SQLError(
        .invalidParameterValue, "COPY delimiter cannot be \"\(Character(Unicode.Scalar(delimiter)))\"")
    }
    if format == .csv, delimiter == quote {
      throw SQLError(.invalidParameterValue, "COPY delimiter and quote must be different")
    }
    if null.contains(delimiter) {
      throw SQLError(.invalidParameterValue, "COPY delimiter must not appear in the NULL specification")
    }
    if format == .csv, null.contains(quote) {
      throw SQLError(.invalidParameterValue, "CSV quote character must not appear in the NULL specification")
    }
  }

  private static func text(_ option: OptionSyntax) throws(SQLError) -> String {
    switch option.value {
    case .text(let text): return text
    case .number(let number): return String(number)
    default: throw SQLError(.syntaxError, "\(option.name) requires a parameter", at: option.location)
    }
  }

  private static func character(
    _ text: String, of what: String, _ option: OptionSyntax? = nil
  ) throws(SQLError) -> UInt8 {
    let bytes = Array(text.utf8)
    guard bytes.count == 1, bytes[0] < 0x80, bytes[0] != 0 else {
      throw SQLError(
        what == "delimiter" ? .featureNotSupported : .featureNotSupported,
        "COPY \(what) must be a single one-byte character", at: option?.location)
    }
    return bytes[0]
  }

  private static func columns(_ option: OptionSyntax, takesStar: Bool) throws(SQLError) -> Columns {
    switch option.value {
    case .star where takesStar: return .all
    case .list(let names): return .some(names)
    default:
      throw SQLError(
        .invalidParameterValue, "argument to option \"\(option.name)\" must be a list of column names",
        at: option.location)
    }
  }
}
