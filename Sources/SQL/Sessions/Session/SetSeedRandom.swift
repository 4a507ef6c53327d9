import Values

/// The numbers of `random()` after `setseed`, which are those of PostgreSQL 15: xoroshiro128** (Blackman and Vigna), seeded by SplitMix64.
struct SetSeedRandom {
  private var state: (UInt64, UInt64)

  init(_ seed: Double) throws(SQLError) {
    guard (-1...1).contains(seed) else {
      let shown = TextFormat.text(.float8(seed), as: .float8)
      throw SQLError(.invalidParameterValue, "setseed parameter \(shown) is out of allowed range [-1,1]")
    }
    let start = UInt64(bitPattern: Int64(seed * (0x1p52 - 1)))
    func mixed(_ step: UInt64) -> UInt64 {
      var value = start &+ step &* 0x9e37_79b9_7f4a_7c15
      value = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
      value = (value ^ value >> 27) &* 0x94d0_49bb_1331_11eb
      return value ^ value >> 31
    }
    state = (mixed(1), mixed(2))
  }

  /// At least 0, and less than 1.
  mutating func next() -> Double {
    func rotated(_ value: UInt64, _ count: UInt64) -> UInt64 { value << count | value >> (64 - count) }
    let (first, both) = (state.0, state.0 ^ state.1)
    let shifted = both << 16
    state = (rotated(first, 24) ^ both ^ shifted, rotated(both, 37))
    return Double((rotated(first &* 5, 7) &* 9) >> 12) * 0x1p-52
  }
}

extension SQLSession {
  /// Plans of another generation are stale. After `setseed` the session computes `random()`, not the tablets.
  var planGeneration: Int { seededRandom == nil ? settings.generation : ~settings.generation }
}
