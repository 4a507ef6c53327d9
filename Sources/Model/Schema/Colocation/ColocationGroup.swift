import Keys

/// Distributed tables, and their indexes that begin with the distribution column: relations whose tablets are to have the same hash
/// bounds, nodes and leaders ("Colocation" on the page of `Catalog`).
package struct ColocationGroup: Sendable {
  /// The tablets of all relations for some hashes. A relation has several where it was split within the rows of one hash.
  package struct Range: Sendable {
    package var hashes: Swift.Range<Int>
    /// By id.
    package var tablets: [TabletID]

    /// The tablet that the others follow.
    package var guide: TabletID { tablets[0] }
  }

  package let key: ColocationKey
  /// Each table, then its indexes.
  package private(set) var relations: [TableDescriptor] = []
  /// By their hashes. They overlap while some relations lack a bound that others have.
  package private(set) var ranges: [Range] = []

  /// The first hashes of all ranges.
  package var bounds: [Int] { Set(ranges.map(\.hashes.lowerBound)).sorted() }

  /// Whether all relations have the same bounds.
  package var isAligned: Bool {
    zip(ranges, ranges.dropFirst()).allSatisfy { $0.hashes.upperBound == $1.hashes.lowerBound }
  }

  fileprivate init(_ key: ColocationKey, tables: [TableDescriptor], in catalog: CatalogSnapshot) {
    self.key = key
    var tablets: [Swift.Range<Int>: [TabletID]] = [:]
    for table in tables {
      let indexes = table.indexes.compactMap { catalog.tables[$0.relation] }.filter(table.isColocated)
      for relation in [table] + indexes {
        let parts = catalog.parts(of: relation)
        guard !parts.isEmpty, parts.allSatisfy({ $0.tablet.table != nil }) else { continue }
        relations.append(relation)
        var (end, found) = (HashBound.count, [TabletID]())
        for part in parts.reversed() {
          found.append(part.tablet.id)
          guard let start = HashBound.hash(at: part.range.lower) else { continue }
          // A tablet between two spellings of one bound has no rows.
          if start == end { continue }
          tablets[start..<end, default: []] += found
          (end, found) = (start, [])
        }
      }
    }
    ranges = tablets.map { Range(hashes: $0.key, tablets: $0.value.sorted()) }.sorted {
      ($0.hashes.lowerBound, $0.hashes.upperBound) < ($1.hashes.lowerBound, $1.hashes.upperBound)
    }
  }
}

/// All groups of one catalog.
package final class ColocationGroups: Sendable {
  /// By their oldest tables.
  package let all: [ColocationGroup]
  private let positions: [TabletID: (group: Int, range: Int)]

  fileprivate init(_ catalog: CatalogSnapshot) {
    var (keys, tables): ([ColocationKey], [ColocationKey: [TableDescriptor]]) = ([], [:])
    for table in catalog.tables.objects(.colocated) {
      guard let key = table.colocationKey else { continue }
      if tables[key] == nil { keys.append(key) }
      tables[key, default: []].append(table)
    }
    all = keys.map { ColocationGroup($0, tables: tables[$0] ?? [], in: catalog) }.filter { !$0.ranges.isEmpty }
    var positions: [TabletID: (group: Int, range: Int)] = [:]
    for (number, group) in all.enumerated() {
      for (position, range) in group.ranges.enumerated() {
        for tablet in range.tablets { positions[tablet] = (number, position) }
      }
    }
    self.positions = positions
  }

  /// Nil for a tablet that is in no group.
  package subscript(tablet: TabletID) -> (group: ColocationGroup, range: ColocationGroup.Range)? {
    positions[tablet].map { (all[$0.group], all[$0.group].ranges[$0.range]) }
  }
}

extension CatalogSnapshot {
  package var colocationGroups: ColocationGroups {
    derived.value(for: TableID(0)) { ColocationGroups(self) } ?? ColocationGroups(self)
  }

  /// Whether a tablet begins at a bound that other relations of its group have, too. A merge there would be undone.
  package func beginsAtBoundOfGroup(_ tablet: TabletDescriptor) -> Bool {
    HashBound.hash(at: tablet.lower) != nil && colocationGroups[tablet.id].map { $0.group.relations.count > 1 } ?? false
  }
}
