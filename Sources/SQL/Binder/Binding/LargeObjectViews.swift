import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// The system relations that show large objects. Once a database has the `LargeObjectTable`s, each is a view over these.
enum LargeObjectViews {
  /// What the view of `pg_description` calls the rows that come from the catalog.
  static let otherComments = "comments of the catalog"

  private static let pageBytes = 2048
  private static let classID = 2613

  /// Each query reads from a subquery, so no statement can write through it.
  private static func query(of name: String, in catalog: CatalogSnapshot) -> String? {
    func stored(_ table: LargeObjectTable) -> String? {
      catalog.table(table).map { "(SELECT * FROM \(SQLText.identifier(StoredQuery.name(of: $0.id)))) stored" }
    }
    switch name {
    case "pg_largeobject_metadata":
      return stored(.objects).map {
        """
        SELECT id, owner::oid, CASE WHEN grantees IS NOT NULL THEN ARRAY(
          SELECT (left(item, -length(tail)) || '=' || letters || substr(tail, 3))::aclitem
          FROM (
            SELECT makeaclitem(grantee::oid, grantor::oid, 'SELECT', false)::text AS item,
              makeaclitem(0, grantor::oid, 'SELECT', false)::text AS tail, letters, place
            FROM unnest(grantees, grantors, privileges) WITH ORDINALITY grants (grantee, grantor, letters, place)
          ) items ORDER BY place
        ) END, 2995::oid FROM \($0)
        """
      }
    case "pg_largeobject":
      guard let chunks = stored(.chunks), let objects = stored(.objects) else { return nil }
      let chunkBytes = LargeObjectTable.chunkBytes
      // No chunk has the zeros that `lo_truncate` has added. PostgreSQL marks that end in the page in which it lies.
      return """
        SELECT id, pageno,
          CASE WHEN pageno = size / \(pageBytes) THEN data || decode(repeat('00', (size % \(pageBytes))::int - length(data)), 'hex')
            ELSE data END,
          \(classID)::oid
        FROM (
          SELECT id, number * \(chunkBytes / pageBytes) + page AS pageno, substr(data, page * \(pageBytes) + 1, \(pageBytes)) AS data
          FROM \(chunks), generate_series(0, (length(data) - 1) / \(pageBytes)) page
        ) pages JOIN \(objects) USING (id)
        UNION ALL
        SELECT id, (size / \(pageBytes))::int, decode(repeat('00', (size % \(pageBytes))::int), 'hex'), \(classID)::oid
        FROM (SELECT id, size FROM \(objects)) ends
        WHERE size > 0 AND NOT EXISTS (
          SELECT FROM \(chunks) WHERE stored.id = ends.id AND number = ((size - 1) / \(chunkBytes))::int
            AND number::int8 * \(chunkBytes) + length(data) >= least(size, size - size % \(pageBytes) + 1))
        """
    case "pg_description":
      return stored(.comments).map {
        """
        SELECT *, tableoid FROM pg_catalog.\(SQLText.identifier(otherComments))
        UNION ALL SELECT id, \(classID)::oid, 0, comment, 2609::oid FROM \($0)
        """
      }
    default: return nil
    }
  }

  static func view(named name: String, in catalog: CatalogSnapshot) -> (TableDescriptor, ViewDefinition)? {
    guard let sql = query(of: name, in: catalog), let relation = SystemRelation.named(name, in: "pg_catalog") else {
      return nil
    }
    let definition = ViewDefinition(sql: sql, dependencies: [])
    var view = TableDescriptor(.view(definition), id: TableID(relation.oid), schema: "pg_catalog", name: name)
    view.columns = SessionViews.columns(relation.columns.map { ($0.name, $0.type) } + [("tableoid", .oid)])
    view.columns[relation.columns.count].isHidden = true
    return (view, definition)
  }
}

extension BindingContext {
  /// Nil for any other relation of `pg_catalog`.
  func largeObjectView(_ relation: RelationSyntax) -> Relation? {
    if isStored, relation.name == LargeObjectViews.otherComments {
      return virtualTables.table(schema: "pg_catalog", name: "pg_description").map { .view($0) }
    }
    guard let (view, definition) = LargeObjectViews.view(named: relation.name, in: catalog) else { return nil }
    if !readerRights.allowsReading(systemRelation: relation.name, in: "pg_catalog") {
      refuse(SQLError(.insufficientPrivilege, "permission denied for table \(relation.name)"))
    }
    names?.note(systemSchema: "pg_catalog", at: relation.location)
    return .query(view, definition)
  }
}

extension ExpressionBinder {
  /// An `obj_description` that may ask about a large object, and so has to read rows; nil for any other call.
  mutating func largeObjectComment(_ call: FunctionCallSyntax) throws(SQLError) -> OwnCall? {
    guard call.name.last == "obj_description", call.arguments.count == 2, subqueries != nil else { return nil }
    var named = call.arguments[1]
    if case .cast(let operand, _, _) = named { named = operand }
    if case .constant(.string(let catalog), _) = named, catalog != "pg_largeobject" { return nil }
    guard context.catalog.table(.comments) != nil,
      let builtIn = FunctionCatalog.functions(named: "obj_description").first(where: { $0.argumentTypes.count == 2 })
    else { return nil }
    let function = FunctionDescriptor(
      name: builtIn.name, parameters: builtIn.argumentTypes.map { .init(name: "", type: SQLType($0)) }, result: .text,
      returnsSet: false, columns: [],
      body: """
        SELECT description FROM pg_catalog.pg_description WHERE objoid = $1 AND objsubid = 0
          AND classoid = (SELECT oid FROM pg_catalog.pg_class WHERE relname = $2 AND relnamespace = 11)
        """, isStrict: false,
      volatility: .stable)
    let object = TableDescriptor(
      .function(function), id: TableID(builtIn.id.rawValue), schema: "pg_catalog", name: builtIn.name)
    return try builtInCall(call, among: [object])
  }
}
