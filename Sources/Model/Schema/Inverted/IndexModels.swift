import Expressions
import Keys
import Values

/// The models of one index: one for each partition, or none where it has not learned any.
///
/// A model derives from rows, so it lies where they do: in the index's own relation, as entries of no row behind all others.
/// It is written before the first entry of its storage, and never changed. A new model takes a new relation or a new storage.
package struct IndexModels: Sendable {
  /// By the number of the partition; 0 for a table without partitions.
  package private(set) var known: [Int16: (any IndexModel)?] = [:]

  /// No method has a term that begins so.
  package static let mark: UInt8 = 0xff
  private static let bytesPerEntry = 32 << 10

  package init() {}

  /// - Throws: XX000 for one that was not read, as an entry made without it would be lost.
  package func model(ofPartition number: Int16) throws(SQLError) -> (any IndexModel)? {
    guard let model = known[number] else { throw SQLError(.internalError, "the model of an index was not read") }
    return model
  }

  package mutating func set(_ model: (any IndexModel)?, ofPartition number: Int16) { known[number] = .some(model) }

  /// The entries that hold a model.
  package static func entries(
    holding bytes: [UInt8], ofPartition number: Int16, of index: IndexDescriptor, on table: TableDescriptor
  ) -> [Row] {
    let prefix = index.prefix(ofPartition: number)
    let owner = prefix + Row(nulls: table.keyPositions.count - prefix.count)
    return stride(from: 0, to: bytes.count, by: bytesPerEntry).enumerated().map { place, start -> Row in
      let term = [mark, UInt8(truncatingIfNeeded: place >> 8), UInt8(truncatingIfNeeded: place)]
      return prefix + [.bytes(term)] + owner + [.bytes(Array(bytes[start...].prefix(bytesPerEntry)))]
    }
  }

  /// Whether an entry of an index with models is part of one.
  package static func isPart(_ entry: Row, in index: IndexDescriptor) -> Bool {
    if case .bytes(let term) = entry[index.leadingKeyCount] { term.first == mark } else { false }
  }

  /// The terms of the entries of rows.
  package static let termsOfRows = TermRange(first: [], last: [mark])
}

extension IndexDescriptor {
  /// Of an inverted index: what stands before the terms of a partition.
  package func prefix(ofPartition number: Int16) -> Row { leadingKeyCount == 0 ? [] : [.int2(number)] }

  /// - Parameter values: an entry, or the values of the keys.
  package func partition(in values: Row) -> Int16 {
    if leadingKeyCount > 0, case .int2(let number) = values[0] { number } else { 0 }
  }
}

extension TableDescriptor {
  /// The partition of a row, as `IndexModels` numbers them.
  package func partition(of row: Row) -> Int16 {
    if let place = partitionPosition, case .int2(let number) = row[place] { number } else { 0 }
  }

  /// The partitions whose rows have entries in an index, as `IndexModels` numbers them.
  package func partitions(in index: IndexDescriptor) -> [Int16] {
    partitioning == nil ? [0] : (liveNumbers ?? []).filter { self.index(index, covers: $0) }.sorted()
  }
}
