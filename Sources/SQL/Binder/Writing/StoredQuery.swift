import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The query of a view, or the body of a function in standard SQL: how it is stored, read and shown.
///
/// It is stored as it was resolved. Relations, types and functions have their ids for names, as in `"#16384" t`; stars and
/// NATURAL are written out; times, labels and object names in strings are their values. Its dependencies list the columns
/// that each relation had. So it needs no search path, and no later change of the catalog changes its meaning.
package enum StoredQuery {
  static func name(of id: TableID) -> String { "#\(id.rawValue)" }

  /// The id that a name of a stored query stands for.
  package static func id(of relation: RelationSyntax) -> TableID? {
    guard relation.schema == nil, relation.name.hasPrefix("#") else { return nil }
    return UInt32(relation.name.dropFirst()).map { TableID($0) }
  }

  /// - Parameter names: what the binder found.
  package static func text(of statements: [StatementSyntax], _ names: NameLog) -> String {
    let writer = QueryWriter(spelling: Spelling(storing: names.findings))
    return statements.map { writer.text($0) }.joined(separator: ";\n")
  }

  package static func parse(_ sql: String) throws(SQLError) -> SelectSyntax {
    guard case .select(let query)? = try SQLParser.parse(sql).statements.first?.syntax else {
      throw SQLError(.internalError, "a view is no query")
    }
    return query
  }

  /// Binds the stored SQL of a view or function, and notes what its names stand for.
  package static func bind(
    _ object: TableDescriptor, in context: BindingContext, noting names: NameLog
  ) throws(SQLError) -> [StatementSyntax] {
    var context = context
    context.beginStored(object.dependencies)
    (context.names, context.isForDefinition) = (names, true)
    do throws(SQLError) {
      return try bind(object, in: context)
    } catch {
      // The body of a function that it calls may need another search path, or be broken.
      guard error.context != nil else { throw error }
      context.skipsBodies = true
      return try bind(object, in: context)
    }
  }

  private static func bind(_ object: TableDescriptor, in context: BindingContext) throws(SQLError) -> [StatementSyntax]
  {
    if let function = object.function {
      return try FunctionBody.bind(context.shaped(function), in: context).statements
    }
    let query = try parse(object.view?.sql ?? "")
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    _ = try binder.bindSelect(query)
    return [.select(query)]
  }

  /// The columns of a view's query, each with the column that it shows. Empty where the query cannot be bound.
  package static func columns(of view: TableDescriptor, in context: BindingContext) -> [ResultColumn] {
    var context = context
    context.beginStored(view.dependencies)
    (context.isForDefinition, context.skipsBodies) = (true, true)
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    return (try? binder.bindSelect(try parse(view.view?.sql ?? "")))?.columns ?? []
  }

  /// The stored SQL of a view or function with the names of today, and without what goes without saying. Types and functions
  /// of users still have their marks.
  package static func shown(
    _ object: TableDescriptor, in context: BindingContext, isPretty: Bool,
    isVisible: @escaping (TableDescriptor) -> Bool
  ) -> String {
    let (sql, names) = (object.view?.sql ?? object.function?.body ?? "", NameLog())
    // A view of directory format 9 may have lost its meaning.
    let bound = try? bind(object, in: context, noting: names)
    guard var statements = bound ?? (try? SQLParser.parse(sql))?.statements.map(\.syntax) else { return sql }
    let reader = Spelling.Reader(context: context, isVisible: isVisible)
    let spelling = Spelling(showing: names.findings, of: sql, to: reader)
    if object.view != nil, case .select(let query)? = statements.first {
      statements = [.select(query.naming(object.visibleColumns.map(\.name), spelling))]
    }
    let writer = QueryWriter(spelling: spelling, isPretty: isPretty)
    if context.dialect >= .postgres18, object.view != nil, case .select(let query)? = statements.first {
      return writer.text(ofView: query) + ";"
    }
    return statements.map { writer.text($0) + ";" }.joined(separator: "\n")
  }
}

extension TableDescriptor {
  /// Whether the stored SQL of a view or function has an object's mark. It also depends on row types whose fields it only reads.
  package func names(_ id: TableID) -> Bool {
    (view?.sql ?? function?.body ?? "").contains("\"\(StoredQuery.name(of: id))\"")
  }
}

extension SelectSyntax {
  /// The same query with these names for its columns: a view may call them otherwise than its query does. Clauses that go by
  /// an old name go by the column's place instead.
  fileprivate func naming(_ names: [String], _ spelling: Spelling) -> SelectSyntax {
    var query = self
    let old = outputNames
    if old == names { return self }
    if !values.isEmpty {
      return SelectSyntax(
        items: zip(old, names).map { TargetSyntax(name: $1, value: .column([$0], at: nil)) },
        from: [.subquery(self, alias: "*VALUES*", columnAliases: [], isLateral: false)])
    }
    if items.contains(where: \.value.isStar) {
      return SelectSyntax(
        items: names.map { TargetSyntax(name: $0, value: .column([$0], at: nil)) },
        from: [.subquery(self, alias: "*SELECT*", columnAliases: names, isLateral: false)])
    }
    func place(_ key: ExpressionSyntax) -> ExpressionSyntax {
      guard case .column(let written, let at) = key, written.count == 1, spelling.column(written, at: at) == nil,
        let place = old.firstIndex(of: written[0])
      else { return key }
      return .constant(.integer(Int32(place + 1)), at: nil)
    }
    if let operation = setOperation {
      query.setOperation?.branches = operation.branches.map { $0.naming(names, spelling) }
    } else {
      for (place, name) in zip(items.indices, names) { query.items[place].name = name }
    }
    for index in orderBy.indices { query.orderBy[index].expression = place(orderBy[index].expression) }
    query.groupBy = groupBy.map(place)
    query.distinctOn = distinctOn.map(place)
    return query
  }

  private var outputNames: [String] {
    if let first = values.first { return first.indices.map { "column\($0 + 1)" } }
    return setOperation?.branches.first?.outputNames ?? items.map { $0.name ?? $0.value.columnName ?? "?column?" }
  }
}
