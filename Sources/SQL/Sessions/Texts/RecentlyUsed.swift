/// A dictionary of bounded weight that keeps what was used lately. When its younger half is full, it drops the older one.
struct RecentlyUsed<Key: Hashable, Value> {
  private var young: [Key: (value: Value, weight: Int)] = [:]
  private var old: [Key: (value: Value, weight: Int)] = [:]
  private var youngWeight = 0
  private let weightMax: Int

  init(weightMax: Int) { self.weightMax = weightMax }

  mutating func value(of key: Key) -> Value? {
    if let found = young[key] { return found.value }
    guard let found = old[key] else { return nil }
    set(found.value, of: key, weight: found.weight)
    return found.value
  }

  mutating func set(_ value: Value, of key: Key, weight: Int) {
    old[key] = nil
    youngWeight -= young.removeValue(forKey: key)?.weight ?? 0
    if youngWeight + weight > weightMax / 2 { (old, young, youngWeight) = (young, [:], 0) }
    young[key] = (value, weight)
    youngWeight += weight
  }

  mutating func removeAll() { (old, young, youngWeight) = ([:], [:], 0) }
}

extension RecentlyUsed: Sendable where Key: Sendable, Value: Sendable {}
