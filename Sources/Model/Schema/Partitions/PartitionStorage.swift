import Coding
import Keys
import Values

/// Where a partition's rows lie, or its entries of one index, if that is not in the storage of the relation itself.
///
/// Keys and rows there are those of a plain table or index: they lack the partition's number. So a table can take the storage over,
/// and a partition that of a table (`StorageTransfer`).
package struct PartitionStorage: Sendable {
  package var id: StorageID
  /// Nil where the rows name their columns by the table's ids.
  package var columns: ColumnMapping?

  package init(_ id: StorageID, columns: ColumnMapping? = nil) {
    self.id = id
    self.columns = columns
  }
}

/// A column as the rows of one storage have it.
package struct StoredColumn: Sendable {
  /// 0 where no row has it.
  package var id: UInt16
  /// The value of rows that lack it; nil for NULL.
  package var missingValue: Datum?

  package init(id: UInt16, missingValue: Datum?) {
    self.id = id
    self.missingValue = missingValue
  }
}

/// The columns of a partitioned table in rows that were written for another table.
package struct ColumnMapping: Sendable {
  /// By the partitioned table's ids.
  package var columns: [UInt16: StoredColumn]
  /// The greatest ids that the table and the rows had at the attachment. Later columns count on from there on both sides.
  package var lastID: UInt16
  package var lastStoredID: UInt16

  package init(columns: [UInt16: StoredColumn], lastID: UInt16, lastStoredID: UInt16) {
    self.columns = columns
    self.lastID = lastID
    self.lastStoredID = lastStoredID
  }

  func stored(_ column: ColumnDescriptor) -> StoredColumn {
    guard column.id > lastID else { return columns[column.id] ?? StoredColumn(id: 0, missingValue: nil) }
    return StoredColumn(
      id: UInt16(clamping: Int(lastStoredID) + Int(column.id - lastID)), missingValue: column.missingValue)
  }
}

/// The storages of the partitions of a table or an index, by their numbers.
package struct PartitionStorages: Sendable {
  private var byNumber: [Int16: PartitionStorage] = [:]
  private var numbers: [StorageID: Int16] = [:]
  /// In key order.
  package private(set) var ids: [StorageID] = []

  package init() {}

  package var isEmpty: Bool { ids.isEmpty }

  /// By ascending numbers.
  package var all: [(number: Int16, storage: PartitionStorage)] {
    byNumber.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  package subscript(number: Int16) -> PartitionStorage? {
    get { byNumber[number] }
    set {
      if let old = byNumber[number] {
        numbers[old.id] = nil
        ids.remove(at: ids.count(before: old.id))
      }
      byNumber[number] = newValue
      guard let id = newValue?.id else { return }
      numbers[id] = number
      ids.insert(id, at: ids.count(before: id))
    }
  }

  package func number(of id: StorageID) -> Int16? { numbers[id] }
}

extension [StorageID] {
  /// In a sorted list.
  package func count(before id: StorageID) -> Int {
    partitionPoint { $0.number < id.number }
  }
}

/// Gives a relation the storage of one that its transaction has dropped, in place of an empty one.
package struct StorageTransfer: Sendable {
  /// The relation that has had the storage.
  package var source: TableID
  package var target: TableID
  /// The partition that gets it; nil where the target has none.
  package var number: Int16?
  package var storage: PartitionStorage

  package init(of storage: PartitionStorage, from source: TableID, to target: TableID, number: Int16?) {
    self.source = source
    self.target = target
    self.number = number
    self.storage = storage
  }
}

extension StoredColumn: Record {
  package static var blank: Self { Self(id: 0, missingValue: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&missingValue)
  }
}

extension ColumnMapping: Record {
  package static var blank: Self { Self(columns: [:], lastID: 0, lastStoredID: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&columns)
    try coder.field(&lastID)
    try coder.field(&lastStoredID)
  }
}

extension PartitionStorage: Record {
  package static var blank: Self { Self(StorageID(table: 0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&columns)
  }
}

extension StorageTransfer: Record {
  package static var blank: Self { Self(of: .blank, from: TableID(0), to: TableID(0), number: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&storage)
    try coder.field(&source)
    try coder.field(&target)
    try coder.field(&number)
  }
}

extension PartitionStorages: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var entries = all
    try coder.array(&entries, blank: (0, .blank)) { coder, entry throws(CodingError) in
      try coder.field(&entry.number)
      try coder.field(&entry.storage)
    }
    for (number, storage) in entries where coder.isReading {
      try coder.require(byNumber[number] == nil && numbers[storage.id] == nil, "storages of partitions")
      self[number] = storage
    }
  }
}
