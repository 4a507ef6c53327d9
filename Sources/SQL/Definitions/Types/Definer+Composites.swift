import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// `CREATE TYPE … AS (…)` and the changes of its attributes.
extension Definer {
  func createComposite(_ given: RelationSyntax, _ attributes: [ColumnSyntax]) async throws(SQLError) {
    var name = given
    try await session.placeTemporary(&name)
    let changes = try schemaChanges("CREATE TYPE")
    let schema = try schema(ofNewType: name)
    var type = TableDescriptor(.composite, schema: schema, name: name.name)
    for attribute in attributes { try add(attribute, to: &type) }
    try await changes.change(.createObject(type))
  }

  func alterComposite(_ name: RelationSyntax, _ alterations: [AlterationSyntax]) async throws(SQLError) {
    let changes = try schemaChanges("ALTER TYPE", isOneStep: false)
    let found = try composite(name)
    for case .dropColumn(let attribute, true, _) in alterations where found.column(named: attribute) == nil {
      try await skip("column \"\(attribute)\" of relation \"\(found.name)\" does not exist")
    }
    try await protectOldViews(reading: found, changes)
    for case .dropColumn(let attribute, _, let cascade) in alterations {
      let part = "column \(attribute) of composite type \(found.name)"
      try await dropReaders(catalog.readers(of: attribute, in: found), of: part, cascade: cascade, changes)
    }
    for case .setType(let attribute, _, _, _) in alterations where !catalog.readers(of: attribute, in: found).isEmpty {
      throw SQLError(.featureNotSupported, "cannot alter type of a column used by a view or rule")
    }
    try await changeAttributes(of: found.id, changes) { type throws(SQLError) in
      for alteration in alterations {
        switch alteration {
        case .addColumn(let attribute, _): try add(attribute, to: &type)
        case .dropColumn(let attribute, let ifExists, _):
          if !ifExists || type.column(named: attribute) != nil {
            type.dropColumn(at: try type.requirePosition(of: attribute))
          }
        case .setType(let attribute, let syntax, let collation, _):
          let position = try type.requirePosition(of: attribute)
          try requireNoStoredRows(of: type)
          try setType(syntax, collation, of: &type.columns[position], in: found)
        default: throw .unsupported("this form of ALTER TYPE")
        }
      }
    }
  }

  func renameAttribute(_ old: String, of name: RelationSyntax, to new: String) async throws(SQLError) {
    let changes = try schemaChanges("ALTER TYPE", isOneStep: false)
    let found = try composite(name)
    try await renaming(old, of: found, to: new, changes) { () async throws(SQLError) in
      try await changeAttributes(of: found.id, changes) { type throws(SQLError) in
        let position = try type.requirePosition(of: old)
        try type.requireNoAttribute(named: new)
        type.columns[position].name = new
      }
    }
  }

  private func composite(_ name: RelationSyntax) throws(SQLError) -> TableDescriptor {
    try bindingContext().requireUsage(ofSchema: name.schema)
    guard let found = bindingContext().object(name) else {
      throw SQLError(.undefinedTable, "relation \"\(name.name)\" does not exist")
    }
    _ = try authorize(changing: found)
    guard found.isComposite else { throw SQLError(.wrongObjectType, "\"\(found.name)\" is not a composite type") }
    return found
  }

  private func add(_ attribute: ColumnSyntax, to type: inout TableDescriptor) throws(SQLError) {
    try type.requireNoAttribute(named: attribute.name)
    guard type.columns.count < TableBuilder.columnCountMax else {
      throw SQLError("54011", "composite types can have at most \(TableBuilder.columnCountMax) attributes")
    }
    var column = ColumnDescriptor(
      id: UInt16(type.columns.count + 1), name: attribute.name, type: .text, isNotNull: false, defaultValue: nil)
    try setType(attribute.type, attribute.collation, of: &column, in: type)
    type.columns.append(column)
  }

  private func setType(
    _ syntax: TypeNameSyntax, _ collation: [String]?, of column: inout ColumnDescriptor, in owner: TableDescriptor
  ) throws(SQLError) {
    let context = bindingContext()
    try requireUsage(of: syntax)
    if syntax.names.count == 1, TypeCatalog.isSerial(syntax.names[0]) {
      throw SQLError(.undefinedObject, "type \"\(syntax.names[0])\" does not exist")
    }
    (column.type, column.collation) = try context.collate(column: syntax, by: collation, at: nil)
    column.domain = context.domain(syntax)
    try TableBuilder.requireStorable(column.type, in: column.name, at: nil)
    try catalog.requireNestable(column.type, in: owner)
  }

  // MARK: - Stored values

