import Keys
import Values

/// A unique index that holds over the partitions of its table, although its keys do not tell a row's partition.
///
/// It is stored as any index of a partitioned table: each partition has the entries of its own rows. So a duplicate is an entry with the
/// same values under the number of another partition, a *rival*.
package struct GlobalKey: Sendable {
  package let index: IndexDescriptor
  package let relation: TableDescriptor
  /// Of the partitions that it covers, ascending. There are at least two.
  package let numbers: [Int16]

  /// The storage parameter that declares one.
  package static let parameter = "global"

  /// Nil for any other index, and where no entry can have a rival.
  package init?(_ index: IndexDescriptor, of table: TableDescriptor, in catalog: CatalogSnapshot) {
    guard table.partitioning != nil, index.isGlobal, let relation = catalog.tables[index.relation] else { return nil }
    self.index = index
    self.relation = relation
    numbers = table.partitionNumbers(of: index)
    if numbers.count < 2 { return nil }
  }

  /// Bytes that an entry has in common with just its rivals; nil where a NULL makes it differ from all others.
  package func identity(of entry: Row) throws(SQLError) -> [UInt8]? {
    Self.canHaveRivals(entry) ? try key(of: entry, inPartition: numbers[0]) : nil
  }

  /// The keys at which rivals of some entries would lie.
  package func rivals(of entries: some Sequence<Row>) throws(SQLError) -> KeySelection {
    var keys: Set<[UInt8]> = []
    for entry in entries where Self.canHaveRivals(entry) {
      let own = relation.partitionNumber(of: entry)
      for number in numbers where number != own { keys.insert(try key(of: entry, inPartition: number)) }
    }
    return .points(keys.sorted(by: KeyRange.isLess))
  }

  /// Those of some entries that have a rival among others.
  package func duplicates(among entries: some Sequence<Row>, meeting others: [Row]) throws(SQLError) -> [Row] {
    if others.isEmpty { return [] }
    var holders: [[UInt8]: Set<Int16?>] = [:]
    for other in others {
      if let identity = try identity(of: other) {
        holders[identity, default: []].insert(relation.partitionNumber(of: other))
      }
    }
    var found: [Row] = []
    for entry in entries {
      guard let identity = try identity(of: entry), let numbers = holders[identity] else { continue }
      if numbers != [relation.partitionNumber(of: entry)] { found.append(entry) }
    }
    return found
  }

  /// Divides entries so that the rivals of each part fit into one request.
  package func parts(of entries: [Row]) -> [ArraySlice<Row>] {
    let count = max(1, Self.rivalsPerRequest / (numbers.count - 1))
    return stride(from: 0, to: entries.count, by: count).map { entries[$0...].prefix(count) }
  }

  private static let rivalsPerRequest = 4_000

  /// An entry ends with its tie (`IndexLayout`).
  private static func canHaveRivals(_ entry: Row) -> Bool {
    if case .bytes(let tie)? = entry.last { tie.isEmpty } else { false }
  }

  private func key(of entry: Row, inPartition number: Int16) throws(SQLError) -> [UInt8] {
    var values = relation.keyPositions.map { entry[$0] }
    values[0] = .int2(number)
    return try relation.documentKey(keyValues: values)
  }
}

extension TableDescriptor {
  /// Those of the partitions that an index covers, ascending.
  package func partitionNumbers(of index: IndexDescriptor) -> [Int16] {
    guard let live = liveNumbers else { preconditionFailure("\(name) does not list its partitions") }
    return (scope(of: index).map { live.intersection($0.numbers) } ?? live).sorted()
  }
}

extension IndexMethod {
  /// Whether it says `WITH (global)`.
  package var isGlobal: Bool { options.contains(Self.globalOption) }

  /// The one spelling that is stored.
  package static let globalOption = GlobalKey.parameter + "=true"
}

extension IndexDescriptor {
  /// Whether it is declared unique over all partitions (`GlobalKey`).
  package var isGlobal: Bool { method?.isGlobal ?? false }
}

extension CatalogSnapshot {
  package func globalKeys(of table: TableDescriptor) -> [GlobalKey] {
    table.indexes.compactMap { GlobalKey($0, of: table, in: self) }
  }
}
