import Keys

/// Since when tablets are in some state, as this leader of the catalog knows. The next leader begins to count anew.
struct TabletAges {
  private var since: [TabletID: UInt64] = [:]

  /// - Parameter tablets: all that are in that state now.
  mutating func olderThan(_ age: UInt64, among tablets: [TabletID], now: UInt64) -> [TabletID] {
    since = Dictionary(uniqueKeysWithValues: tablets.map { ($0, since[$0] ?? now) })
    return tablets.filter { since[$0].map { now - $0 >= age } ?? false }
  }
}
