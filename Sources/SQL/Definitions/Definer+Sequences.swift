import Binder
import Keys
import Schema
import Syntax
import Values

/// `CREATE SEQUENCE` and `ALTER SEQUENCE`.
extension Definer {
  func createSequence(_ given: RelationSyntax, _ options: [OptionSyntax], ifNotExists: Bool) async throws(SQLError) {
    var relation = given
    try await session.placeTemporary(&relation)
    let changes = try schemaChanges("CREATE SEQUENCE", isOneStep: !options.contains { $0.name == "restart" })
    let context = bindingContext()
    do throws(SQLError) {
      let schema = try schema(ofNew: relation).value
      if context.catalog.relation(schema: schema, name: relation.name) != nil {
        let existing = "relation \"\(relation.name)\" already exists"
        guard ifNotExists else { throw SQLError(.duplicateTable, existing) }
        return try await skip(existing, .duplicateTable)
      }
      let builder = try SequenceBuilder(options, in: context)
      var sequence = TableDescriptor(
        .sequence(owner: try owner(builder.ownedBy, schema: schema)), schema: schema, name: relation.name)
      sequence.sequences = [builder.sequence]
      try await changes.change(.createObject(sequence))
      if let next = builder.restart, let made = changes.catalog.relation(schema: schema, name: relation.name) {
        try await changes.change(.restartSequence(made.id, .before(next)))
      }
    } catch { throw error.located(in: sourceText) }
  }

  /// The column that `OWNED BY` names.
  private func owner(_ names: [String]?, schema: String) throws(SQLError) -> SequenceOwner? {
    guard let names, names != ["none"] else { return nil }
    guard names.count > 1, let column = names.last else {
      throw SQLError(.syntaxError, "invalid OWNED BY option", hint: "Specify OWNED BY table.column or OWNED BY NONE.")
    }
    let relation = RelationSyntax(schema: names.count > 2 ? names[names.count - 3] : nil, name: names[names.count - 2])
    let context = bindingContext()
    let table =
      if let object = try target(relation)?.value, object.partition != nil { catalog.presented(object) } else {
        try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).table(relation)
      }
    guard table.schema == schema else {
      throw SQLError(.objectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to")
    }
    return SequenceOwner(
      table: table.id, column: table.columns[try table.requirePosition(of: column)].id, isIdentity: false)
  }

  func alterSequence(_ relation: RelationSyntax, _ options: [OptionSyntax], ifExists: Bool) async throws(SQLError) {
    let changes = try schemaChanges("ALTER SEQUENCE", isOneStep: false)
    guard let found = try await target(relation, .sequence, ifExists: ifExists)?.value else { return }
    try await alterSequence(found.id, options, changes)
  }

  /// - Parameter type: that of the identity column whose values it makes, where that has changed.
  func alterSequence(
    _ id: TableID, _ options: [OptionSyntax], type: TypeKind? = nil, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let found = try await changes.lock(id)
    guard let old = found.sequence else { return }
    let builder = try SequenceBuilder(old, type: type, options, in: changes.catalog)
    if found.sequenceOwner?.isIdentity ?? false, builder.ownedBy != nil {
      throw SQLError(
        .featureNotSupported, "cannot change ownership of identity sequence",
        detail: "Sequence \"\(found.name)\" is linked to a column that is an identity.")
    }
    let owner = builder.ownedBy == nil ? found.sequenceOwner : try owner(builder.ownedBy, schema: found.schema)
    if builder.restart == nil, !builder.sequence.countsAlike(old) {
      // The new counter goes on behind the last value that was used.
      try await dataPlane.returnValues(of: id, in: changes.transaction?.id)
      try builder.requireInside(try await dataPlane.position(of: id, in: changes.transaction?.id).value, "RESTART")
    }
    if builder.sequence != old || owner != found.sequenceOwner {
      try await changes.redefine(id) { ($0.sequences, $0.kind) = ([builder.sequence], .sequence(owner: owner)) }
    }
    if let next = builder.restart { try await changes.change(.restartSequence(id, .before(next))) }
  }
}
