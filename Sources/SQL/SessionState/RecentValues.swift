/// Numbers the values that something takes. One that it has had lately gets the same number again, and no two share one.
struct RecentValues<Value: Equatable & Sendable>: Sendable {
  /// The latest first.
  private var known: [(value: Value, number: Int)] = []
  private var count = 0

  private static var countMax: Int { 8 }

  /// Of the latest value.
  var number: Int { known.isEmpty ? 0 : known[0].number }

  mutating func take(_ value: Value) {
    if let place = known.firstIndex(where: { $0.value == value }) {
      if place > 0 { known.insert(known.remove(at: place), at: 0) }
      return
    }
    known = [(value, count)] + known.prefix(Self.countMax - 1)
    count += 1
  }
}
