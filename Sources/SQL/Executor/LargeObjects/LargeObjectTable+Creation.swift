import CatalogChanges
import Keys
import Operations
import Schema
import Values

extension LargeObjectTable {
  /// The sequence that numbers new objects.
  static let numbers = "numbers"

  private var columns: KeyValuePairs<String, TypeKind?> {
    switch self {
    case .objects:
      [
        "id": .oid, "size": .int8, "owner": .regrole, "grantees": TypeKind.regrole.array,
        "grantors": TypeKind.regrole.array, "privileges": .textArray,
      ]
    case .chunks: ["id": .oid, "number": .int4, "data": .bytea]
    case .comments: ["id": .oid, "comment": .text]
    }
  }

  private var keyCount: Int { self == .chunks ? 2 : 1 }

  /// Only a superuser can have caused it.
  var damage: SQLError {
    SQLError("XX001", "the table \(Self.schema).\(rawValue) was changed by hand, and does not hold large objects")
  }

  /// Nil before the first write.
  func stored(in catalog: CatalogSnapshot) throws(SQLError) -> TableDescriptor? {
    guard let table = catalog.table(self) else { return nil }
    guard table.isTable, table.indexes.isEmpty, table.keyPositions == Array(0..<keyCount),
      table.columns.map(\.type.kind) == columns.map(\.value)
    else { throw damage }
    return table
  }

  /// Makes the table if it is missing, for all sessions and whatever becomes of the caller's transaction.
  package func create(in tablespace: TableID, _ dataPlane: any DataPlane) async throws(SQLError) {
    if dataPlane.catalog.table(self) != nil { return }
    try await Self.create(TableDescriptor(.schema, schema: "", name: Self.schema), dataPlane)
    if self == .objects {
      // A session that finds the objects also finds these two.
      try await Self.chunks.create(in: tablespace, dataPlane)
      var numbers = TableDescriptor(.sequence(owner: nil), schema: Self.schema, name: Self.numbers)
      numbers.sequences = [
        SequenceDescriptor(start: 16_384, minimum: 16_384, maximum: Int64(UInt32.max), isCyclic: true)
      ]
      try await Self.create(numbers, dataPlane)
    }
    let stored = columns.enumerated().map { place, column in
      ColumnDescriptor(
        id: UInt16(place + 1), name: column.key, type: SQLType(column.value ?? .text),
        isNotNull: column.value?.element == nil, defaultValue: nil)
    }
    let key = PrimaryKey(
      constraintName: "\(rawValue)_pkey", hashColumnCount: 0,
      columns: (0..<keyCount).map { KeyColumn(column: $0, descending: false) })
    let new = NewTable(
      name: TableName(schema: Self.schema, name: rawValue), columns: stored, primaryKey: key, checks: [],
      sequences: [],
      sharding: .range(splits: []), tablespace: tablespace)
    _ = try await dataPlane.change(.createTable(new, ifNotExists: true), deadline: nil)
  }

  private static func create(_ object: TableDescriptor, _ dataPlane: any DataPlane) async throws(SQLError) {
    if dataPlane.catalog.relation(schema: object.schema, name: object.name) != nil { return }
    do throws(SQLError) { _ = try await dataPlane.change(.createObject(object), deadline: nil) } catch {
      // Another session was first.
      guard error.state == "42P06" || error.state == .duplicateTable else { throw error }
    }
  }
}
