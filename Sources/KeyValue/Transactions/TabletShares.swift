import Keys
import Schema
import Values

/// Cuts selections and rows by the tablets that hold their relation.
package struct TabletShares {
  /// In key order; they have all the relation's keys.
  package let parts: [RelationPart]
  /// No search goes there: the rows that are left belong to no partition.
  private let dropped: [KeyRange]
  /// Set where keys of other relations lie between its storages.
  private let scattered: TableDescriptor?

  package init(of relation: TableDescriptor, in catalog: CatalogSnapshot) {
    parts = catalog.parts(of: relation)
    dropped = catalog.rangesOfDroppedPartitions(in: relation)
    scattered = relation.hasPartitionStorages ? relation : nil
  }

  /// The part that holds a document key: the last one that begins at or before it.
  package func index(of key: [UInt8]) -> Int {
    var low = 0
    var high = parts.count
    while low + 1 < high {
      let middle = (low + high) / 2
      if KeyRange.isLess(key, parts[middle].range.lower) { high = middle } else { low = middle }
    }
    return low
  }

  /// What each tablet has of a selection, in key order; tablets that have nothing of it are left out.
  package func shares(of selection: KeySelection) -> [(tablet: TabletDescriptor, selection: KeySelection)] {
    guard !parts.isEmpty else { return [] }
    switch selection {
    case .points(let all):
      let keys =
        dropped.isEmpty && scattered == nil
        ? all : all.filter { !dropped.contains($0) && scattered?.holds($0) != false }
      if parts.count == 1 { return keys.isEmpty ? [] : [(parts[0].tablet, .points(keys))] }
      var shares: [(TabletDescriptor, KeySelection)] = []
      var start = 0
      while start < keys.count {
        let part = index(of: keys[start])
        var end = start + 1
        if part + 1 == parts.count { end = keys.count }
        while end < keys.count, KeyRange.isLess(keys[end], parts[part + 1].range.lower) { end += 1 }
        shares.append((parts[part].tablet, .points(Array(keys[start..<end]))))
        start = end
      }
      return shares
    case .ranges(var ranges):
      if let scattered, scattered.isStraddled(by: selection) { ranges = ranges.flatMap(scattered.ranges(within:)) }
      if !dropped.isEmpty { ranges = ranges.subtracting(dropped) }
      return parts.compactMap { part in
        let cut = ranges.map { $0.intersection(part.range) }.filter { !$0.isEmpty }
        return cut.isEmpty ? nil : (part.tablet, .ranges(cut))
      }
    }
  }
}
