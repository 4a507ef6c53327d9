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

extension ByteWriter {
  mutating func write(_ storages: PartitionStorages) {
    writeArray(storages.all) { writer, entry in
      writer.writeCount(Int(entry.number))
      writer.write(entry.storage)
    }
  }

  package mutating func write(_ transfer: StorageTransfer) {
    write(transfer.storage)
    writeVarint(UInt64(transfer.source.rawValue))
    writeVarint(UInt64(transfer.target.rawValue))
    writeOptional(transfer.number) { $0.writeCount(Int($1)) }
  }

  private mutating func write(_ storage: PartitionStorage) {
    write(storage.id)
    writeOptional(storage.columns) { writer, mapping in
      writer.writeArray(mapping.columns.sorted { $0.key < $1.key }) { writer, entry in
        writer.writeCount(Int(entry.key))
        writer.writeCount(Int(entry.value.id))
        writer.writeOptional(entry.value.missingValue) { $0.write($1) }
      }
      writer.writeCount(Int(mapping.lastID))
      writer.writeCount(Int(mapping.lastStoredID))
    }
  }
}

extension ByteReader {
  mutating func readPartitionStorages() throws(CodingError) -> PartitionStorages {
    let entries = try readArray { reader throws(CodingError) -> (Int16, PartitionStorage) in
      (try reader.readNarrow(), try reader.readPartitionStorage())
    }
    var storages = PartitionStorages()
    for (number, storage) in entries {
      guard storages[number] == nil, storages.number(of: storage.id) == nil else {
        throw .malformed(what: "storages of partitions")
      }
      storages[number] = storage
    }
    return storages
  }

  package mutating func readStorageTransfer() throws(CodingError) -> StorageTransfer {
    StorageTransfer(
      of: try readPartitionStorage(), from: try readTableID(), to: try readTableID(),
      number: try readOptional { reader throws(CodingError) -> Int16 in try reader.readNarrow() })
  }

  private mutating func readPartitionStorage() throws(CodingError) -> PartitionStorage {
    PartitionStorage(
      try readStorageID(), columns: try readOptional { reader throws(CodingError) in try reader.readColumnMapping() })
  }

  private mutating func readColumnMapping() throws(CodingError) -> ColumnMapping {
    let columns = try readArray { reader throws(CodingError) -> (UInt16, StoredColumn) in
      let (id, stored): (UInt16, UInt16) = (try reader.readNarrow(), try reader.readNarrow())
      let missing = try reader.readOptional { reader throws(CodingError) in try reader.readDatum() }
      return (id, StoredColumn(id: stored, missingValue: missing))
    }
    return ColumnMapping(
      columns: Dictionary(columns) { first, _ in first }, lastID: try readNarrow(), lastStoredID: try readNarrow())
  }
}
