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

  private func hasIntents(in range: KeyRange) throws(StorageError) -> Bool {
    if range.isEmpty { return false }
    let cursor = try cursor(.intents, lower: range.lower, upper: range.upper, pointPrefix: nil)
    return cursor.isValid
  }

  /// The ranges before and behind a tablet's keys in which there are rows or intents.
  fileprivate func foreignRanges(beside bounds: KeyRange) -> [KeyRange] {
    // What lies before all rows is the tablet's own.
    let end = KeyRange.isLess(bounds.upper, KeyRange.firstRow) ? KeyRange.firstRow : bounds.upper
    return [KeyRange(lower: KeyRange.firstRow, upper: bounds.lower), KeyRange(lower: end, upper: [0xff])]
      .filter { (try? firstDocument(in: $0)) != nil || (try? hasIntents(in: $0)) == true }
  }

  /// Removes most rows outside of a tablet's keys, and rewrites nothing. Blocks.
  func trimFiles(to bounds: KeyRange) throws(StorageError) {
    setBounds(lower: bounds.lower, upper: bounds.upper)
    try dropForeignFiles()
  }

  /// Removes all of them. Blocks.
  func trim(to bounds: KeyRange) throws(StorageError) {
    try trimFiles(to: bounds)
    for range in foreignRanges(beside: bounds) { try compact(lower: range.lower, upper: range.upper) }
  }
}

extension TabletReplica {
  /// The keys to which its store is to be trimmed; nil where it has no foreign rows, or still needs them.
  var boundsToTrimTo: KeyRange? {
    let catalog = environment.catalog.current
    guard descriptor.parent != nil || !cuts.isEmpty, let store, let tablet = catalog.tablets[id],
      // A catalog that is behind the tablet's log may not know yet which keys it has got by a merge.
      !tablet.bounds.isEmpty, !store.foreignRanges(beside: tablet.bounds).isEmpty,
      // A replica that is behind has yet to make one of the new tablet from these rows.
      !catalog.tablets.values.contains(where: { hasYetToMake($0) })
    else { return nil }
    return tablet.bounds
  }
}

extension TabletHost {
  package var tabletsWithForeignRows: [TabletID] { replicas.values.filter { $0.boundsToTrimTo != nil }.map(\.id) }
}
