import Coding
import Keys
import Operations
import Schema
import Values

/// Cuts selections and rows by the tablets that hold their relation. It looks only at the tablets from their first key to their last.
package struct TabletShares {
  private let relation: TableDescriptor
  private let catalog: CatalogSnapshot
  /// No search goes there: the rows that are left belong to no partition.
  private let dropped: [KeyRange]
  /// Whether keys of other relations lie between its storages.
  private let isScattered: Bool

  package init(of relation: TableDescriptor, in catalog: CatalogSnapshot) {
    (self.relation, self.catalog) = (relation, catalog)
    (dropped, isScattered) = (catalog.rangesOfDroppedPartitions(in: relation), relation.hasPartitionStorages)
  }

  /// In key order. They have at least the relation's keys within a range.
  package func parts(around keys: KeyRange?) -> [RelationPart] {
    guard let keys, !isScattered, relation.isStored else { return catalog.parts(of: relation) }
    let near = catalog.map.parts(of: keys.intersection(relation.wholeRange)).compactMap { part in
      catalog.tablets[part.tablet].map { RelationPart(tablet: $0, range: part.range) }
    }
    return near.isEmpty ? catalog.parts(of: relation) : near
  }

  /// The tablet of one key, where it takes no list of parts to find it.
  func tablet(of key: [UInt8]) -> TabletDescriptor? {
    guard dropped.isEmpty, relation.isStored, relation.holds(key) else { return nil }
    return catalog.map.tablet(of: key).flatMap { catalog.tablets[$0] }
  }

  /// The tablet that has all rows of an insert, or all keys of another mutation, if there is one.
  package func soleTablet(of mutation: Mutation) throws(SQLError) -> TabletDescriptor? {
    if let whole = catalog.map.part(with: relation.wholeRange.lower), relation.allKeys.isWithin([whole.range]) {
      return catalog.tablets[whole.tablet]
    }
    switch mutation {
    case .insert(let rows, _):
      let shares = try InsertShares(rows, of: relation, shares: self).shares
      return shares.count == 1 ? shares[0].tablet : nil
    case .delete(let selection, _), .update(let selection, _, _):
      let shares = shares(of: selection)
      return shares.count == 1 && shares[0].selection == selection ? shares[0].tablet : nil
    }
  }

  /// What each tablet has of a selection, in key order; tablets that have nothing of it are left out.
  package func shares(of selection: KeySelection) -> [(tablet: TabletDescriptor, selection: KeySelection)] {
    if case .points(let keys) = selection, keys.count == 1, let tablet = tablet(of: keys[0]) {
      return [(tablet, selection)]
    }
    guard let hull = selection.hull, case let parts = parts(around: hull), !parts.isEmpty else { return [] }
    switch selection {
    case .points(let all):
      let keys =
        dropped.isEmpty && !isScattered
        ? all : all.filter { !dropped.contains($0) && (!isScattered || relation.holds($0)) }
      if parts.count == 1 { return keys.isEmpty ? [] : [(parts[0].tablet, .points(keys))] }
      var shares: [(TabletDescriptor, KeySelection)] = []
      var start = 0
      while start < keys.count {
        let part = parts.index(of: keys[start])
        var end = start + 1
        if part + 1 == parts.count { end = keys.count }
        while end < keys.count, KeyRange.isLess(keys[end], parts[part + 1].range.lower) { end += 1 }
        shares.append((parts[part].tablet, .points(Array(keys[start..<end]))))
        start = end
      }
      return shares
    case .ranges(var ranges):
      if isScattered, relation.isStraddled(by: selection) { ranges = ranges.flatMap(relation.ranges(within:)) }
      if !dropped.isEmpty { ranges = ranges.subtracting(dropped) }
      return parts.compactMap { part in
        let cut = ranges.map { $0.intersection(part.range) }.filter { !$0.isEmpty }
        return cut.isEmpty ? nil : (part.tablet, .ranges(cut))
      }
    }
  }
}

extension [RelationPart] {
  /// The part that holds a document key: the last one that begins at or before it.
  func index(of key: [UInt8]) -> Int {
    binarySearch(in: 1..<Swift.max(1, count)) { !KeyRange.isLess(key, self[$0].range.lower) } - 1
  }
}

extension KeySelection {
  /// One range with all of its keys; nil where it has none.
  var hull: KeyRange? {
    switch self {
    case .points(let keys): keys.last.map { KeyRange(lower: keys[0], upper: $0 + [0]) }
    case .ranges(let ranges):
      ranges.first.map { first in
        ranges.dropFirst().reduce(into: first) { hull, range in
          if KeyRange.isLess(range.lower, hull.lower) { hull.lower = range.lower }
          if KeyRange.isLess(hull.upper, range.upper) { hull.upper = range.upper }
        }
      }
    }
  }
}
