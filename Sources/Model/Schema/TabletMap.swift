import Coding
import Keys

/// Which tablet has which keys: ranges in key order that cover the key space, so that each key has one tablet.
///
/// It follows from the tablets' ranges. Where those of two tablets overlap the one has the keys that was made for them: one that
/// relations share has all that no other tablet was made for. Of two that were, it is the newer one.
/// The tablets of a colocation group have a range in each of its members (`GroupMap`).
package struct TabletMap: Sendable {
  package struct Part: Hashable, Sendable {
    package var range: KeyRange
    package var tablet: TabletID
    package init(range: KeyRange, tablet: TabletID) {
      self.range = range
      self.tablet = tablet
    }
  }

  /// Those outside of colocation groups. Each begins where the one before it ends.
  package let parts: [Part]
  private let groups: [GroupID: GroupMap]
  private let members: @Sendable (GroupID) -> [StorageID]

  /// - Parameter members: the storages of a group, in order. It is asked only for a range that reaches beyond the group.
  package init(
    _ tablets: some Sequence<TabletDescriptor>, members: @escaping @Sendable (GroupID) -> [StorageID] = { _ in [] }
  ) {
    var starting: [TabletDescriptor] = []
    var grouped: [GroupID: [TabletDescriptor]] = [:]
    for tablet in tablets where !tablet.bounds.isEmpty {
      if let group = tablet.group { grouped[group, default: []].append(tablet) } else { starting.append(tablet) }
    }
    self.members = members
    groups = Dictionary(uniqueKeysWithValues: grouped.map { ($0, GroupMap($0, $1)) })
    starting.sort { KeyRange.isLess($0.lower, $1.lower) }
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
  package func tablet(of key: [UInt8]) -> TabletID? {
    if let group = GroupID(startOf: key) { return groups[group]?.tablet(of: key) }
    return part(with: key)?.tablet
  }

  /// In the order of their hashes.
  package func tablets(of group: GroupID) -> [TabletID] { groups[group]?.tablets.map(\.id) ?? [] }

  package func part(with key: [UInt8]) -> Part? {
    if let group = GroupID(startOf: key) { return groups[group]?.part(with: key) }
    let index = index(of: key)
    return index < parts.count && parts[index].range.contains(key) ? parts[index] : nil
  }

  /// What each tablet has of a range, in key order. In a colocation group no part has keys of two members.
  package func parts(of range: KeyRange) -> [Part] {
    var found: [Part] = []
    if range.isEmpty { return found }
    let first = StorageID(startOf: range.lower)
    if let group = first.group, first.index > 0, GroupID(startOf: range.upper) == group {
      let last = group.storage(of: range.upper).index
      for number in first.index...last where number < last || range.upper.count > PrimaryKey.storageIDSize {
        groups[group]?.addParts(of: range, in: group.storage(number), to: &found)
      }
      return found
    }
    for part in parts[index(of: range.lower)...] {
      guard KeyRange.isLess(part.range.lower, range.upper) else { break }
      let shared = part.range.intersection(range)
      if !shared.isEmpty { found.append(Part(range: shared, tablet: part.tablet)) }
    }
    guard KeyRange.isLess(Self.startOfGroups, range.upper) else { return found }
    for group in groups.keys.sorted() {
      for member in members(group).overlapping(range) { groups[group]?.addParts(of: range, in: member, to: &found) }
    }
    return found
  }

  private static let startOfGroups = GroupID(drawn: 0).keys.lower

  /// Of the last part that begins at or before a key; of the first one where none does.
  private func index(of key: [UInt8]) -> Int {
    binarySearch(in: 1..<max(1, parts.count)) { !KeyRange.isLess(key, parts[$0].range.lower) } - 1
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
