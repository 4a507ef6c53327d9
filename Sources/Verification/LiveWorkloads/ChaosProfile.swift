import Encodings
import Foundation
import Yams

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
  /// The syncs of a running node do not return. Takes `strace`, too.
  case stalledDisk = "stalled-disk"
  /// Each of them takes half a second.
  case slowDisk = "slow-disk"
  /// A byte of each store of a running node changes, and another node loses its disk.
  case flippedBits = "flipped-bits"
  /// More SQL and Redis clients of another database than a node's queues hold.
  case flood
  /// The same, while the node runs for a quarter of the time, as under a container's quota.
  case starvedCPU = "starved-cpu"

  /// The alert of `cluster/monitoring/alerts.yml` that names it; nil for a fault that does not last.
  package var alert: String? {
    switch self {
    case .restart: nil
    // A node whose log fails ends itself.
    case .kill, .killEach, .killAll, .pause, .failingWrites, .failingSyncs: "ApusNodeDown"
    case .isolate, .halves, .bridge, .ring, .oneWay: "ApusPeerUnreachable"
    case .slowLinks: "ApusLinkSlow"
    case .clock: "ApusClockOff"
    case .loseDisk, .damage, .flippedBits: "ApusDataDamaged"
    case .fullDisk: "ApusDiskFull"
    case .stalledDisk: "ApusDiskStalled"
    case .slowDisk: "ApusDiskSlow"
    case .flood, .starvedCPU: "ApusOverloaded"
    }
  }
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
  /// Whether each fault lasts until its alert fires.
  package var checksAlerts = false

  package init() {}

  package struct Mistake: Error, CustomStringConvertible { package var description: String }

  /// Reads a YAML mapping in UTF-8.
  package init(_ data: Data) throws(Mistake) {
    guard let text = String(validating: data.droppingByteOrderMark, as: UTF8.self) else {
      throw Mistake(description: "the file is not UTF-8; save it in that encoding")
    }
    let root: Node?
    do {
      root = try compose(yaml: text)
    } catch {
      throw Mistake(description: "this is not YAML: \(error)")
    }
    guard let root else { return }
    guard let mapping = root.mapping else { throw Mistake(root, "`key: value` is expected") }
    for (key, value) in mapping {
      switch key.scalar?.string ?? "" {
      case "nodes": nodes = try Self.number(key, value, 3...9)
      case "rounds": rounds = try Self.number(key, value, 1...10_000)
      case "seconds": limit = .seconds(try Self.number(key, value, 1...86_400))
      case "budget": budget = .seconds(try Self.number(key, value, 1...600))
      case "faults": faults = try Self.faults(value)
      case let other:
        throw Mistake(key, "there is no setting \"\(other)\"; there are nodes, rounds, seconds, budget, faults")
      }
    }
    if faults.contains(.ring), nodes < 4 { throw Mistake(description: "a ring takes four nodes or more") }
  }

  private static func number(_ key: Node, _ value: Node, _ range: ClosedRange<Int>) throws(Mistake) -> Int {
    guard let text = value.scalar?.string, let number = Int(text), range.contains(number) else {
      throw Mistake(key, "\(key.string ?? ""): a number from \(range.lowerBound) to \(range.upperBound) is expected")
    }
    return number
  }

  /// A list, or names between commas or blanks.
  private static func faults(_ value: Node) throws(Mistake) -> [ChaosFault] {
    var faults: [ChaosFault] = []
    for item in value.sequence.map({ Array($0) }) ?? [value] {
      guard let names = item.scalar?.string else { throw Mistake(item, "faults: a name is expected") }
      for name in names.split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
        guard let fault = ChaosFault(rawValue: String(name)) else {
          let known = ChaosFault.allCases.map(\.rawValue).joined(separator: ", ")
          throw Mistake(item, "there is no fault \"\(name)\"; there are \(known)")
        }
        faults.append(fault)
      }
    }
    if faults.isEmpty { throw Mistake(value, "faults: at least one is expected") }
    return faults
  }
}

extension ChaosProfile.Mistake {
  fileprivate init(_ node: Node, _ message: String) {
    self.init(description: node.mark.map { "line \($0.line): \(message)" } ?? message)
  }
}
