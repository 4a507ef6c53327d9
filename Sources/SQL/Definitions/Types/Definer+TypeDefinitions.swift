import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// The statements about composite types, collations and extensions, and what the last two have in common.
extension Definer {
  func define(_ syntax: TypeDefinitionSyntax) async throws(SQLError) {
    switch syntax {
    case .createComposite(let name, let attributes): try await createComposite(name, attributes)
    case .createRange(let name, let attributes): try await createRange(name, attributes)
    case .auxiliary(let syntax): try await define(syntax)
    case .publication(let syntax): try await define(syntax)
    case .subscription(let syntax): try await SubscriptionDefiner(syntax, self).run()
    case .alterComposite(let name, let alterations): try await alterComposite(name, alterations)
    case .renameAttribute(let name, let old, let new): try await renameAttribute(old, of: name, to: new)
    case .createCollation(let name, let options, let ifNotExists):
      try await createCollation(name, options, ifNotExists: ifNotExists)
    case .createExtension(let name, let options, let ifNotExists):
      try await createExtension(name, options, ifNotExists: ifNotExists)
    case .change(.extension, let name, let change) where name.name == Extension.language.name:
      try await changeLanguageExtension(change)
    case .change(let type, let name, let change):
      guard let object = try await collationOrExtension(name, type, ifExists: false) else { return }
      _ = try authorize(changing: object)
      try await apply(change, to: object, try schemaChanges(syntax.command))
    case .drop(let type, let names, let ifExists, let cascade):
      try session.requireWritable(syntax.command)
      var dropped: [Authorized<TableID>] = []
      for name in names {
        guard let object = try await collationOrExtension(name, type, ifExists: ifExists) else { continue }
        dropped.append(try authorize(dropping: object))
      }
      try await drop(dropped, cascade: cascade, by: syntax.command)
    }
  }

  /// - Returns: nil where it is missing and that is fine.
  func collationOrExtension(_ name: RelationSyntax, _ type: ObjectTypeSyntax, ifExists: Bool) async throws(SQLError)
    -> TableDescriptor?
  {
    let context = bindingContext()
    try context.requireUsage(ofSchema: name.schema)
    let found =
      type == .extension
      ? catalog.installed(extension: name.name)
      : context.ownCollation(named: (name.schema.map { [$0] } ?? []) + [name.name])
    if let found { return found }
    if type == .extension, name.name == Extension.language.name {
      throw .unsupported("dropping the extension \(name.name)", hint: "Every database has it.")
    }
    if type == .collation, name.schema ?? "pg_catalog" == "pg_catalog", PredefinedCollation.named(name.name) != nil {
      throw SQLError(.insufficientPrivilege, "permission denied: \"\(name.name)\" is a system collation")
    }
    let missing = "\(type.rawValue) \"\(name.name)\" does not exist"
    guard ifExists else { throw SQLError(.undefinedObject, missing) }
    try await skip(missing)
    return nil
  }

  private func apply(_ change: TypeDefinitionSyntax.Change, to object: TableDescriptor, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    switch change {
    case .comment(let text): try await changes.redefine(object.id) { $0.comments[.whole] = text }
    case .rename(let name):
      try requireCreation(in: object.schema)
      try requireNoCollation(named: name, in: object.schema)
      try await changes.redefine(object.id) { $0.name = TableDescriptor.objectName(ofCollation: name) }
    case .move(let name):
      if let known = object.extensionName.flatMap(Extension.named) {
        guard known.members.isEmpty else {
          throw SQLError(.featureNotSupported, "extension \"\(known.name)\" does not support SET SCHEMA")
        }
        let schema = try schema(named: name, for: known)
        return try await changes.redefine(object.id) { $0.schema = schema }
      }
      let schema = try TableBuilder.targetSchema(RelationSyntax(schema: name, name: object.name), bindingContext())
      try requireCreation(in: schema)
      if schema != object.schema { try requireNoCollation(named: object.plainName, in: schema) }
      try await changes.redefine(object.id) { $0.schema = schema }
    case .update(let version):
      guard let known = object.extensionName.flatMap(Extension.named) else {
        return try await refreshVersion(of: object, changes)
      }
      try await noticeNewest(known, asked: version)
    }
  }

  /// `DROP … CASCADE` takes the columns with it that need what goes.
  func dropColumns(among dependents: Dependents, _ changes: SchemaChanges) async throws(SQLError) {
    for (owner, column) in dependents.columns {
      // It may have gone with another one.
      guard let current = changes.catalog.tables[owner.id], current.column(id: column.id)?.isHidden == false else {
        continue
      }
      if current.isComposite {
        try await changeAttributes(of: current.id, changes) { type throws(SQLError) in
          type.dropColumn(at: try type.requirePosition(of: column.name))
        }
      } else {
        try requireNoStoredRows(of: current)
        try await dropColumn(column.name, of: current, cascade: true, changes)
      }
    }
  }
}

extension Definer {
  /// - Throws: 42710 where the name is taken there.
  func schema(ofNewType name: RelationSyntax) throws(SQLError) -> String {
    let context = bindingContext()
    let schema = try schema(ofNew: name).value
    guard context.catalog.relation(schema: schema, name: name.name) == nil else {
      throw SQLError(.duplicateObject, "type \"\(name.name)\" already exists")
    }
    return schema
  }
}
