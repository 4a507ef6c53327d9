import Expressions
import Keys
import Schema
import Syntax
import Values

/// How `QueryWriter` spells what the binder has resolved: for the catalog to store, or for a user to read.
///
/// Stored SQL sees the columns of its own time (`Scope+Stored.swift`). Shown SQL has to mean the same among the columns of
/// today. So it uses their names where nothing depends on the old ones, and gives them aliases elsewhere.
struct Spelling {
  /// The session that SQL is shown to.
  struct Reader {
    var context: BindingContext
    /// Whether the search path leads to an object.
    var isVisible: (TableDescriptor) -> Bool
  }

  let findings: NameLog.Findings
  /// The entry of FROM whose columns need no qualifier.
  var impliedSource: Int?
  /// Nil for SQL that is stored.
  let reader: Reader?
  /// Of tables and views in FROM, by location.
  private var aliases: [Int: String] = [:]
  private var columnNames: [Int: TextMap<String>] = [:]
  private var columnAliases: [Int: [String]] = [:]
  /// Names whose meaning could change with a column of that name.
  private var delicate: TextSet = []
  /// Whether it is an expression over one table, which is shown as it is stored.
  private var isExpression = false
  /// Whether such an expression reads several rows, as that of a trigger does.
  private var namesRows = false
  private var showsTypes: Bool { isExpression || reader != nil }

  init(storingExpression findings: NameLog.Findings, namesRows: Bool) {
    self.init(storing: findings)
    (isExpression, self.namesRows) = (true, namesRows)
  }

  init(storing findings: NameLog.Findings) {
    (self.findings, reader) = (findings, nil)
    // Tables of different schemas may share a name, but not an alias.
    let entries = findings.relations.sorted { $0.key < $1.key }
    var taken = TextSet(entries.map(\.value.name))
    var owners: TextMap<String> = [:]
    for (location, entry) in entries where !entry.hasAlias {
      let owner = findings.objects[location].map { "\($0.rawValue)" } ?? findings.systemSchemas[location] ?? ""
      if owners[entry.name] == nil { owners[entry.name] = owner }
      if owners[entry.name] != owner { aliases[location] = Self.free(entry.name, among: &taken) }
    }
  }

  /// - Parameter sql: the stored text that the findings are about.
  init(showing findings: NameLog.Findings, of sql: String, to reader: Reader) {
    (self.findings, self.reader) = (findings, reader)
    delicate = Self.bareNames(in: sql)
    delicate.formUnion(findings.joinedNames)
    for (location, entry) in findings.relations {
      var taken = delicate
      taken.formUnion(entry.columns.compactMap(\.name))
      var shown: TextMap<String> = [:]
      let names = entry.columns.map { column -> String in
        let today = column.catalogName ?? ""
        guard let written = column.name else { return Self.free(today, among: &taken) }
        let name = !column.hasAlias && !delicate.contains(written) && taken.insert(today) ? today : written
        shown[written] = name
        return name
      }
      columnNames[location] = shown
      let last = names.indices.last { names[$0] != entry.columns[$0].catalogName || entry.columns[$0].hasAlias }
      columnAliases[location] = last.map { Array(names[...$0]) } ?? []
    }
  }

  /// For the condition of a policy, which can name its table and that table's columns only as they are called today.
  mutating func imply(_ relation: RelationSyntax, as table: TableDescriptor) {
    guard let location = relation.location else { return }
    var taken = TextSet(findings.relations.values.map(\.name) + [table.name])
    for (other, entry) in findings.relations.sorted(by: { $0.key < $1.key }) where entry.name == table.name {
      aliases[other] = Self.free(entry.name, among: &taken)
    }
    (impliedSource, aliases[location]) = (location, table.name)
    for column in findings.relations[location]?.columns ?? [] {
      if let written = column.name { columnNames[location]?[written] = column.catalogName }
    }
  }

