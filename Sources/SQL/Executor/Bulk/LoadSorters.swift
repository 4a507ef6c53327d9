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
    let layout: IndexLayout
    let writer: BulkWriter
    /// The entries that have a tie. That is their row's key, which begins with a storage that the table has yet to get.
    let tied: BulkWriter
  }

  let rows: BulkWriter
  private(set) var references: [LoadedReferences]
  /// Of the first row for which an index has no entry. The indexes take no rows from there on.
  private(set) var failure: LoadFailure?
  private var indexes: [Index] = []

  /// - Parameter loop: where runs are sent from.
  init(
    for table: TableDescriptor, checking keys: [ForeignKey], in catalog: CatalogSnapshot, limits: ExecutionLimits,
    loop: any Loop
  ) throws(SQLError) {
    func writer(for relation: TableDescriptor) -> BulkWriter {
      BulkWriter(for: relation.emptied(in: catalog), in: catalog, limits: limits, loop: loop)
    }
    rows = writer(for: table)
    references = try keys.map { key throws(SQLError) in try LoadedReferences(key, of: table, in: catalog, limits) }
    for index in table.indexes {
      let maker = IndexEntries(of: index, on: table)
      // A model is learned from all rows, before the first entry.
      guard !maker.hasModels, let relation = catalog.tables[index.relation] else { continue }
      indexes.append(
        Index(maker: maker, layout: index.layout(of: table), writer: writer(for: relation), tied: writer(for: relation))
      )
    }
  }

  /// - Parameter ordinal: the row's place in the input.
  func add(_ row: Row, ordinal: Int) throws(SQLError) {
    try rows.add(row, ordinal: ordinal)
    for own in references { own.add(row, ordinal: ordinal) }
    guard failure == nil else { return }
    do throws(SQLError) {
      for index in indexes {
        for entry in try index.maker.entries(for: row) {
          try (index.layout.hasTie(entry) ? index.tied : index.writer).add(entry, ordinal: ordinal)
        }
      }
    } catch  where error.state != .queryCanceled {
      // An earlier row may yet turn out to be a duplicate.
      failure = LoadFailure(error: error, ordinal: ordinal)
    }
  }

  /// To be called after each batch of rows.
  /// - Returns: false where it can take no more.
  func makeRoom() async throws(SQLError) -> Bool {
    for place in indexes.indices.reversed() {
      if try await indexes[place].writer.makeRoom(), try await indexes[place].tied.makeRoom() { continue }
      indexes.remove(at: place)
    }
    for own in references where try await !own.makeRoom() { return false }
    return try await rows.makeRoom()
  }

  /// - Parameter loaded: the table with its new storage.
  /// - Returns: nil where the index has to be filled from the loaded rows.
  func takeEntries(of wanted: IndexDescriptor, on loaded: TableDescriptor) async throws(SQLError) -> BulkWriter? {
    guard let place = indexes.firstIndex(where: { $0.maker.index.relation == wanted.relation }) else { return nil }
    let index = indexes.remove(at: place)
    guard let tiePosition = index.layout.tiePosition else { return index.writer }
    var hasRoom = true
    try await index.tied.takeBack { entries throws(SQLError) in
      guard hasRoom else { return }
      for var entry in entries {
        entry[tiePosition] = .bytes(try loaded.documentKey(keyValues: Array(entry[index.layout.primaryKeyPositions])))
        // Two such entries are equal only if their rows have one key, which the table reports.
        try index.writer.add(entry, ordinal: .max)
      }
      hasRoom = try await index.writer.makeRoom()
    }
    return hasRoom ? index.writer : nil
  }

  /// For a caller that writes the rows the ordinary way. It frees all else.
  func takeRows() -> BulkWriter {
    indexes = []
    references = []
    return rows
  }
}

/// The error of one row of a load.
struct LoadFailure {
  var error: SQLError
  /// The place of the row in the input.
  var ordinal: Int
}

extension IndexLayout {
  fileprivate func hasTie(_ entry: Row) -> Bool {
    if let tiePosition, case .bytes(let tie) = entry[tiePosition] { !tie.isEmpty } else { false }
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
