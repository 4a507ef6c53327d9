import MVCC
import Operations
import Schema
import Tablet
import Values

/// Whether an index has exactly the entries that its table's rows call for. The two come in different orders, so a first pass only
/// sums hashes in buckets. If a bucket's sums differ, a second pass keeps that bucket's entries, to name one.
struct IndexComparison {
  let relation: TableDescriptor
  private let index: IndexDescriptor
  private let table: TableDescriptor
  private let models: IndexModels
  private let evaluator: any RelationEvaluator
  private let codec: RowCodec
  /// The hashes of expected entries, less those of found ones.
  private var sums = [UInt](repeating: 0, count: 4_096)
  private var (expectedCount, foundCount) = (0, 0)
  /// The bucket of the second pass.
  private var focus: Int?
  private var missing: [[UInt8]: Row] = [:]
  private var surplus: Row?

  /// A row may have thousands of entries in an inverted index.
  private static let rowsAtOnce = 64

  init(
    of index: IndexDescriptor, relation: TableDescriptor, on table: TableDescriptor, models: IndexModels,
    by evaluator: any Evaluator
  ) {
    self.relation = relation
    self.index = index
    self.table = table
    self.models = models
    self.evaluator = evaluator.prepare(table)
    codec = RowCodec(table: relation)
  }

  mutating func expect(entriesOf rows: [Row]) throws(SQLError) {
    for start in stride(from: 0, to: rows.count, by: Self.rowsAtOnce) {
      for entry in try evaluator.entries(of: Array(rows[start...].prefix(Self.rowsAtOnce)), in: index, by: models) {
        let (bytes, hash, bucket) = try digest(entry)
        if focus == nil {
          sums[bucket] &+= hash
          expectedCount += 1
        } else if bucket == focus {
          missing[bytes] = entry
        }
      }
    }
  }

  /// Comes after all rows of the table.
  mutating func find(_ entries: [Row]) throws(SQLError) {
    let hasModels = index.nearest != nil
    for entry in entries where !(hasModels && IndexModels.isPart(entry, in: index)) {
      let (bytes, hash, bucket) = try digest(entry)
      if focus == nil {
        sums[bucket] &-= hash
        foundCount += 1
      } else if bucket == focus, missing.removeValue(forKey: bytes) == nil {
        surplus = entry
      }
    }
  }

  /// Ends the first pass.
  /// - Returns: whether there is a difference, and so a second pass.
  mutating func focusOnDifference() -> Bool {
    focus = sums.firstIndex { $0 != 0 }
    return focus != nil
  }

  /// After the second pass.
  func finding(in catalog: CatalogSnapshot) -> String {
    let positions = index.layout(of: table).primaryKeyPositions
    func key(_ entry: Row) -> String {
      table.shownKey(table.keyPositions, Array(entry[positions]), in: catalog)
    }
    let example =
      missing.values.map(key).min().map { " \($0) lacks its entry." }
      ?? surplus.map { " \(key($0)) has an entry that no row calls for." }
    return "index \"\(index.name)\" differs from its table: it has \(foundCount) entries, and the rows call for "
      + "\(expectedCount).\(example ?? "")"
  }

  private func digest(_ entry: Row) throws(SQLError) -> (bytes: [UInt8], hash: UInt, bucket: Int) {
    var bytes: [UInt8] = []
    try codec.encode(entry, into: &bytes)
    var hasher = Hasher()
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    let hash = UInt(bitPattern: hasher.finalize())
    return (bytes, hash, Int(hash % UInt(sums.count)))
  }
}