  /// The words of a text that stand alone: not before or behind a dot, nor behind AS.
  private static func bareNames(in sql: String) -> TextSet {
    let bytes = Array(sql.utf8)
    let tokens = Lexer.tokens(of: bytes)
    let dot = Token.Kind.mark(UInt8(ascii: "."))
    var names: TextSet = []
    for (index, token) in tokens.enumerated() where token.kind == .word || token.kind == .quotedName {
      if index + 1 < tokens.count, tokens[index + 1].kind == dot { continue }
      if index > 0, tokens[index - 1].kind == dot || bytes.isWord(tokens[index - 1], "as") { continue }
      let text = bytes[token.start..<token.end]
      names.insert(token.kind == .word ? String(decoding: text, as: UTF8.self) : SQLText.unquoted(text))
    }
    return names
  }

  /// The name, or the first of `name_1`, `name_2`, … that is not taken.
  private static func free(_ name: String, among taken: inout TextSet) -> String {
    var (candidate, stem, number) = (name, name, 0)
    // The parser cuts a name at 63 bytes.
    while stem.utf8.count > 56 { stem.unicodeScalars.removeLast() }
    while !taken.insert(candidate) {
      number += 1
      candidate = "\(stem)_\(number)"
    }
    return candidate
  }

  // MARK: - Entries of FROM

  /// A relation's name, and its alias unless that goes without saying.
  /// - Parameter commonTables: the names of WITH in reach, which hide those of relations.
  func relation(_ syntax: RelationSyntax, commonTables: [String]) -> (name: String, alias: String?) {
    let location = syntax.location ?? -1
    var (schema, name) = (findings.systemSchemas[location] ?? syntax.schema, syntax.name)
    let id = findings.objects[location] ?? (reader == nil ? nil : StoredQuery.id(of: syntax))
    var columns = syntax.columnAliases
    if let reader {
      var isVisible = schema == "pg_catalog" && reader.context.object(RelationSyntax(name: name)) == nil
      if let object = id.flatMap({ reader.context.catalog.tables[$0] }) {
        (schema, name, isVisible) = (object.schema, object.name, reader.isVisible(object))
      }
      if isVisible, !commonTables.contains(name) { schema = nil }
      columns = columnAliases[location] ?? columns
    } else if let id {
      (schema, name) = (nil, StoredQuery.name(of: id))
    }
    let alias = aliases[location] ?? syntax.alias ?? syntax.name
    let text = [schema, name].compactMap { $0 }.map(SQLText.identifier).joined(separator: ".")
    return (syntax.isOnly ? "ONLY " + text : text, alias == name && columns.isEmpty ? nil : Self.alias(alias, columns))
  }

  /// The list of names behind a function's alias; nil where it stays as it is written.
  func columnAliases(ofFunctionAt location: Int?) -> [String]? { location.flatMap { columnAliases[$0] } }

  /// The list of names behind a join's alias.
  func columnAliases(of join: JoinSyntax) -> [String] {
    guard reader != nil, let entry = findings.joins[join.number] else { return join.columnAliases }
    guard let last = entry.columns.lastIndex(where: \.hasAlias) else { return [] }
    var taken = delicate
    taken.formUnion(entry.columns.compactMap(\.name))
    return entry.columns[...last].map { $0.name ?? Self.free($0.catalogName ?? "", among: &taken) }
  }

  static func alias(_ name: String, _ columns: [String]) -> String {
    SQLText.identifier(name) + (columns.isEmpty ? "" : "(\(columns.map(SQLText.identifier).joined(separator: ", ")))")
  }

  // MARK: - Columns

  struct Column {
    var sql: String
    /// What an output column of it is called without an alias; nil where it has no name.
    var implied: String?
    /// What the query calls it.
    var name: String
    var isQualified: Bool
  }

  /// Nil for a name that is no column of the input.
  func column(_ names: [String], at location: Int?) -> Column? {
    location.flatMap { findings.columns[NameLog.Place($0, names)] }.map(spelled)
  }

  func star(at location: Int?) -> [Column]? { location.flatMap { findings.stars[$0] }??.map(spelled) }

