import Keys

/// A number of bytes for each replica of a host, as of the host's last look at it. The sum needs no look at the resting ones.
struct ReplicaBytes {
  private var counts: [TabletID: Int] = [:]
  private(set) var total = 0

  mutating func set(_ count: Int, for tablet: TabletID) {
    let former = count > 0 ? counts.updateValue(count, forKey: tablet) : counts.removeValue(forKey: tablet)
    total += count - (former ?? 0)
  }

  /// Of equal ones, that with the lowest id.
  var largest: (tablet: TabletID, count: Int)? {
    counts.max { ($0.value, $1.key) < ($1.value, $0.key) }.map { ($0.key, $0.value) }
  }
}
