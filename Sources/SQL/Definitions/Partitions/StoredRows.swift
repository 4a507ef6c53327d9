import Keys
import Schema
import Values

/// The rows of a table or a partition where they lie, with all that a successor needs to go on with them there.
struct StoredRows {
  struct Entries {
    /// As its definition has it, over the columns of `table`.
    var index: IndexDescriptor
    var storage: StorageID
  }

  /// The relation that has them: for a partition, its table.
  let table: TableDescriptor
  let storage: StorageID
  let entries: [Entries]
  /// An estimate.
  let count: Int
  /// By their positions in `table`.
  private let columns: [StoredColumn]
  /// No row has a column with a greater id.
  private let lastID: UInt16

  private static let unknownCount = 1_000

  /// Nil where the rows have to be copied: they lie among those of other partitions, or in the order of a hash.
  init?(of object: TableDescriptor, in catalog: CatalogSnapshot) {
    let number = object.partition?.number
    func storage(of relation: TableDescriptor) -> StorageID? {
      guard let number else { return relation.isHashSharded ? nil : relation.storage }
      return relation.partitionStorages[number]?.id
    }
    guard let table = catalog.tables[object.partition?.table ?? object.id], let own = storage(of: table)
    else { return nil }
    (self.table, self.storage) = (table, own)
    let analyzed = number == nil ? catalog.statistics(of: table)?.rowCount : catalog.rowCount(ofPartition: object)
    count = analyzed.flatMap { Int32(exactly: $0.rounded()) }.map(Int.init) ?? Self.unknownCount
    columns =
      number.map(table.storedColumns) ?? table.columns.map { StoredColumn(id: $0.id, missingValue: $0.missingValue) }
    lastID = columns.map(\.id).reduce(number.flatMap { table.partitionStorages[$0]?.columns?.lastStoredID } ?? 0, max)
    entries = table.indexes.filter { $0.state == .ready }.compactMap { index in
      catalog.tables[index.relation].flatMap(storage).map { Entries(index: table.asWritten(index), storage: $0) }
    }
    // `ALTER TYPE` would not find such a value among the storages of partitions.
    if zip(table.columns, columns).contains(where: { $0.type.kind == .record && $1.missingValue?.isNull == false }) {
      return nil
    }
  }

  /// Whether a table has the same key, and no column that these rows lack.
  func fits(_ other: TableDescriptor) -> Bool {
    func key(of table: TableDescriptor) -> [KeyColumn] {
      table.primaryKey.columns.filter { $0.column != table.partitionPosition }
    }
    let hasSameKey = key(of: table).elementsEqual(key(of: other)) {
      $0.descending == $1.descending && table.position(ofColumnNamed: other.columns[$1.column].name) == $0.column
    }
    return hasSameKey && !other.isHashSharded && lastID < UInt16.max / 2
      && other.columns.filter(\.hasValues).allSatisfy { table.column(named: $0.name)?.type == $0.type }
  }

  private func stored(_ column: ColumnDescriptor) -> StoredColumn? {
    column.hasValues ? table.position(ofColumnNamed: column.name).map { columns[$0] } : nil
  }

  /// The storage as a partition of another table has it.
  func storage(in other: TableDescriptor) -> PartitionStorage {
    var mapping = ColumnMapping(columns: [:], lastID: other.nextColumnID - 1, lastStoredID: lastID)
    for column in other.columns { mapping.columns[column.id] = stored(column) }
    return PartitionStorage(storage, columns: mapping)
  }

  /// Gives the columns of an empty table without partitions the ids that the rows name them by.
  func numberColumns(of other: inout TableDescriptor) {
    for (position, column) in other.columns.enumerated() {
      guard let own = stored(column) else { continue }
      (other.columns[position].id, other.columns[position].missingValue) = (own.id, own.missingValue)
    }
    guard other.nextColumnID <= lastID else { return }
    // Rows still have values of dropped columns. A new column must not get one of their ids.
    let mark = ColumnDescriptor(id: lastID + 1, name: "", type: .boolean, isNotNull: false, defaultValue: nil)
    other.columns.append(.dropped(mark, at: other.columns.count))
  }
}

extension ColumnDescriptor {
  /// Neither a dropped column nor the number of a partition.
  fileprivate var hasValues: Bool { if case .rowID? = defaultValue { true } else { !isHidden } }
}
