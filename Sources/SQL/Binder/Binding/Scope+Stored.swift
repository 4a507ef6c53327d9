import Keys
import Plan
import Schema
import Syntax
import Values

/// Stored SQL sees a relation with the columns that it had then, under the names that they had then. So no later column
/// joins in NATURAL, shifts a list of aliases or makes a name ambiguous.
extension Scope {
  /// The positions to which a list of aliases gives names, in its order.
  var aliasPositions: [Int?] { storedPositions ?? columns.indices.filter { !columns[$0].isHidden } }

  /// Whether a column is one that the relation got after the SQL was stored.
  func isAdded(at position: Int) -> Bool { columns[position].isHidden && columns[position].catalogName != nil }

  /// How a column can be named from the query that has this entry.
  func origin(at position: Int) -> ScopeColumn.Origin {
    columns[position].origin ?? ScopeColumn.Origin(qualifier: isNamed ? name : nil, source: source)
  }

  fileprivate mutating func show(only names: [ViewDefinition.ColumnName]) {
    var positions: TextMap<Int> = [:]
    for position in columns.indices where !columns[position].isHidden {
      positions[columns[position].name] = position
      // No SQL of that time has this name.
      (columns[position].name, columns[position].isHidden) = ("........added.\(position + 1)........", true)
    }
    storedPositions = names.map { positions[$0.current] }
    for name in names {
      guard let position = positions[name.current] else { continue }
      (columns[position].name, columns[position].isHidden) = (name.written, false)
    }
  }
}

extension BindingContext {
  /// From here on it binds stored SQL, which names objects by their ids.
  package mutating func beginStored(_ dependencies: [ViewDefinition.Dependency]) {
    (isStored, storedDependencies) = (true, dependencies)
  }

  /// Whether it binds the INSERT that fills a materialized view: the only stored change outside of a function.
  var isRefreshing: Bool { isStored && arguments == nil }

  /// The entry of FROM for functions. Their columns may be the fields of a table or a composite type, which can change.
  /// - Parameters:
  ///   - results: the type of each function's value, and of the ordinality.
  ///   - location: nil for several functions.
  func entry(_ scope: Scope, ofFunctionsYielding results: [SQLType], _ aliases: [String], at location: Int?)
    throws(SQLError) -> Scope
  {
    var scope = scope
    let rowTypes = results.flatMap { type in
      shapes.fields(of: type)?.map { _ in type.isOfSystemRows ? nil : type.composite } ?? [nil]
    }
    for case (let position, let rowType?) in zip(scope.columns.indices, rowTypes) {
      scope.columns[position].field = (rowType, scope.columns[position].name)
    }
    guard let location, case let rowType?? = rowTypes.first, isStored || names != nil else {
      // Without one of these columns, the aliases would name others.
      for column in scope.columns.prefix(aliases.count) { names?.note(read: column) }
      try scope.rename(aliases, at: nil)
      return scope
    }
    names?.note(needed: TableID(rowType))
    let relation = RelationSyntax(name: scope.name, alias: scope.name, columnAliases: aliases, location: location)
    return try entry(
      scope, for: relation, TableID(rowType), adding: scope.columns.filter { $0.field == nil }.map(\.name))
  }

  /// The entry of FROM for a table or view.
  /// - Parameter scope: with the names that the catalog has.
  /// - Parameter further: the names of columns behind those of the relation.
  func entry(_ scope: Scope, for relation: RelationSyntax, _ id: TableID, adding further: [String] = [])
    throws(SQLError) -> Scope
  {
    var scope = scope
    scope.source = relation.location
    for position in scope.columns.indices where !scope.columns[position].isHidden {
      scope.columns[position].catalogName = scope.columns[position].name
    }
    if let stored = storedDependencies.first(where: { $0.relation == id })?.names {
      scope.show(only: stored + further.map { ViewDefinition.ColumnName(written: $0, current: $0) })
    }
    try scope.rename(relation.columnAliases, at: relation.location)
    names?.note(entry: scope, for: relation)
    return scope
  }
}
