import Coding
import Keys
import Schema
import Tablet

/// The sizes of tables and indexes. Many relations share a tablet, so the tablet's leader measures the key range of each.
extension Gateway {
  package func relationSizes() async -> [TableID: UInt64] {
    async let own = ownRelationSizes()
    let others = await askOthers(.relationSizes) { try [TableID: UInt64](decodingStartOf: $0) }
    return others.joined().reduce(into: await own) { sizes, size in sizes[size.0, default: 0] &+= size.1 }
  }

  /// Of the tablets that this node leads.
  private func ownRelationSizes() async -> [TableID: UInt64] {
    var parts: [TabletID: [(relation: TableID, part: MeasuredRange)]] = [:]
    let catalog = catalog
    for relation in catalog.tables.values.sorted(by: { $0.id < $1.id }) where relation.isStored {
      let dead = catalog.rangesOfDroppedPartitions(in: relation)
      let found = catalog.parts(of: relation).flatMap { part in
        relation.ranges(within: part.range).subtracting(dead).map { RelationPart(tablet: part.tablet, range: $0) }
      }
      let table = relation.indexedTable.flatMap { catalog.tables[$0] } ?? relation
      let rowCount = catalog.statistics(of: table).map { $0.rowCount / Double(max(1, found.count)) }
      for part in found {
        // The rows of a partitioned table are those of its partitions.
        let partition = relation.isIndex ? nil : catalog.owner(of: part.tablet)
        parts[part.tablet.id, default: []].append(
          ((partition ?? relation).id, MeasuredRange(range: part.range, rowCount: rowCount)))
      }
    }
    var sizes: [TableID: UInt64] = [:]
    for (tablet, parts) in parts.sorted(by: { $0.key < $1.key }) {
      let host = router.tablets.host(of: tablet)
      // A few at a time, so that the loop's other work need not wait.
      for start in stride(from: 0, to: parts.count, by: Self.measuredAtOnce) {
        let some = parts[start..<min(start + Self.measuredAtOnce, parts.count)]
        guard let measured = await host.sizes(of: some.map(\.part), in: tablet) else { break }
        for (part, size) in zip(some, measured) { sizes[part.relation, default: 0] &+= size }
      }
    }
    return sizes
  }

  private static var measuredAtOnce: Int { 32 }

  func encodedRelationSizes() async -> [UInt8] { await ownRelationSizes().encoded() }
}
