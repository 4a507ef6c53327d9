import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Turns the tables and schemas that a statement names into members of a publication.
struct MemberBuilder {
  let publication: TableID
  let context: BindingContext
  let rights: Rights

  /// Each table and schema once.
  func members(of syntax: PublicationSyntax) throws(SQLError) -> [PublicationMember] {
    var all: [PublicationMember] = []
    for entry in syntax.tables {
      let table = try table(entry.relation)
      if case .drop = syntax.action, entry.filter != nil || !entry.columns.isEmpty {
        throw SQLError(
          .syntaxError, "cannot use a WHERE clause or a column list when removing a table from a publication")
      }
      if case .drop = syntax.action {} else { try rights.requireOwnership(of: table) }
      let member = try member(entry, of: table)
      guard let earlier = all.first(where: { $0.object == table.id }) else {
        all.append(member)
        continue
      }
      guard [earlier, member].allSatisfy({ $0.columns == nil && $0.filter == nil }) else {
        let what = earlier.filter ?? member.filter == nil ? "column lists" : "WHERE clauses"
        throw SQLError(.duplicateObject, "conflicting or redundant \(what) for table \"\(table.name)\"")
      }
    }
    // A child that the statement also names keeps its own columns and condition.
    for entry in syntax.tables {
      for child in context.descendants(of: try table(entry.relation), named: entry.relation)
      where !all.contains(where: { $0.object == child.id }) {
        guard child.isPublishable else { throw Self.unpublishable(child.name, child) }
        if case .drop = syntax.action {} else { try rights.requireOwnership(of: child) }
        all.append(try member(entry, of: child))
      }
    }
    for name in syntax.schemas {
      let id = try schema(name).id
      if !all.contains(where: { $0.object == id }) { all.append(PublicationMember(of: publication, id)) }
    }
    return all
  }

  private func table(_ relation: RelationSyntax) throws(SQLError) -> TableDescriptor {
    try context.requireUsage(ofSchema: relation.schema)
    let object = context.object(relation)
    if let object, object.isPublishable { return object }
    // Says what is wrong with a name that leads nowhere.
    if object == nil { _ = try context.relation(relation) }
    throw Self.unpublishable(relation.name, object)
  }

  private static func unpublishable(_ name: String, _ object: TableDescriptor?) -> SQLError {
    SQLError(
      .invalidParameterValue, "cannot add relation \"\(name)\" to publication",
      detail:
        "This operation is not supported for \(object.map { $0.isTemporary ? "temporary table" : $0.kindName } ?? "system table")s."
    )
  }

  private func schema(_ given: String?) throws(SQLError) -> TableDescriptor {
    guard case .text(let name) = given.map(Datum.text) ?? context.currentSchema else {
      throw SQLError("3F000", "no schema has been selected for CURRENT_SCHEMA")
    }
    guard name != "pg_catalog", name != "sys", TemporarySchema.processID(of: name) == nil else {
      throw SQLError(.invalidParameterValue, "cannot add schema \"\(name)\" to publication")
    }
    guard !name.utf8.contains(0x1f), let schema = context.catalog.schema(named: name) else {
      throw SQLError("3F000", "schema \"\(name)\" does not exist")
    }
    return schema
  }

  private func member(_ entry: PublicationSyntax.Table, of table: TableDescriptor) throws(SQLError) -> PublicationMember
  {
    var member = PublicationMember(of: publication, table.id)
    var shape = context.catalog.shape(of: table)
    (shape.name, shape.schema) = (table.name, table.schema)
    for (place, name) in entry.columns.enumerated() {
      if shape.columns[try shape.requirePosition(of: name)].isGenerated {
        throw SQLError(.invalidColumnReference, "cannot use generated column \"\(name)\" in publication column list")
      }
      if entry.columns[..<place].contains(name) {
        throw SQLError(.duplicateObject, "duplicate column \"\(name)\" in publication column list")
      }
    }
    if !entry.columns.isEmpty { member.columns = entry.columns }
    guard let syntax = entry.filter else { return member }
    try SystemColumns.requireNone(in: syntax, over: shape)
    var binder = try ExpressionBinder(over: shape, clause: "publication WHERE expressions", context)
    let bound = try binder.bindCondition(syntax)
    let columns = bound.columnsUsed.sorted().map { shape.columns[$0] }
    // Nothing keeps a user's function or type from changing under a slot that is behind.
    guard bound.countsAsImmutable, binder.stored(bound).recordedFunctions.isEmpty, !bound.hasTypesOfUsers,
      columns.allSatisfy({ $0.domain == nil })
    else {
      throw SQLError(
        .featureNotSupported, "invalid publication WHERE expression",
        detail: "Only columns, constants, and built-in types, operators and immutable functions are allowed.")
    }
    member.filter = binder.storedText(of: syntax, boundAs: bound, by: Deparser(columns: shape.columns.map(\.name)))
    member.filterColumns = columns.map(\.name)
    return member
  }
}

extension Expression {
  fileprivate var hasTypesOfUsers: Bool { type.ownObject != nil || operands.contains(where: \.hasTypesOfUsers) }
}
