import Expressions
import Keys
import Plan
import Schema
import Synchronization
import Syntax
import Values

/// What the names and literals of a text stood for when it was bound, by where they stand. `QueryWriter` writes the text out
/// again with it.
///
/// The binder may come by a place several times. Its first visit counts: that has the scopes of the place itself.
package final class NameLog: Sendable {
  struct Column: Sendable {
    var origin: ScopeColumn.Origin
    var name: String
    /// Of a function's argument, from 1.
    var parameter: Int?
  }

  /// A table or view in FROM, or a join with an alias.
  struct Entry: Sendable {
    struct Column: Sendable {
      var catalogName: String?
      /// Nil for a column that was added after the SQL was stored.
      var name: String?
      var hasAlias: Bool
    }
    var name: String
    var hasAlias: Bool
    /// As they are now.
    var columns: [Column]
  }

  struct Literal: Sendable {
    var text: String
    var value: Datum
    var type: SQLType
  }

  struct Place: Hashable {
    var location: Int
    /// With its qualifiers. The binder puts further references at the place of `t` in `(t).a`.
    var name: [UInt8]

    init(_ location: Int, _ names: [String]) {
      self.location = location
      name = names.flatMap { $0.utf8 + [0] }
    }
  }

  struct Findings: Sendable {
    var columns: [Place: Column] = [:]
    /// Nil where a column has no name of its own, as one of two that are called alike.
    var stars: [Int: [Column]?] = [:]
    /// Of `(row).*`.
    var fields: [Int: [String]] = [:]
    /// Users' relations, types and functions.
    var objects: [Int: TableID] = [:]
    var systemSchemas: [Int: String] = [:]
    var relations: [Int: Entry] = [:]
    /// By `JoinSyntax.number`.
    var joins: [Int: Entry] = [:]
    var commonNames: [Int: [String]] = [:]
    /// Nil for one that is taken as several types.
    var literals: [Int: Literal?] = [:]
    /// Each operand as the expression around it takes it. Here the last visit counts.
    var operands: [Int: Expression] = [:]
    /// The types to which a user's function converts its arguments.
    var conversions: [Int: [TypeKind?]] = [:]
    /// Names by which columns of relations are found through a join.
    var joinedNames: TextSet = []
    /// Of the names behind `COLLATE`, unless they change nothing.
    var collations: [[String]: TableID] = [:]
    /// The functions of the operators of extensions.
    var operators: [Int: FunctionID] = [:]
    /// By their symbols, as `BETWEEN` has two in one place.
    var ownOperators: [Int: [String: TableID]] = [:]
    /// What the text needs without a mark for it.
    fileprivate(set) var needed: Set<TableID> = []
    fileprivate var read: [TableID: TextSet] = [:]
    /// The built-in operators that need their schema for the reader of stored SQL.
    fileprivate(set) var hidden: Set<Int> = []
    fileprivate var grouped: Set<TableID> = []
  }
  private let state = Mutex(Findings())

  package init() {}

  var findings: Findings { state.withLock { $0 } }

  // MARK: - Columns

  /// - Parameter written: what stands at the place, if that is another name.
  func note(column names: [String], as written: [String]? = nil, in scopes: Scopes, at location: Int?) {
    guard let (scope, position, isShadowed) = scopes.locate(names) else { return }
    let column = noted(position, of: scope, isShadowed: isShadowed)
    if let location { keep(column, at: Place(location, written ?? names)) }
  }

  func note(parameter: Int, named names: [String], at location: Int?) {
    guard let location else { return }
    keep(Column(origin: .init(), name: names.last ?? "", parameter: parameter), at: Place(location, names))
  }

  private func keep(_ column: Column, at place: Place) {
    state.withLock { $0.columns[place] = $0.columns[place] ?? column }
  }

  func note(star sources: [Scope], in scopes: Scopes, at location: Int?) {
    var (columns, areNamed): ([Column], Bool) = ([], true)
    for scope in sources {
      for position in scope.columns.indices where !scope.columns[position].isHidden {
        let column = noted(position, of: scope, isShadowed: false)
        let names = [scope.schema, column.origin.qualifier, column.name]
        areNamed = areNamed && scopes.locate(names.compactMap { $0 }) != nil
        columns.append(column)
      }
    }
    guard let location else { return }
    let star = areNamed ? columns : nil
    state.withLock { if !$0.stars.keys.contains(location) { $0.stars[location] = .some(star) } }
  }

  func note(fields: [String], at location: Int?) {
    guard let location else { return }
    state.withLock { $0.fields[location] = fields }
  }

  private func noted(_ position: Int, of scope: Scope, isShadowed: Bool) -> Column {
    let own = scope.columns[position]
    note(read: own)
    var column = Column(origin: isShadowed ? .init() : scope.origin(at: position), name: own.name)
    if let count = scope.argumentCount { column.parameter = position % count + 1 }
    if column.origin.source == nil, own.catalogName != nil { state.withLock { _ = $0.joinedNames.insert(own.name) } }
    return column
  }

  func note(read column: ScopeColumn) {
    if let field = column.field { note(field: field.name, of: field.rowType) }
    // The target of a change is no entry of FROM: its columns have the catalog's names.
    if column.tableOID != 0 { note(read: column.catalogName ?? column.name, of: TableID(column.tableOID)) }
  }

  func note(field name: String, of rowType: UInt32) {
    note(needed: TableID(rowType))
    note(read: name, of: TableID(rowType))
  }

  func note(read column: String, of relation: TableID) {
    state.withLock { _ = $0.read[relation, default: []].insert(column) }
  }

  // MARK: - Entries of FROM

  func note(object: TableID, at location: Int?) {
    guard let location else { return }
    state.withLock { $0.objects[location] = $0.objects[location] ?? object }
  }

  func note(collation: TableID, named names: [String]) { state.withLock { $0.collations[names] = collation } }

  func note(needed object: TableID) { state.withLock { _ = $0.needed.insert(object) } }

  func note(operator function: FunctionID?, at location: Int?) {
    guard let location else { return }
    state.withLock { $0.operators[location] = function }
  }

  func note(ownOperator id: TableID, named name: String, at location: Int?) {
    note(needed: id)
    if let location { state.withLock { $0.ownOperators[location, default: [:]][name] = id } }
  }

  func note(hiddenAt location: Int?) { if let location { state.withLock { _ = $0.hidden.insert(location) } } }

  func note(systemSchema: String, at location: Int?) {
    guard let location else { return }
    state.withLock { $0.systemSchemas[location] = systemSchema }
  }

  func note(entry scope: Scope, for relation: RelationSyntax) {
    guard let location = relation.location else { return }
    let entry = Self.entry(scope, hasAlias: relation.alias != nil, aliasCount: relation.columnAliases.count)
    state.withLock { $0.relations[location] = entry }
  }

  func note(entry scope: Scope, for join: JoinSyntax) {
    let entry = Self.entry(scope, hasAlias: true, aliasCount: join.columnAliases.count)
    state.withLock { $0.joins[join.number] = entry }
  }

  func note(common names: [String], of join: JoinSyntax) { state.withLock { $0.commonNames[join.number] = names } }

  private static func entry(_ scope: Scope, hasAlias: Bool, aliasCount: Int) -> Entry {
    let aliased = Set(scope.aliasPositions.prefix(aliasCount))
    let columns = scope.columns.enumerated().filter { !$1.isHidden || scope.isAdded(at: $0) }.map { position, column in
      Entry.Column(
        catalogName: column.catalogName, name: column.isHidden ? nil : column.name, hasAlias: aliased.contains(position)
      )
    }
    return Entry(name: scope.name, hasAlias: hasAlias, columns: columns)
  }

  // MARK: - Values

  /// Notes the value that a string has been read as. Does nothing for other conversions.
  func note(literal given: Expression, as converted: Expression, at location: Int?) {
    guard let location, case .constant(.text(let text), let from) = given, from.kind == .unknown,
      case .constant(let value, let type) = converted, TypeCatalog.entry(type.kind).type != "p"
    else { return }
    let literal = Literal(text: text, value: value, type: type)
    state.withLock { state in
      let agrees = state.literals[location].map { $0?.text == text && $0?.type == type } ?? true
      state.literals[location] = .some(agrees ? literal : nil)
    }
  }

  func note(operand: Expression, at location: Int?) {
    if let location { state.withLock { $0.operands[location] = operand } }
  }

  func note(arguments given: [TypeKind], takenAs wanted: [TypeKind], at location: Int?) {
    guard let location else { return }
    let conversions: [TypeKind?] = zip(given, wanted).map { given, wanted in
      given.oid == wanted.oid || TypeCatalog.entry(wanted).type == "p" ? nil : wanted
    }
    state.withLock { $0.conversions[location] = conversions }
  }

  // MARK: - Dependencies

  func note(groupedByKey table: TableID) { state.withLock { _ = $0.grouped.insert(table) } }

  /// The tables whose primary keys let the text read columns that it does not group by.
  package var groupedTables: [TableID] { findings.grouped.sorted() }

  /// The objects that the text names, with the columns that it reads.
  /// - Parameter stored: those of stored SQL that is written again. It keeps its names for columns.
  package func dependencies(
    in catalog: CatalogSnapshot, keeping stored: [ViewDefinition.Dependency] = []
  ) -> [ViewDefinition.Dependency] {
    let findings = findings
    var (objects, read) = (Set(findings.objects.values), findings.read)
    objects.formUnion(findings.needed)
    objects.formUnion(findings.collations.values.filter { catalog.tables[$0] != nil })
    // The type of an extension stands for the extension.
    let provided = objects.map(\.rawValue) + findings.literals.values.compactMap { $0?.type.kind.oid }
    for oid in provided where catalog.tables[TableID(oid)] == nil {
      guard let owner = Extension.owning(oid) else { continue }
      objects.remove(TableID(oid))
      if let object = catalog.installed(extension: owner.name) { objects.insert(object.id) }
    }
    for case let literal? in findings.literals.values {
      guard literal.type.kind == .regclass || literal.type.kind.isSearchName, case .oid(let oid) = literal.value,
        let relation = catalog.tables[TableID(oid)], !relation.isIndex
      else { continue }
      objects.insert(relation.id)
    }
    // The columns of a partition are those of its table.
    for id in objects {
      guard let table = catalog.tables[id]?.partition?.table else { continue }
      read[table, default: []].formUnion(findings.read[id] ?? [])
      if read[table]?.isEmpty == false { objects.insert(table) }
    }
    return objects.sorted().map { id in
      let object = catalog.tables[id]
      let columns = (read[id] ?? []).compactMap { object?.column(named: $0)?.id }
      let holder = object?.partition.flatMap { catalog.tables[$0.table] } ?? object
      let names = holder.flatMap { $0.isTable || $0.isComposite || $0.view != nil ? $0.visibleColumns : nil }?.map {
        ViewDefinition.ColumnName(written: $0.name, current: $0.name)
      }
      return ViewDefinition.Dependency(
        relation: id, columns: columns.sorted(), names: stored.first { $0.relation == id }?.names ?? names)
    }
  }
}