  /// Gives a type other attributes. Each stored value has its fields with it, so the columns of the type are written again.
  func changeAttributes(
    of id: TableID, _ changes: SchemaChanges, _ change: (inout TableDescriptor) throws(SQLError) -> Void
  ) async throws(SQLError) {
    let old = try await changes.lock(id)
    var new = old
    try change(&new)
    if new.fields == old.fields, new.columns.count == old.columns.count {
      return try await changes.redefine(id) { [new] in $0.columns = new.columns }
    }
    var rewritten: [(table: TableID, positions: [Int])] = []
    for user in changes.catalog.users(ofRowType: id) {
      let positions = user.columns.indices.filter {
        !user.columns[$0].isHidden && user.columns[$0].type.composite == id.rawValue
      }
      guard user.isTable, user.view == nil, changes.catalog.users(ofRowType: user.id).isEmpty,
        positions.allSatisfy(user.holdsPlainRows)
      else {
        throw .unsupported(
          "changing the attributes of type \"\(old.name)\" while \(user.shownKind) uses it in this way",
          hint: "Only columns of the type itself are converted, which no default, check, index or view reads.")
      }
      rewritten.append((try await changes.hold(user).id, positions))
    }
    try await changes.redefine(id) { [new] in ($0.columns, $0.comments) = (new.columns, new.comments) }
    for (table, positions) in rewritten {
      let assignments = positions.map { Assignment(column: $0, value: Self.value(at: $0, of: old, as: new)) }
      try await fillColumns(of: table, assignments, changes)
    }
  }

  /// The value of a column, with the fields that its type has now.
  private static func value(at position: Int, of old: TableDescriptor, as new: TableDescriptor) -> Expression {
    let type = SQLType(composite: old.id.rawValue)
    let row = Expression.column(position, type)
    let values = new.visibleColumns.map { attribute -> Expression in
      guard let place = old.visibleColumns.firstIndex(where: { $0.id == attribute.id }) else {
        return .constant(.null, attribute.type)
      }
      let arguments: [Expression] = [
        row, .constant(.int4(Int32(place)), .int4), .constant(.oid(attribute.type.kind.oid), .oid),
      ]
      return .call(.field, arguments, attribute.type)
    }
    let names = Expression.constant(.array(ArrayValue(new.fields.map { .text($0.name) }, of: .text)), .textArray)
    return .when(
      [WhenClause(condition: .not(.isNull(row)), result: .call(.record, [names] + values, type))], otherwise: nil, type)
  }

  /// - Throws: 0A000 where a column or a domain holds values of a relation's row type, or of a composite type.
  func requireNoStoredRows(of object: TableDescriptor) throws(SQLError) {
    let users = catalog.users(ofRowType: object.id).filter { $0.isTable || $0.isType }
    guard
      let user = users.first(where: {
        $0.domain != nil || $0.visibleColumns.contains { $0.type.composite == object.id.rawValue }
      })
    else { return }
    throw SQLError(
      .featureNotSupported,
      "cannot alter \(object.kindName) \"\(object.name)\" because \(user.shownKind) uses its row type")
  }
}

extension CatalogSnapshot {
  /// The views and functions whose stored SQL reads an attribute.
  fileprivate func readers(of attribute: String, in type: TableDescriptor) -> [TableDescriptor] {
    guard let column = type.column(named: attribute) else { return [] }
    return possibleUsers(of: type).filter { user in
      user.dependencies.contains { $0.relation == type.id && $0.columns.contains(column.id) }
    }
  }

  /// What has a column of the type, a domain over it, and for a composite type the stored SQL that names it.
  fileprivate func users(ofRowType id: TableID) -> [TableDescriptor] {
    let isComposite = tables[id]?.isComposite == true
    return tables.objects(.mentions(id)).filter { user in
      !user.isIndex
        && (user.domain?.type.composite == id.rawValue
          || user.columns.contains { !$0.isHidden && $0.type.composite == id.rawValue }
          || isComposite && user.names(id))
    }
  }

  /// - Throws: 42P16 where an object would hold rows of its own type, 54001 where rows would lie too deep in each other.
  func requireNestable(_ type: SQLType, in owner: TableDescriptor) throws(SQLError) {
    var level = Set([type].compactMap(\.composite))
    // A query may put further rows around a value.
    for _ in 0..<RecordValue.depthMax / 2 {
      if level.isEmpty { return }
      guard !level.contains(owner.id.rawValue) else {
        throw SQLError(.invalidTableDefinition, "composite type \(owner.name) cannot be made a member of itself")
      }
      level = Set(level.flatMap { tables[TableID($0)]?.fields.compactMap(\.type.composite) ?? [] })
    }
    throw SQLError(.statementTooComplex, "composite types lie too deep in each other")
  }
}

extension TableDescriptor {
  fileprivate func requireNoAttribute(named name: String) throws(SQLError) {
    guard column(named: name) != nil else { return }
    throw SQLError(.duplicateColumn, "column \"\(name)\" of relation \"\(self.name)\" already exists")
  }

  /// Whether a column holds single rows, and nothing else of the table depends on their fields.
  fileprivate func holdsPlainRows(at position: Int) -> Bool {
    let column = columns[position]
    guard column.type.kind == .record, column.domain == nil, column.defaultValue == nil,
      column.missingValue?.isNull ?? true
    else { return false }
    var readers = checks.map(\.expression)
    for case .generated(let value, _)? in columns.map(\.defaultValue) { readers.append(value) }
    return !readers.contains { $0.columnsUsed.contains(position) }
      && !indexes.contains { $0.columnsUsed(of: self).contains(position) }
  }
}
