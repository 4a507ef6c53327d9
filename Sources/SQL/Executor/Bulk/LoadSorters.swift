import Keys
import Runtime
import Schema
import Values

/// Sorts all that a load makes of its rows, in one pass over them: the rows, the entries of their indexes, and the keys that they
/// refer to.
final class LoadSorters: @unchecked Sendable {
  // `@unchecked`: one task at a time uses it.

  private struct Index {
    let maker: IndexEntries
    let writer: BulkWriter
    let tiePosition: Int?
  }

  let rows: BulkWriter
  private(set) var references: [LoadedReferences]
  private var indexes: [Index] = []

  /// - Parameter loop: where runs are sent from.
  init(
    for table: TableDescriptor, checking keys: [ForeignKey], in catalog: CatalogSnapshot, limits: ExecutionLimits,
    loop: any Loop
  ) throws(SQLError) {
    rows = BulkWriter(for: table.emptied(in: catalog), in: catalog, limits: limits, loop: loop)
    references = try keys.map { key throws(SQLError) in try LoadedReferences(key, of: table, in: catalog, limits) }
    for index in table.indexes {
      let maker = IndexEntries(of: index, on: table)
      // A model is learned from all rows, before the first entry.
      guard !maker.hasModels, let relation = catalog.tables[index.relation] else { continue }
      let writer = BulkWriter(for: relation.emptied(in: catalog), in: catalog, limits: limits, loop: loop)
      indexes.append(Index(maker: maker, writer: writer, tiePosition: index.layout(of: table).tiePosition))
    }
  }

  /// - Parameter ordinal: the row's place in the input.
  func add(_ row: Row, ordinal: Int) throws(SQLError) {
    try rows.add(row, ordinal: ordinal)
    for place in indexes.indices.reversed() where try !addEntries(of: row, to: indexes[place], ordinal: ordinal) {
      indexes.remove(at: place)
    }
    for own in references { own.add(row, ordinal: ordinal) }
  }

  /// - Returns: false where an entry has a tie. That is the row's key, which begins with a storage that the table has yet to get.
  private func addEntries(of row: Row, to index: Index, ordinal: Int) throws(SQLError) -> Bool {
    for entry in try index.maker.entries(for: row) {
      if let position = index.tiePosition, case .bytes(let tie) = entry[position], !tie.isEmpty { return false }
      try index.writer.add(entry, ordinal: ordinal)
    }
    return true
  }

  /// To be called after each batch of rows.
  /// - Returns: false where it can take no more.
  func makeRoom() async throws(SQLError) -> Bool {
    for place in indexes.indices.reversed() where try await !indexes[place].writer.makeRoom() {
      indexes.remove(at: place)
    }
    for own in references where try await !own.makeRoom() { return false }
    return try await rows.makeRoom()
  }

  /// - Returns: nil where the index has to be filled from the loaded rows.
  func takeEntries(of index: IndexDescriptor) -> BulkWriter? {
    indexes.firstIndex { $0.maker.index.relation == index.relation }.map { indexes.remove(at: $0).writer }
  }

  /// For a caller that writes the rows the ordinary way. It frees all else.
  func takeRows() -> BulkWriter {
    indexes = []
    references = []
    return rows
  }
}

extension TableDescriptor {
  /// With the layout of keys and rows that it will have when it is emptied: each partition gets a new storage then.
  fileprivate func emptied(in catalog: CatalogSnapshot) -> TableDescriptor {
    var table = self
    table.partitionStorages = PartitionStorages()
    for number in catalog.numbersWithStorage(catalog.partitions(of: self)) {
      table.partitionStorages[number] = PartitionStorage(StorageID(table: 0, index: UInt32(number)))
    }
    return table
  }
}
