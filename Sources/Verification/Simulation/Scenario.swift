import Runtime

/// The cluster of a seed, and what runs beside its workload.
package struct Scenario: Hashable, Sendable {
  /// Each has a flag of `apus simulate` with its name.
  package enum Option: String, CaseIterable, Sendable {
    case backups, changes, standby, progress
  }

  package static let nodeCounts = 3...7
  package static let regionCounts = 1...3

  package var nodes: Int
  package var regions: Int
  package var options: Set<Option>

  package init(nodes: Int = 3, regions: Int = 1, options: Set<Option> = []) {
    self.nodes = nodes
    self.regions = regions
    self.options = options
  }

  /// Draws each part independently, so every combination occurs. The cheaper ones occur more often.
  package init(seed: UInt64) {
    var random = SeededRandom(seed: seed ^ 0x7363_656e_6172_696f)
    func count(in range: ClosedRange<Int>) -> Int {
      range.lowerBound + (random.oneIn(3) ? 0 : Int(random.below(UInt64(range.count))))
    }
    nodes = count(in: Self.nodeCounts)
    regions = count(in: Self.regionCounts)
    options = Set(Option.allCases.filter { _ in random.oneIn(4) })
  }

  /// The flags of `apus simulate` that choose it.
  package var flags: [String] {
    ["--nodes", "\(nodes)", "--regions", "\(regions)"]
      + Option.allCases.filter(options.contains).map { "--\($0.rawValue)" }
  }
}
