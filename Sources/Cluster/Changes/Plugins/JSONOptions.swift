import Schema
import Values

/// The options of `wal2json`.
struct JSONOptions: Sendable {
  enum Flag: String {
    case transactions = "include-transaction", numbers = "include-xids", times = "include-timestamp"
    case schemas = "include-schemas", types = "include-types", modifiers = "include-typmod", typeOIDs =
      "include-type-oids"
    case baseTypes = "include-domain-data-type", places = "include-column-positions", origin = "include-origin"
    case optionals = "include-not-null", primaryKeys = "include-pk", positions = "include-lsn"
    case pretty = "pretty-print", chunks = "write-in-chunks", quotedNumbers = "numeric-data-types-as-string"
  }

  /// Nil stands for `*`.
  private typealias Pattern = (schema: String?, name: String?)

  private(set) var version = 1
  private var flags: Set<Flag> = [.transactions, .schemas, .types, .modifiers]
  private var actions = PublicationDescriptor.Actions.all
  private var added: [Pattern] = [(nil, nil)]
  private var excluded: [Pattern] = []
  /// Of messages. None stands for all.
  private var addedPrefixes: [String] = []
  private var excludedPrefixes: [String] = []

  subscript(flag: Flag) -> Bool { flags.contains(flag) }

  init(_ options: [PluginOption]) throws(SQLError) {
    for option in options {
      if let flag = Flag(rawValue: option.name) {
        if try option.isOn() { flags.insert(flag) } else { flags.remove(flag) }
        continue
      }
      switch option.name {
      case "format-version":
        guard let number = Int(option.value ?? "2") else { throw option.unreadable }
        guard number == 1 || number == 2 else {
          throw SQLError(
            .featureNotSupported, "client sent format_version=\(number) but we only support formats 1 and 2")
        }
        version = number
      case "add-tables": added = try Self.patterns(in: option)
      case "filter-tables": excluded = try Self.patterns(in: option)
      case "actions":
        actions = []
        for word in Self.words(in: option) {
          guard let action = PublicationDescriptor.Actions(named: word) else { throw option.unreadable }
          actions.insert(action)
        }
      case "add-msg-prefixes": addedPrefixes = Self.words(in: option)
      case "filter-msg-prefixes": excludedPrefixes = Self.words(in: option)
      // There are no other origins.
      case "filter-origins": break
      case "include-default": if try option.isOn() { throw .unsupported("the option include-default") }
      default: throw option.unknown
      }
    }
    if version == 1 { actions.remove(.truncate) }
  }

  private static func words(in option: PluginOption) -> [String] {
    (option.value ?? "").split { $0 == "," || $0.isWhitespace }.map(String.init)
  }

  func wants(prefix: String) -> Bool {
    !excludedPrefixes.contains(prefix) && (addedPrefixes.isEmpty || addedPrefixes.contains(prefix))
  }

  var selection: ChangeSelection {
    .tables(actions) { table in
      func matches(_ pattern: Pattern) -> Bool {
        pattern.schema ?? table.schema == table.schema && pattern.name ?? table.name == table.name
      }
      return added.contains(where: matches) && !excluded.contains(where: matches)
    }
  }

  /// `schema.table, …`. A backslash takes the next character as it is.
  private static func patterns(in option: PluginOption) throws(SQLError) -> [Pattern] {
    var (all, parts): ([Pattern], [String?]) = ([], [])
    var (part, isLiteral, isEscaped) = ("", false, false)
    for scalar in (option.value ?? "").unicodeScalars + [","] {
      if isEscaped || !["\\", ".", ",", " "].contains(scalar) {
        part.unicodeScalars.append(scalar)
        isEscaped = false
      } else if scalar == "\\" {
        (isEscaped, isLiteral) = (true, true)
      } else if scalar != " " {
        parts.append(part == "*" && !isLiteral ? nil : part)
        (part, isLiteral) = ("", false)
        guard scalar == "," else { continue }
        if parts.count == 2 { all.append((parts[0], parts[1])) } else if parts != [""] { throw option.unreadable }
        parts = []
      }
    }
    return all
  }
}