  private func spelled(_ column: NameLog.Column) -> Column {
    if let number = column.parameter { return Column(sql: "$\(number)", name: column.name, isQualified: false) }
    let source = column.origin.source ?? -1
    let name = columnNames[source]?[column.name] ?? column.name
    let qualifier =
      isExpression && !namesRows || source == impliedSource ? nil : aliases[source] ?? column.origin.qualifier
    let sql = (qualifier.map { SQLText.identifier($0) + "." } ?? "") + SQLText.identifier(name)
    return Column(sql: sql, implied: name, name: column.name, isQualified: qualifier != nil || source == impliedSource)
  }

  // MARK: - Types, functions and values

  /// The mark of a user's type or function. `CatalogNames` puts names in the place of marks.
  func object(at location: Int?) -> String? {
    location.flatMap { findings.objects[$0] }.map { SQLText.identifier(StoredQuery.name(of: $0)) }
  }

  /// What stands behind `COLLATE`: the mark of a user's collation.
  func collation(_ names: [String]) -> String {
    guard let id = findings.collations[names], PredefinedCollation.with(oid: id.rawValue) == nil else {
      return names.map(SQLText.identifier).joined(separator: ".")
    }
    return SQLText.identifier(StoredQuery.name(of: id))
  }

  /// An extension may add a function to the built-in ones of a name, as `citext` does for `replace`.
  func function(_ name: String, at location: Int?) -> String {
    if let own = object(at: location) { return own }
    guard reader != nil, !FunctionCatalog.functions(named: name).isEmpty else { return name }
    return Deparser.marked(name, of: location.flatMap { findings.operators[$0] })
  }

  /// `IN` and `BETWEEN` cannot name the schema of their operator, and a restore has no search path.
  func spellsOperatorOut(at location: Int?) -> Bool {
    location.map { findings.ownOperators[$0] != nil || reader != nil && findings.operators[$0] != nil } ?? false
  }

  func `operator`(_ name: String, at location: Int?) -> String {
    if let id = location.flatMap({ findings.ownOperators[$0]?[name.withoutSchema] }) {
      return "OPERATOR(\(SQLText.identifier(StoredQuery.name(of: id))).\(name.withoutSchema))"
    }
    if reader != nil, let location, findings.hidden.contains(location), findings.operators[location] == nil {
      return "OPERATOR(pg_catalog.\(name.withoutSchema))"
    }
    return Deparser.marked(name.withoutSchema, of: location.flatMap { findings.operators[$0] })
  }

  /// A string constant. One whose value depends on settings, the time or names in the catalog is written as that value.
  /// - Returns: also its type, where that is to be shown. A copy of the database finds the ids of objects by it.
  func literal(_ text: String, at location: Int?) -> (sql: String, type: SQLType?) {
    guard let location, case let literal?? = findings.literals[location], literal.text == text else {
      return (SQLText.literal(text), nil)
    }
    var format = FormatSettings.standard
    format.names = reader?.context.format.names
    format.dialect = reader?.context.dialect ?? format.dialect
    let element = literal.type.kind.element ?? literal.type.kind
    let kind = element.rangeSubtype ?? element
    var value = text
    if kind.isObjectName || [.date, .time, .timeTZ, .timestamp, .timestampTZ, .interval].contains(kind) {
      // Without names the type of a `regtype` is still written by one.
      let type = reader == nil && literal.type.kind == .regtype ? SQLType(.oid) : literal.type
      value = TextFormat.text(literal.value, as: type, settings: format)
    }
    return (SQLText.literal(value), showsTypes || kind.namesObject ? literal.type : nil)
  }

  /// The type that an argument has to be cast to, so that no other function of that name fits better.
  func conversion(ofArgument index: Int, at location: Int?) -> SQLType? {
    guard showsTypes, let types = location.flatMap({ findings.conversions[$0] }), index < types.count else {
      return nil
    }
    return types[index].map { SQLType($0) }
  }
}
