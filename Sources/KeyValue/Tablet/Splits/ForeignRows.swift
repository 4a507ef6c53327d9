import Keys
import Schema
import Storage

// After a split the stores of both tablets have all rows. Those of the other tablet are *foreign*: they may follow another rule
// by now, so they are removed soon, and no checkpoint takes them to another node.

extension KeyRange {
  /// No key of a relation lies before it.
  static let firstRow: [UInt8] = [0, 0, 0, 1]
}

extension Store {
  func firstDocument(in range: KeyRange) throws(StorageError) -> [UInt8]? {
    if range.isEmpty { return nil }
    let cursor = try cursor(.regular, lower: range.lower, upper: range.upper, pointPrefix: nil)
    return cursor.isValid ? VersionedKey.split(cursor.key)?.document : nil
  }

  private func hasKeys(_ family: ColumnFamily, in range: KeyRange) throws(StorageError) -> Bool {
    let cursor = try cursor(family, lower: range.lower, upper: range.upper, pointPrefix: nil)
    return cursor.isValid
  }

  /// The ranges beside a tablet's keys in which there are rows or intents. In a colocation group they lie in all files, so one range
  /// covers them.
  fileprivate func foreignRanges(beside bounds: TabletSpan) throws(StorageError) -> [KeyRange] {
    var found: [KeyRange] = []
    for family in ColumnFamily.allCases {
      for range in try ranges(beside: bounds, in: family) where try hasKeys(family, in: range) {
        if bounds.group != nil { return [bounds.hull] }
        found.append(range)
      }
    }
    return found.merged
  }

  /// Removes most rows outside of a tablet's keys, and rewrites nothing. Blocks.
  func trimFiles(to bounds: TabletSpan) throws(StorageError) {
    setBounds(bounds)
    try dropForeignFiles()
  }

  /// Removes all of them. Blocks.
  func trim(to bounds: TabletSpan) throws(StorageError) {
    try trimFiles(to: bounds)
    for range in try foreignRanges(beside: bounds) { try compact(lower: range.lower, upper: range.upper) }
  }
}

extension TabletReplica {
  /// The keys to which its store is to be trimmed; nil where it has no foreign rows, or still needs them.
  var boundsToTrimTo: TabletSpan? {
    let catalog = environment.catalog.current
    guard descriptor.parent != nil || !cuts.isEmpty, let store, let tablet = catalog.tablets[id],
      // A catalog that is behind the tablet's log may not know yet which keys it has got by a merge.
      !tablet.bounds.isEmpty, foundTrimmed.map({ $0 != (storeName, tablet.bounds) }) ?? true,
      let foreign = try? store.foreignRanges(beside: tablet.bounds), !foreign.isEmpty || tablet.group != nil,
      // A replica that is behind has yet to make one of the new tablet from these rows.
      !catalog.tablets.values.contains(where: { hasYetToMake($0) })
    else { return nil }
    guard foreign.isEmpty else { return tablet.bounds }
    // The search looks at each member of the group, so it is not repeated.
    if unwritten == nil { foundTrimmed = (storeName, tablet.bounds) }
    return nil
  }
}

extension TabletHost {
  package var tabletsWithForeignRows: [TabletID] { replicas.values.filter { $0.boundsToTrimTo != nil }.map(\.id) }
}
