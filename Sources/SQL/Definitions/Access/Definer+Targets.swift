import Binder
import Keys
import Schema
import Syntax
import Values

/// Turns the names in a statement into the objects that it changes, or creates in. Each look-up checks the object that it has found.
///
/// A check that looked a name up by itself could find another object than the action: an index of a partition has no record, and so hides
/// a later schema's table from some look-ups only.
extension Definer {
  /// Nil where the name leads to no object of a user.
  func target(_ relation: RelationSyntax) throws(SQLError) -> Authorized<TableDescriptor>? {
    let context = bindingContext()
    try context.requireUsage(ofSchema: relation.schema)
    guard let object = context.object(relation) else { return nil }
    return try authorize(changing: object)
  }

  /// As `object`, for an object of one kind.
  func target(_ relation: RelationSyntax, _ type: ObjectTypeSyntax, ifExists: Bool) async throws(SQLError)
    -> Authorized<TableDescriptor>?
  {
    try bindingContext().requireUsage(ofSchema: relation.schema)
    guard let object = try await object(relation, type, ifExists: ifExists) else { return nil }
    return try authorize(changing: object)
  }

  func target(_ name: FunctionNameSyntax) throws(SQLError) -> Authorized<TableDescriptor>? {
    try bindingContext().requireUsage(ofSchema: name.name.schema)
    guard let object = try function(name) else { return nil }
    return try authorize(changing: object)
  }

  func target(partitionIndex relation: RelationSyntax) throws(SQLError)
    -> (partition: Authorized<TableDescriptor>, held: HeldPart)?
  {
    try bindingContext().requireUsage(ofSchema: relation.schema)
    guard let (partition, held) = partitionIndex(relation) else { return nil }
    return (try authorize(changing: partition), held)
  }

  /// The table whose primary key has this name.
  func target(primaryKey relation: RelationSyntax) throws(SQLError) -> Authorized<TableDescriptor>? {
    try bindingContext().requireUsage(ofSchema: relation.schema)
    guard let table = primaryKeyTable(relation) else { return nil }
    return try authorize(changing: table)
  }

  /// The schema that a new object goes into.
  func schema(ofNew relation: RelationSyntax) throws(SQLError) -> Authorized<String> {
    try authorize(creatingIn: try TableBuilder.targetSchema(relation, bindingContext()))
  }

  /// Where a table or an index goes.
  /// - Parameter given: as the statement says; nil for the setting `default_tablespace`.
  func tablespace(named given: String?) throws(SQLError) -> Authorized<TableID> {
    let name = if let given { given } else { try settings.value("default_tablespace") }
    return try authorize(placingIn: name.isEmpty ? databaseTablespace : try catalog.tablespaceID(named: name))
  }
}
