import Binder
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// `CREATE TYPE … AS ENUM` and `ALTER TYPE`.
extension Definer {
  package func createEnumeration(
    _ name: RelationSyntax, _ labels: [String]
  ) async throws(SQLError) {
    var name = name
    try await session.placeTemporary(&name)
    let changes = try schemaChanges("CREATE TYPE")
    let schema = try schema(ofNewType: name)
    var made: [EnumerationLabel] = []
    for label in labels {
      try Self.requireLength(label)
      guard !made.contains(where: { $0.name == label }) else {
        throw SQLError(
          .uniqueViolation, "duplicate key value violates unique constraint \"pg_enum_typid_label_index\"",
          detail: "Key (enumlabel)=(\(label)) already exists.")
      }
      made.append(EnumerationLabel(number: (made.last?.number ?? 0) + Self.labelDistance, name: label))
    }
    try await changes.change(.createObject(TableDescriptor(.enumeration(made), schema: schema, name: name.name)))
  }

  /// Between the numbers of labels, for those that come between them later.
  private static let labelDistance: UInt32 = 1 << 16

  private static func requireLength(_ label: String) throws(SQLError) {
    guard label.utf8.count > 63 else { return }
    throw SQLError("42602", "invalid enum label \"\(label)\"", detail: "Labels must be 63 bytes or less.")
  }

  package func alterEnumeration(
    _ name: RelationSyntax, _ change: EnumerationChangeSyntax
  ) async throws(SQLError) {
    let changes = try schemaChanges("ALTER TYPE", isOneStep: false)
    guard let found = try await target(name, .type, ifExists: false)?.value else { return }
    guard found.labels != nil else { throw SQLError(.wrongObjectType, "\(found.name) is not an enum") }
    if case .add(let label, _, _, ifNotExists: true) = change,
      found.labels?.contains(where: { $0.name == label }) ?? false
    {
      return try await skip("enum label \"\(label)\" already exists", .duplicateObject)
    }
    if case .rename(let old, _) = change { try await protectOldViews(naming: old, changes) }
    try await changes.redefine(found.id) { type throws(SQLError) in
      type.kind = .enumeration(try Self.changed(type.labels ?? [], change))
    }
    try await spreadLabels(of: found.id, after: change, changes)
    if case .rename(let old, let new) = change { try await RegionalDefiner.rename(old, to: new, of: found.id, changes) }
  }

  /// Indexes and generated columns that read or write labels as text have copies of them (`Expression.fixing`).
  private func spreadLabels(of id: TableID, after change: EnumerationChangeSyntax, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    let labels = changes.catalog.tables[id]?.labels ?? []
    func renewed(_ expression: Expression) -> Expression { expression.fixing(labels, of: id.rawValue) }
    for table in changes.catalog.sortedObjects where table.isTable && table.fixedEnumerations.contains(id.rawValue) {
      if case .rename = change, let index = table.indexes.first(where: { $0.fixedEnumerations.contains(id.rawValue) }) {
        throw .unsupported(
          "another name for a label that the index \"\(index.name)\" has as text",
          hint: "Drop the index first, and create it again afterwards.")
      }
      try await changes.redefine(table.id) { table in
        for (position, column) in table.columns.enumerated() {
          guard case .generated(let value, let sql)? = column.defaultValue else { continue }
          table.columns[position].defaultValue = .generated(renewed(value), sql: sql)
        }
        for (place, index) in table.indexes.enumerated() {
          for key in index.keys.indices {
            table.indexes[place].keys[key].expression = renewed(index.keys[key].expression)
          }
          if let predicate = index.predicate {
            table.indexes[place].predicate?.expression = renewed(predicate.expression)
          }
        }
      }
    }
  }

  private static func changed(
    _ labels: [EnumerationLabel], _ change: EnumerationChangeSyntax
  ) throws(SQLError) -> [EnumerationLabel] {
    var labels = labels
    func requireFree(_ label: String) throws(SQLError) {
      try requireLength(label)
      guard labels.contains(where: { $0.name == label }) else { return }
      throw SQLError(.duplicateObject, "enum label \"\(label)\" already exists")
    }
    func place(of label: String) throws(SQLError) -> Int {
      if let place = labels.firstIndex(where: { $0.name == label }) { return place }
      throw SQLError(.invalidParameterValue, "\"\(label)\" is not an existing enum label")
    }
    switch change {
    case .rename(let old, let new):
      let place = try place(of: old)
      try requireFree(new)
      labels[place].name = new
    case .add(let label, let neighbor, let isAfter, _):
      try requireFree(label)
      let place =
        try neighbor.map { neighbor throws(SQLError) in try place(of: neighbor) + (isAfter ? 1 : 0) } ?? labels.count
      let before = place == 0 ? 0 : labels[place - 1].number
      let after = place == labels.count ? before &+ 2 * labelDistance : labels[place].number
      guard after > before, after - before > 1 else {
        throw SQLError(
          .featureNotSupported, "there is no room for another label at this place",
          hint: "Make a new type with all labels, and change the columns to it.")
      }
      labels.insert(EnumerationLabel(number: before + (after - before) / 2, name: label), at: place)
    }
    return labels
  }
}
