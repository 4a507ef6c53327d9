import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Finds out from their texts whether functions may change a setting, also by the functions that they call and the triggers that
/// they fire. The statement around them then computes in its session what depends on settings, which is too slow for all statements.
struct SettingChanges {
  enum Reach: Comparable, Sendable {
    case nothing
    /// Settings that only `current_setting` reads, such as `app.tenant` or `lock_timeout`.
    case own
    /// Those on which other expressions depend.
    case builtIn
  }

  /// The words behind which a statement of SQL or PL/pgSQL begins.
  private static let openings: Set = [";", "begin", "then", "else", "loop"]

  /// The words that can follow the text of an `EXECUTE`.
  private static let endings: Set = [";", "into", "using", "loop"]

  /// The settings on which expressions depend, also by the words that `SET` has for them.
  private static let readByExpressions: Set = [
    "all", "authorization", "bytea_output", "datestyle", "default_text_search_config", "extra_float_digits",
    "intervalstyle", "pg_trgm", "role", "schema", "search_path", "session", "session_authorization", "time", "timezone",
  ]

  /// The binder runs on the session's loop. Where the functions have more text than this, it assumes a change.
  private static let readBytesMax = 128 << 10

  private let context: BindingContext
  private var readBytes = 0
  private var reach = Reach.nothing
  private var seen: Set<TableID> = []
  private var waiting: [TableID] = []

  /// - Parameter tables: those that the statement writes. Their `AFTER` triggers come behind all of its expressions.
  static func reach(of routines: Set<TableID>, writing tables: [TableDescriptor], in context: BindingContext) -> Reach {
    var search = SettingChanges(context: context, waiting: routines.sorted())
    for table in tables { search.addFunctions(of: table, withAfterTriggers: false) }
    while search.reach < .builtIn, let id = search.waiting.popLast() {
      guard search.seen.insert(id).inserted, let function = context.catalog.tables[id]?.function else { continue }
      search.readBytes += function.body.utf8.count
      if search.readBytes > readBytesMax { return .builtIn }
      search.read(function.body)
    }
    return search.reach
  }

  private mutating func addFunctions(of object: TableDescriptor, withAfterTriggers: Bool) {
    let table = object.partition.flatMap { context.catalog.tables[$0.table] } ?? object
    let triggers = context.catalog.withPartitionTriggers(table).triggers
    waiting += triggers.filter { withAfterTriggers || $0.timing != .after }.map(\.function)
    for case .expression(let value, _)? in table.columns.map(\.defaultValue) { waiting += value.recordedFunctions }
    guard table.view != nil, seen.insert(table.id).inserted else { return }
    for below in table.dependencies.compactMap({ context.catalog.tables[$0.relation] }) {
      addFunctions(of: below, withAfterTriggers: withAfterTriggers)
    }
  }

  private mutating func read(_ text: String) {
    let bytes = Array(text.utf8)
    let tokens = Lexer.tokens(of: bytes)
    let words = tokens.map { token in
      let text = bytes[token.start..<token.end]
      return token.kind == .quotedName ? SQLText.unquoted(text) : String(decoding: text, as: UTF8.self).lowercased()
    }
    func word(_ place: Int) -> String { words.indices.contains(place) ? words[place] : "" }
    for (place, own) in words.enumerated() {
      if own == "execute" {
        let isLiteral = tokens.dropFirst(place + 1).first?.kind == .string && Self.endings.contains(word(place + 2))
        // A text that the function computes may be any statement.
        if isLiteral { read(Self.content(ofString: word(place + 1))) } else { reach = .builtIn }
      } else if own == "set_config", word(place + 1) == "(" {
        let isLiteral = tokens.dropFirst(place + 2).first?.kind == .string
        note(setting: isLiteral ? Self.content(ofString: word(place + 2)) : "")
      } else if own == "set" || own == "reset", place == 0 || Self.openings.contains(word(place - 1)) {
        let name = place + (["local", "session"].contains(word(place + 1)) ? 2 : 1)
        if word(name) != "constraints" { note(setting: word(name)) }
      } else if ["into", "update", "from"].contains(own) {
        let isQualified = word(place + 2) == "."
        let name = RelationSyntax(
          schema: isQualified ? word(place + 1) : nil, name: word(place + (isQualified ? 3 : 1)))
        if own != "from" || word(place - 1) == "delete", let table = context.object(name) {
          addFunctions(of: table, withAfterTriggers: true)
        }
      } else if word(place + 1) == "(" {
        let marked = StoredQuery.id(of: RelationSyntax(name: own))
        waiting += marked.map { [$0] } ?? context.catalog.tables.objects(.function(named: own)).map(\.id)
      }
    }
  }

  /// - Parameter name: it begins with no letter where it is computed.
  private mutating func note(setting name: String) {
    let first = String(name.prefix { $0.isLetter || $0 == "_" }).lowercased()
    reach = max(reach, first.isEmpty || Self.readByExpressions.contains(first) ? .builtIn : .own)
  }

  /// Without its quotes, whichever kind they are.
  private static func content(ofString token: String) -> String {
    guard token.hasPrefix("$") else { return SQLText.unquoted(token.drop { $0 != "'" }.utf8) }
    let tag = token.dropFirst().prefix { $0 != "$" }.count + 2
    return String(token.dropFirst(tag).dropLast(tag))
  }
}
