import Keys
import Schema
import Values

/// A table of ours that takes the changes of a `SourceRelation`. Columns correspond by their names.
struct TargetTable {
  struct Column {
    /// Quoted.
    var name: String
    var type: SQLType
    /// Its place in the publisher's rows.
    var source: Int
  }

  let source: SourceRelation
  /// Those that get the publisher's values. Our other columns keep theirs, or get their defaults.
  let columns: [Column]
  /// The places among them of our replica identity or primary key; none unless the publisher's identity covers that.
  let key: [Int]
  let hasOtherKeys: Bool
  /// Whether triggers fire for its rows, and so may see the order of changes.
  let hasTriggers: Bool
  /// For a partition, its id and its table: only that has row addresses.
  let partition: (id: TableID, table: TableName)?

  private let isDivided: Bool

  var name: String { source.name.quoted }
  /// For a statement that finds rows. The publisher sends the changes of each child by themselves.
  var ownRows: String { isDivided ? name : "ONLY " + name }

  init(_ object: TableDescriptor, for source: SourceRelation, in catalog: CatalogSnapshot) throws(SQLError) {
    isDivided = object.isDivided
    let whole = catalog.withPartitionTriggers(object.partition.flatMap { catalog.tables[$0.table] } ?? object)
    let columns = try Self.columns(of: object, named: source.columns.map(\.name), in: catalog)
    let shown = catalog.presented(object)
    let primary = shown.keyAndIndexes.first { $0.isPrimaryKey && !$0.deferral.isDeferrable }?.keys
      .compactMap { $0.column.map { shown.columns[$0] } }.filter { !$0.isHidden }.map(\.name)
    let identity = shown.traits.replicaIdentity == .full ? nil : catalog.identityColumns(of: object)
    let keys = [identity, primary].compactMap { names -> [Int]? in
      let places = names?.compactMap { name in columns.firstIndex { $0.name == SQLText.quotedIdentifier(name) } } ?? []
      let isSent = places.count == names?.count && places.allSatisfy { source.columns[columns[$0].source].isInIdentity }
      return isSent ? places : nil
    }
    (self.source, self.columns, key) = (source, columns, keys.first ?? [])
    hasOtherKeys = whole.indexes.contains { $0.isUnique || $0.isConstraint }
    hasTriggers = whole.triggers.contains { $0.isForEachRow && ($0.enabling == .always || $0.enabling == .replica) }
    partition = object.partition == nil ? nil : (object.id, TableName(schema: whole.schema, name: whole.name))
  }

  /// Without those that our table generates.
  /// - Throws: 55000 where it lacks one.
  static func columns(of object: TableDescriptor, named names: [String], in catalog: CatalogSnapshot) throws(SQLError)
    -> [Column]
  {
    let own = catalog.columns(of: object).visibleColumns
    let found = names.map { name in own.first { $0.name.utf8.elementsEqual(name.utf8) } }
    let missing = zip(names, found).filter { $1 == nil }.map { "\"\($0.0)\"" }
    guard missing.isEmpty else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "logical replication target relation \"\(object.schema).\(object.name)\" is missing replicated "
          + "column\(missing.count == 1 ? "" : "s"): \(missing.joined(separator: ", "))")
    }
    return found.enumerated().compactMap { place, column in
      guard let column, !column.isGenerated else { return nil }
      return Column(name: SQLText.quotedIdentifier(column.name), type: column.type, source: place)
    }
  }

  /// The publisher's row in the order of `columns`.
  func values(of row: [Field]) throws(SQLError) -> [Field] {
    guard row.count == source.columns.count else {
      throw SQLError(.protocolViolation, "the publisher has sent a row that does not fit its relation")
    }
    for column in columns {
      // Any bytes of the right length would pass for a value of another built-in type.
      let sent = source.columns[column.source]
      guard case .binary = row[column.source], let type = SQLType(oid: sent.type), sent.type < Self.firstOwnType,
        type.kind != column.type.kind, !Set([type.kind, column.type.kind]).isSubset(of: [.text, .varchar])
      else { continue }
      throw SQLError(
        .invalidBinaryRepresentation, "column \"\(sent.name)\" has another type at the publisher")
    }
    return columns.map { row[$0.source] }
  }

  private static let firstOwnType: UInt32 = 10_000

  func insertion(of row: [Field]) throws(SQLError) -> RowChange {
    let values = try values(of: row)
    guard !values.contains(.unchanged) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "the publisher has left a long value out of a new row",
        detail: "An update has made the row pass a row filter.", hint: "Give the published table REPLICA IDENTITY FULL."
      )
    }
    return RowChange(kind: .insert, key: key.map { values[$0] }, values: values)
  }

  /// - Parameter new: nil for a delete.
  func change(from old: [Field]?, to new: [Field]?) throws(SQLError) -> RowChange {
    guard !key.isEmpty || source.isFull && old != nil else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "logical replication target relation \"\(source.name.shown)\" has neither REPLICA IDENTITY index nor PRIMARY KEY "
          + "that the publisher's identity covers, and published relation does not have REPLICA IDENTITY FULL")
    }
    let before = try values(of: old ?? new ?? [])
    var change = RowChange(kind: new == nil ? .delete : .update, key: key.map { before[$0] }, values: [])
    guard !change.key.contains(.unchanged) else {
      throw SQLError(.protocolViolation, "the publisher has left the key out of a change")
    }
    guard let new else { return change }
    change.values = try values(of: new)
    let after = key.map { change.values[$0] == .unchanged ? before[$0] : change.values[$0] }
    if after != change.key {
      change.newKey = after
    } else if change.values.indices.contains(where: { !key.contains($0) && change.values[$0] != .unchanged }) {
      // An update that assigns its key costs more.
      for place in key { change.values[place] = .unchanged }
    } else {
      for (place, value) in zip(key, after) { change.values[place] = value }
    }
    return change
  }
}
