/// Answers the Tab key: finds the candidates for the word at the cursor, and what they have in common.
struct Completer {
  private struct Candidate: Hashable {
    /// As it has to be typed.
    let text: String
    /// What follows if it is the only one.
    var ending = " "
  }

  /// More names than this are of no use in a list.
  private static let namesMax = 1000

  let context: CompletionContext
  let commands: [String]
  /// Nil where the session can run no query.
  let catalog: CatalogReader?

  var edit: LineEditor.Edit {
    var found: Set<Candidate> = []
    for wanted in context.wanted {
      // The statement's own names go before keywords.
      if case .words = wanted, !found.isEmpty { continue }
      let some = candidates(wanted)
      // A list that is cut short says nothing about what all names have in common.
      if some.count > Self.namesMax { return .list([]) }
      found.formUnion(some)
    }
    let texts = Set(found.map(\.text)).sorted()
    guard let first = texts.first else { return .list([]) }
    if texts.count == 1 { return .replace(context.typed, with: first + (found.count == 1 ? found.first!.ending : "")) }
    let common = texts.reduce(Array(first.unicodeScalars)) { common, text in
      zip(common, text.unicodeScalars).prefix { $0 == $1 }.map { $0.0 }
    }
    guard common.count > context.typed.unicodeScalars.count else { return .list(texts) }
    return .replace(context.typed, with: String(String.UnicodeScalarView(common)))
  }

  private func candidates(_ wanted: CompletionContext.Wanted) -> [Candidate] {
    /// As in psql, the system's objects are offered only after `pg_` or their schema.
    func isIn(_ schema: String?, or isVisible: String) -> String {
      if let schema { return "n.nspname = \(Quoting.literal(schema))" }
      return isVisible + (context.prefix.hasPrefix("pg_") ? "" : " AND n.nspname <> 'pg_catalog'")
    }
    switch wanted {
    case .commands:
      return commands.filter { $0.hasPrefix(context.prefix) }.map { Candidate(text: $0) }
    case .words(let words):
      guard !context.isQuoted else { return [] }
      let isLower = context.typed.first?.isLowercase ?? false
      return words.filter { $0.lowercased().hasPrefix(context.prefix) }.map {
        Candidate(text: isLower ? $0.lowercased() : $0)
      }
    case .relations(let kinds, let schema):
      let condition =
        "strpos('\(kinds)', c.relkind::text) > 0 AND " + isIn(schema, or: "pg_table_is_visible(c.oid)")
      return names("c.relname", from: Listing.relationsWithSchemas, where: condition)
    case .functions(let schema):
      return names(
        "p.proname", from: "pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace",
        where: isIn(schema, or: "pg_function_is_visible(p.oid)"), ending: "")
    case .columns(let tables):
      let conditions = tables.map { name in
        let schema = name.dropLast().last.map { "n.nspname = \(Quoting.literal($0))" } ?? "pg_table_is_visible(c.oid)"
        return "c.relname = \(Quoting.literal(name[name.count - 1])) AND \(schema)"
      }
      return conditions.flatMap { condition in
        names(
          "a.attname", from: Listing.relationsWithSchemas + " JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid",
          where: "a.attnum > 0 AND NOT a.attisdropped AND \(condition)", ending: "")
      }
    case .aliases(let aliases):
      guard !context.prefix.isEmpty, !aliases.isEmpty else { return [] }
      let rows = aliases.map { "(\(Quoting.literal($0)))" }.joined(separator: ", ")
      return names("alias", from: "(VALUES \(rows)) AS aliases (alias)", ending: ".")
    case .schemas:
      let condition = context.prefix.hasPrefix("pg_") ? "true" : "nspname !~ '^pg_'"
      return names(
        "nspname", from: "pg_catalog.pg_namespace", where: condition, ending: context.wanted.count > 1 ? "." : " ")
    case .roles: return names("rolname", from: "pg_catalog.pg_roles")
    case .databases: return names("datname", from: "pg_catalog.pg_database")
    }
  }

  /// Without a quote, the typed letters also find the names that have capitals.
  private func names(_ column: String, from tables: String, where condition: String = "true", ending: String = " ")
    -> [Candidate]
  {
    let name = context.isQuoted ? "\(column)::text" : "lower(\(column)::text)"
    let prefix = context.isQuoted ? Quoting.literal(context.prefix) : "lower(\(Quoting.literal(context.prefix)))"
    let sql = """
      SELECT DISTINCT \(column), quote_ident(\(column)::text) FROM \(tables)
      WHERE starts_with(\(name), \(prefix)) AND \(condition) LIMIT \(Self.namesMax + 1)
      """
    return ((try? catalog?.rows(sql)) ?? []).map { Candidate(text: spelling(of: $0[0], plain: $0[1]), ending: ending) }
  }

  /// A control character never gets into the line: SQL takes an escape for it, and a pattern takes a wildcard.
  private func spelling(of name: String, plain: String) -> String {
    guard name.unicodeScalars.contains(where: CellText.isControl) else {
      return context.isQuoted ? Quoting.name(name) : plain
    }
    let quoted = Quoting.name(context.isArgument ? name : Quoting.doubling(["\\"], in: name))
    let pieces = quoted.unicodeScalars.map { scalar -> String in
      guard CellText.isControl(scalar) else { return String(scalar) }
      return context.isArgument ? "\"?\"" : "\\00" + CellText.hexadecimal(scalar)
    }
    return (context.isArgument ? "" : "U&") + pieces.joined()
  }
}
