import Coding
import Keys

/// Which tablet has which keys of one colocation group. The parts of a member are computed: there may be hundreds of members.
struct GroupMap: Sendable {
  private let group: GroupID
  /// In order.
  let tablets: [(id: TabletID, span: TabletSpan)]

  init(_ group: GroupID, _ tablets: [TabletDescriptor]) {
    self.group = group
    self.tablets = tablets.map { (id: $0.id, span: $0.bounds) }.sorted { KeyRange.isLess($0.span.lower, $1.span.lower) }
  }

  func tablet(of key: [UInt8]) -> TabletID? {
    guard HashBound.hash(at: key) == nil else { return part(with: key)?.tablet }
    let position = TabletSpan.position(of: key)
    let (id, span) = tablets[index(of: position)]
    return KeyRange(lower: span.lower, upper: span.upper).contains(position) ? id : nil
  }

  func part(with key: [UInt8]) -> TabletMap.Part? {
    let (index, range) = first(from: key, in: group.storage(of: key))
    return range.contains(key) ? TabletMap.Part(range: range, tablet: tablets[index].id) : nil
  }

  /// Adds what each tablet has of a member's keys in a range.
  func addParts(of range: KeyRange, in member: StorageID, to found: inout [TabletMap.Part]) {
    let start = StorageID(startOf: range.lower) == member ? range.lower : member.keyPrefix
    var (index, own) = first(from: start, in: member)
    while true {
      let shared = own.intersection(range)
      if !shared.isEmpty { found.append(TabletMap.Part(range: shared, tablet: tablets[index].id)) }
      index += 1
      guard index < tablets.count, KeyRange.isLess(own.upper, range.upper) else { return }
      own = tablets[index].span.keys(in: member)
    }
  }

  /// The last tablet whose keys in a member begin at or before a key, with these keys.
  private func first(from key: [UInt8], in member: StorageID) -> (index: Int, keys: KeyRange) {
    var index = index(of: TabletSpan.position(of: key))
    while true {
      let keys = tablets[index].span.keys(in: member)
      // A key that ends in the middle of a hash has the position of a later one.
      guard index > 0, KeyRange.isLess(key, keys.lower) else { return (index, keys) }
      index -= 1
    }
  }

  /// Of the last tablet that begins at or before a position; of the first one where none does.
  private func index(of position: [UInt8]) -> Int {
    binarySearch(in: 1..<max(1, tablets.count)) { !KeyRange.isLess(position, tablets[$0].span.lower) } - 1
  }
}
