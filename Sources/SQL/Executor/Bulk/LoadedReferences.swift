import Coding
import Operations
import Schema
import Values

/// Checks one foreign key for the rows of a load. It sorts their values in the order of the referenced keys, and then looks each key
/// up once.
final class LoadedReferences {
  /// The values of some columns, with the first row that has them.
  private typealias Reference = (values: [UInt8], ordinal: Int)

  let key: ForeignKey
  private let table: TableDescriptor
  /// The columns that the check and its error read.
  private let positions: [Int]
  /// Only for the order: the referenced table may get other keys while the rows come.
  private let order: ReferencedKeys
  private let sorter: RecordSorter
  private var values = ByteWriter()
  /// Those that were added or taken last.
  private var lastValues: [UInt8] = []

  /// With more distinct values the check locks the referenced table, and not its rows.
  private static let lockedRowsMax = 100_000
  private static let checkedAtOnce = 4_000

  init(_ key: ForeignKey, of table: TableDescriptor, in catalog: CatalogSnapshot, _ limits: ExecutionLimits)
    throws(SQLError)
  {
    self.key = key
    self.table = table
    positions = key.columns + [table.partitionPosition].compactMap(\.self)
    order = try ReferencedKeys(of: key, on: table, in: catalog)
    sorter = RecordSorter(limits)
  }

  func add(_ row: Row, ordinal: Int) {
    values.bytes.removeAll(keepingCapacity: true)
    for position in positions { values.write(row[position]) }
    if values.bytes == lastValues { return }
    swap(&values.bytes, &lastValues)
    do throws(SQLError) {
      guard let referenced = try order.documentKey(referredToBy: row) else { return }
      sorter.add(key: referenced[...], row: lastValues, ordinal: ordinal)
    } catch {
      // The check raises this error again, unless another one comes first.
      sorter.add(key: [], row: lastValues, ordinal: ordinal)
    }
  }

  /// - Returns: false where it can take no more.
  func makeRoom() async throws(SQLError) -> Bool { try await sorter.makeRoom() }

  /// That of the first row of the input which has one.
  /// - Parameters:
  ///   - find: runs a read of referenced keys, and keeps these from going away.
  ///   - lockTable: is called before reads of very many keys.
  func firstViolation(
    in transaction: any Transaction, find: (TableRead) async throws(SQLError) -> [Row],
    lockTable: () async throws(SQLError) -> Void
  ) async throws(SQLError) -> LoadFailure? {
    var first: LoadFailure?
    lastValues = []
    while case let references = try await nextReferences(), !references.isEmpty {
      if references.count > Self.lockedRowsMax { try await lockTable() }
      for start in stride(from: 0, to: references.count, by: Self.checkedAtOnce) {
        let earlier = references[start...].prefix(Self.checkedAtOnce).filter { $0.ordinal < first?.ordinal ?? .max }
        first = try await firstViolation(among: earlier, in: transaction.catalog, find: find) ?? first
      }
    }
    return first
  }

  /// Up to a few more than `lockedRowsMax`; none at the end.
  private func nextReferences() async throws(SQLError) -> [Reference] {
    var references: [Reference] = []
    while references.count <= Self.lockedRowsMax, let buffer = try await sorter.next() {
      defer { extendLifetime(buffer) }
      var offset = 0
      while offset < buffer.byteCount {
        let record = buffer.record(at: offset)
        offset += record.byteCount
        if record.row.elementsEqual(lastValues) { continue }
        lastValues = Array(record.row)
        references.append((lastValues, record.ordinal))
      }
    }
    return references
  }

  private func firstViolation(
    among references: [Reference], in catalog: CatalogSnapshot, find: (TableRead) async throws(SQLError) -> [Row]
  ) async throws(SQLError) -> LoadFailure? {
    var keys = try ReferencedKeys(of: key, on: table, in: catalog)
    var added: [(row: Row, ordinal: Int)] = []
    var refused: LoadFailure?
    for (values, ordinal) in references.sorted(by: { $0.ordinal < $1.ordinal }) where refused == nil {
      let row = try row(of: values)
      do { try keys.add(row) } catch { refused = LoadFailure(error: error, ordinal: ordinal) }
      added.append((row, ordinal))
    }
    guard let read = keys.read, let absent = try keys.absent(from: try await find(read)).first else { return refused }
    let ordinal = added.first { $0.row.isIdentical(to: absent) }?.ordinal ?? 0
    return LoadFailure(error: keys.missing(for: absent), ordinal: ordinal)
  }

  private func row(of values: [UInt8]) throws(SQLError) -> Row {
    var row = Row(nulls: table.columns.count)
    do throws(CodingError) {
      let read = try Datum.all(in: values)
      guard read.count == positions.count else { throw .truncated }
      for (position, value) in zip(positions, read) { row[position] = value }
    } catch {
      throw SQLError(.dataCorrupted, "a sorted key cannot be read: \(error)")
    }
    return row
  }
}
