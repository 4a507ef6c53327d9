import Keys
import Schema
import Tablet

/// What a serializable transaction has read of one tablet. Many small reads of a relation are kept as a few large ones: that
/// can only find conflicts where there are none, never miss one.
package struct ReadSelections: Sendable {
  private struct Reads {
    var selections: [KeySelection] = []
    var keyCount = 0
  }

  /// By what the tablet has of the relation that was read.
  private var reads: [KeyRange: Reads] = [:]
  private static let keysMax = 1_000

  package init() {}

  package var selections: [KeySelection] {
    reads.sorted { KeyRange.isLess($0.key.lower, $1.key.lower) }.flatMap(\.value.selections)
  }

  /// What `add` has kept.
  var entries: [(whole: KeyRange, selection: KeySelection)] {
    reads.sorted { KeyRange.isLess($0.key.lower, $1.key.lower) }.flatMap { whole, known in
      known.selections.map { (whole, $0) }
    }
  }

  /// - Parameter whole: all that the tablet has of the relation.
  package mutating func add(_ selection: KeySelection, within whole: KeyRange) {
    var known = reads.removeValue(forKey: whole) ?? Reads()
    defer { reads[whole] = known }
    if known.keyCount > Self.keysMax || known.selections.contains(selection) { return }
    switch selection {
    case .points(let keys): known.keyCount += keys.count
    case .ranges(let ranges): known.keyCount += ranges.count
    }
    if known.keyCount > Self.keysMax {
      known.selections = [.ranges([whole])]
    } else {
      known.selections.append(selection)
    }
  }
}

/// All that a serializable transaction has read, by the tablets that validate it.
struct ReadSet {
  private(set) var selections: [TabletID: [KeySelection]]

  init(_ reads: [TabletID: ReadSelections]) { selections = reads.mapValues(\.selections) }

  var tablets: [TabletID] { selections.keys.sorted() }

  mutating func add(_ selection: KeySelection, in tablet: TabletID) {
    selections[tablet, default: []].append(selection)
  }

  /// Forgets the reads that begin outside of these ranges.
  mutating func keep(within ranges: [KeyRange]) {
    selections = selections.compactMapValues { all in
      let kept = all.filter { $0.firstKey.map { key in ranges.contains { $0.contains(key) } } ?? false }
      return kept.isEmpty ? nil : kept
    }
  }

  /// Replaces the reads of an index that was dropped by a read of its whole table, as PostgreSQL does with predicate locks.
  mutating func widenReadsOfDroppedIndexes(since snapshot: HybridTime, in catalog: CatalogSnapshot) {
    guard catalog.lastRetired > snapshot else { return }
    var widened: [TableID: TableDescriptor] = [:]
    selections = selections.compactMapValues { all in
      let kept = all.filter { selection in
        guard let key = selection.firstKey, let table = catalog.table(ofDroppedIndexWith: key, since: snapshot) else {
          return true
        }
        widened[table.id] = table
        return false
      }
      return kept.isEmpty ? nil : kept
    }
    for (_, table) in widened.sorted(by: { $0.key < $1.key }) {
      for storage in table.storages {
        for part in catalog.map.parts(of: storage.wholeRange) { add(.ranges([part.range]), in: part.tablet) }
      }
    }
  }

  /// Assigns the keys that splits and merges have moved to the tablets that have them now, with all their versions.
  /// - Returns: whether there were any.
  @discardableResult
  mutating func follow(_ catalog: CatalogSnapshot) -> Bool {
    var moved: [TabletID: [KeySelection]] = [:]
    for id in tablets {
      for selection in selections[id] ?? [] {
        guard let end = catalog.tablets[id]?.upper, selection.reaches(end) else {
          moved[id, default: []].append(selection)
          continue
        }
        switch selection {
        case .points(let keys):
          for (tablet, keys) in Dictionary(grouping: keys, by: { catalog.map.tablet(of: $0) ?? id }) {
            moved[tablet, default: []].append(.points(keys))
          }
        case .ranges(let ranges):
          for (tablet, parts) in Dictionary(grouping: ranges.flatMap(catalog.map.parts(of:)), by: \.tablet) {
            moved[tablet, default: []].append(.ranges(parts.map(\.range)))
          }
        }
      }
    }
    defer { selections = moved }
    return moved != selections
  }
}

extension CatalogSnapshot {
  /// - Returns: nil also where the table has lost or got rows in another way than by writes, which its versions would not show.
  fileprivate func table(ofDroppedIndexWith key: [UInt8], since snapshot: HybridTime) -> TableDescriptor? {
    let later = retired.values.filter { $0.until > snapshot }.map(\.relation)
    guard let index = later.first(where: { $0.holds(StorageID(startOf: key)) }), tables[index.id] == nil,
      let table = index.indexedTable.flatMap({ tables[$0] }), table.readableFrom <= snapshot,
      !later.contains(where: { $0.id == table.id }), !parentsOfAttached(since: snapshot).contains(table.id)
    else { return nil }
    return table
  }
}

extension KeySelection {
  /// Of a selection whose ranges each lie in one storage.
  var byStorage: [StorageID: KeySelection] {
    switch self {
    case .points(let keys): Dictionary(grouping: keys) { StorageID(startOf: $0) }.mapValues { .points($0) }
    case .ranges(let ranges): Dictionary(grouping: ranges) { StorageID(startOf: $0.lower) }.mapValues { .ranges($0) }
    }
  }
}
