import Keys

/// Which tablet has which keys: ranges in key order that cover the key space, so that each key has one tablet.
///
/// It follows from the tablets' ranges. Where those of two tablets overlap the one has the keys that was made for them: one that
/// relations share has all that no other tablet was made for. Of two that were, it is the newer one.
package struct TabletMap: Sendable {
  package struct Part: Hashable, Sendable {
    package var range: KeyRange
    package var tablet: TabletID
    package init(range: KeyRange, tablet: TabletID) {
      self.range = range
      self.tablet = tablet
    }
  }

  /// Each begins where the one before it ends.
  package let parts: [Part]

  package init(_ tablets: some Sequence<TabletDescriptor>) {
    let starting = tablets.filter { !$0.bounds.isEmpty }.sorted { KeyRange.isLess($0.lower, $1.lower) }
    let ending = starting.sorted { KeyRange.isLess($0.upper, $1.upper) }
    var parts: [Part] = []
    var open: [TabletDescriptor] = []
    var (started, ended) = (0, 0)
    while ended < ending.count {
      // Where the next tablet begins or ends.
      var cut = ending[ended].upper
      if started < starting.count, KeyRange.isLess(starting[started].lower, cut) { cut = starting[started].lower }
      if let last = parts.indices.last, parts[last].range.upper.isEmpty { parts[last].range.upper = cut }
      while ended < ending.count, ending[ended].upper == cut {
        open.removeAll { $0.id == ending[ended].id }
        ended += 1
      }
      while started < starting.count, starting[started].lower == cut {
        open.append(starting[started])
        started += 1
      }
      func rank(_ tablet: TabletDescriptor) -> (Int, TabletID) { (tablet.table == nil ? 0 : 1, tablet.id) }
      guard let newest = open.max(by: { rank($0) < rank($1) })?.id else { continue }
      if let last = parts.last, last.tablet == newest, last.range.upper == cut {
        parts[parts.count - 1].range.upper = []
      } else {
        parts.append(Part(range: KeyRange(lower: cut, upper: []), tablet: newest))
      }
    }
    self.parts = parts
  }

  /// The tablet that has a key; nil where there is none yet.
  package func tablet(of key: [UInt8]) -> TabletID? { part(with: key)?.tablet }

  package func part(with key: [UInt8]) -> Part? {
    let index = index(of: key)
    return index < parts.count && parts[index].range.contains(key) ? parts[index] : nil
  }

  /// What each tablet has of a range, in key order.
  package func parts(of range: KeyRange) -> [Part] {
    var found: [Part] = []
    for part in parts[index(of: range.lower)...] {
      guard KeyRange.isLess(part.range.lower, range.upper) else { break }
      let shared = part.range.intersection(range)
      if !shared.isEmpty { found.append(Part(range: shared, tablet: part.tablet)) }
    }
    return found
  }

  /// Of the last part that begins at or before a key; of the first one where none does.
  private func index(of key: [UInt8]) -> Int {
    var (low, high) = (0, parts.count)
    while low + 1 < high {
      let middle = (low + high) / 2
      if KeyRange.isLess(key, parts[middle].range.lower) { high = middle } else { low = middle }
    }
    return low
  }
}

/// What a tablet has of a relation.
package struct RelationPart: Sendable {
  package var tablet: TabletDescriptor
  package var range: KeyRange
  package init(tablet: TabletDescriptor, range: KeyRange) {
    self.tablet = tablet
    self.range = range
  }
}
