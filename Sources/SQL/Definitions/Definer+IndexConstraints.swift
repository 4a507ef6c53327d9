import Schema
import Syntax
import Values

extension Definer {
  /// `ADD CONSTRAINT … UNIQUE USING INDEX i`: the index becomes that of the constraint, and takes on its name. So does that of a
  /// primary key in PostgreSQL; here the rows themselves lie in the key's order then, and the index goes.
  package func add(
    _ constraint: ConstraintSyntax, usingIndex name: String, isPrimaryKey: Bool, _ deferral: ConstraintDeferral,
    to table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let columns = try await keyColumns(ofIndex: name, for: constraint, in: changes.catalog.presented(table))
    guard let index = table.index(named: name) else { return }
    let newName = constraint.name ?? name
    guard deferral == .never else {
      if index.isGlobal { throw .deferrableGlobalKey }
      // The index of a deferrable constraint has room for equal keys, so it is built again.
      if isPrimaryKey { try table.requireNoPrimaryKey() }
      var new = index
      (new.name, new.isConstraint, new.isPrimaryKey, new.deferral) = (newName, true, isPrimaryKey, deferral)
      let rebuilt = RebuiltIndex(new, in: changes.catalog)
      try await drop(index, of: table, cascade: false, changes)
      for position in isPrimaryKey ? columns : [] {
        try await setNotNull(true, table.columns[position].name, of: try changes.table(table.id), changes)
      }
      return try await rebuilt.build(on: table.id, changes)
    }
    guard isPrimaryKey, !table.isRegional else {
      if isPrimaryKey { try table.requireNoPrimaryKey() }
      for position in isPrimaryKey ? columns : [] {
        try await setNotNull(true, table.columns[position].name, of: try changes.table(table.id), changes)
      }
      return try await changes.redefine(table.id) { table in
        guard let place = table.indexes.firstIndex(where: { $0.relation == index.relation }) else { return }
        (table.indexes[place].name, table.indexes[place].isConstraint) = (newName, true)
        table.indexes[place].isPrimaryKey = isPrimaryKey
      }
    }
    guard !table.hasPrimaryKey else {
      throw SQLError(
        .invalidTableDefinition, "multiple primary keys for table \"\(table.name)\" are not allowed")
    }
    try await changes.change(.alterTable(table.id, .dropIndex(relation: index.relation)))
    guard let current = changes.catalog.tables[table.id] else { return }
    var key = constraint
    key.name = newName
    try await addPrimaryKey(key, names: columns.map { table.columns[$0].name }, orders: [], to: current, changes)
  }

  /// - Throws: where the index cannot become that of a constraint.
  func keyColumns(
    ofIndex name: String, for constraint: ConstraintSyntax, in table: TableDescriptor
  ) async throws(SQLError) -> [Int] {
    guard let index = table.index(named: name) else {
      throw SQLError(.undefinedObject, "index \"\(name)\" does not exist", at: constraint.location)
    }
    func refused(_ state: SQLState, _ reason: String) -> SQLError {
      SQLError(
        state, reason, detail: "Cannot create a primary key or unique constraint using such an index.",
        at: constraint.location)
    }
    let columns = index.userKeys(of: table).compactMap(\.column)
    if index.isConstraint {
      throw SQLError(
        .objectNotInPrerequisiteState, "index \"\(name)\" is already associated with a constraint",
        at: constraint.location)
    }
    guard index.isUnique else { throw refused(.wrongObjectType, "\"\(name)\" is not a unique index") }
    guard index.predicate == nil else { throw refused(.wrongObjectType, "\"\(name)\" is a partial index") }
    guard columns.count == index.userKeys(of: table).count else {
      throw refused(.wrongObjectType, "index \"\(name)\" contains expressions")
    }
    if let place = index.userKeys(of: table).firstIndex(where: { $0.isDescending || $0.nullsFirst }) {
      throw refused(
        .wrongObjectType, "index \"\(name)\" column number \(place + 1) does not have default sorting behavior")
    }
    let newName = constraint.name ?? name
    if newName != name {
      guard !table.constraintNames.contains(newName) else {
        throw SQLError(
          .duplicateObject, "constraint \"\(newName)\" for relation \"\(table.name)\" already exists")
      }
      try await notice(
        SQLError(
          SQLState(code: "00000"),
          "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index \"\(name)\" to \"\(newName)\""), .notice)
    }
    return columns
  }
}
