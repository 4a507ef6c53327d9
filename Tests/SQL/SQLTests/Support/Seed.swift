import Foundation
import TestSupport

/// A seed for one run of a property; `SEED=…` replays a single one.
struct Seed: Sendable, CustomStringConvertible {
  var value: UInt64
  var description: String { "SEED=\(value)" }

  static func sample(_ count: Int) -> [Seed] {
    if let given = ProcessInfo.processInfo.environment["SEED"].flatMap({ UInt64($0) }) { return [Seed(value: given)] }
    return TestSupport.Seed.numbers(count).map(Seed.init)
  }
}

/// SplitMix64 as Swift's generator.
struct SeededGenerator: RandomNumberGenerator {
  private let source: SeededSource
  init(_ seed: Seed) { source = SeededSource(seed.value) }
  mutating func next() -> UInt64 { source.next() }
}
