/// What can happen to a local cluster while clients work.
package enum ChaosFault: String, CaseIterable, Sendable, Codable {
  /// One node's process is killed, as a power failure would end it.
  case kill
  case killEach = "kill-each"
  case killAll = "kill-all"
  /// Killed and started again at once, before the others have missed it.
  case restart
  case pause
  /// A node neither hears the others nor is heard.
  case isolate
  /// A minority is cut off.
  case halves
  /// Two parts hear one node, and not each other.
  case bridge
  /// Each node hears just its neighbours in a ring: a majority, but no two nodes the same one. Takes four nodes or more.
  case ring
  /// A node hears the others, and is not heard.
  case oneWay = "one-way"
  case slowLinks = "slow-links"
  /// A node comes back with a clock that is wrong.
  case clock
  case loseDisk = "lose-disk"
  /// A byte of a node's log or store changes while the node is down.
  case damage
  /// A node's disk is full for a while, in which the node also ends and starts. Takes a user who may mount file systems.
  case fullDisk = "full-disk"
  /// The writes of a running node fail with EIO. Takes `strace`, and a user who may trace processes.
  case failingWrites = "failing-writes"
  /// The same for its syncs.
  case failingSyncs = "failing-syncs"
}

/// What a run of `Chaos` does: the files in `cluster/faults`.
package struct ChaosProfile: Sendable {
  package var nodes = 3
  package var rounds = 8
  /// No round begins after it.
  package var limit = Duration.seconds(300)
  /// How long clients may go without an answer while a majority lives.
  package var budget = Duration.seconds(4)
  package var faults: [ChaosFault] = [.kill, .killEach, .killAll, .restart, .pause]

  package init() {}

  package struct Mistake: Error, CustomStringConvertible { package var description: String }

  /// Reads lines of `key: value`, of which `faults` is a list in one line. Comments begin with `#`.
  package init(_ text: String) throws(Mistake) {
    for line in text.split(separator: "\n") {
      let line = line.prefix { $0 != "#" }.trimmingBlanks
      if line.isEmpty { continue }
      let parts = line.split(separator: ":", maxSplits: 1).map { $0.trimmingBlanks }
      guard parts.count == 2 else { throw Mistake(description: "\"\(line)\": `key: value` is expected") }
      switch parts[0] {
      case "nodes": nodes = try Self.number(parts, 3...9)
      case "rounds": rounds = try Self.number(parts, 1...10_000)
      case "seconds": limit = .seconds(try Self.number(parts, 1...86_400))
      case "budget": budget = .seconds(try Self.number(parts, 1...600))
      case "faults":
        faults = []
        for name in parts[1].split(whereSeparator: { ",[] ".contains($0) }) {
          guard let fault = ChaosFault(rawValue: String(name)) else {
            let known = ChaosFault.allCases.map(\.rawValue).joined(separator: ", ")
            throw Mistake(description: "there is no fault \"\(name)\"; there are \(known)")
          }
          faults.append(fault)
        }
        if faults.isEmpty { throw Mistake(description: "faults: at least one is expected") }
      default:
        throw Mistake(
          description: "there is no setting \"\(parts[0])\"; there are nodes, rounds, seconds, budget, faults")
      }
    }
    if faults.contains(.ring), nodes < 4 { throw Mistake(description: "a ring takes four nodes or more") }
  }

  private static func number(_ parts: [String], _ range: ClosedRange<Int>) throws(Mistake) -> Int {
    guard let number = Int(parts[1]), range.contains(number) else {
      throw Mistake(description: "\(parts[0]): \(range.lowerBound) to \(range.upperBound) is expected, not \(parts[1])")
    }
    return number
  }
}

extension StringProtocol {
  fileprivate var trimmingBlanks: String {
    String(drop { $0.isWhitespace }.reversed().drop { $0.isWhitespace }.reversed())
  }
}
