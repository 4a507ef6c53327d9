import Runtime
import Simulation

/// All that a seed has decided for the clients of a trial. Each request has its own time and random numbers, so it does the same when
/// others are left out.
struct Schedule: Sendable {
  struct Request: Sendable {
    /// The scripts' `:request_id`.
    let id: Int
    let client: Int
    let script: Int
    let seed: UInt64
    /// From the start of the clients.
    let startNanoseconds: UInt64
    /// Whether the connection breaks before the answer to its first commit arrives.
    var losesAnswer: Bool
  }

  var requests: [Request] = []
  var faults: FaultPlan

  /// What an application meets. The other families test Apus itself.
  private static let families: [FaultPlan.Family] = [.crash, .commitCrash, .pause, .partition, .split, .handOver]
  private static let roundNanoseconds: UInt64 = 400_000_000

  /// The clients begin in rounds, so that their transactions overlap.
  init(seed: UInt64, for trial: ScriptTrial) {
    var random = SeededRandom(seed: seed ^ 0x7363_7269_7074)
    let drawn = Self.families.filter { _ in random.oneIn(2) }
    faults = FaultPlan(families: trial.families ?? drawn, intervalNanoseconds: random.between(300, 1_500) * 1_000_000)
    let weights = trial.scripts.map(\.weight)
    for round in 0..<trial.requestsPerClient {
      for client in 0..<trial.clientCount {
        let lot = random.below(weights.reduce(0, +))
        let script = weights.indices.first { lot < weights[...$0].reduce(0, +) } ?? 0
        requests.append(
          Request(
            id: requests.count + 1, client: client, script: script, seed: random.next(),
            startNanoseconds: UInt64(round) * Self.roundNanoseconds + random.below(40_000_000),
            losesAnswer: random.oneIn(16)))
      }
    }
  }

  /// The smallest schedule that it finds within so many runs. It drops faults, then clients, then ever smaller groups of requests.
  /// - Parameter fails: runs a schedule.
  func shrunk(runsMax: Int, while fails: (Schedule) -> Bool) -> Schedule {
    var best = self
    var runsLeft = runsMax
    @discardableResult
    func keep(_ change: (inout Schedule) -> Void) -> Bool {
      var smaller = best
      change(&smaller)
      guard runsLeft > 0, smaller.size < best.size else { return false }
      runsLeft -= 1
      guard fails(smaller) else { return false }
      best = smaller
      return true
    }
    var before = Int.max
    while best.size < before {
      before = best.size
      keep { $0.faults.families = [] }
      for family in best.faults.families { keep { $0.faults.families.removeAll { $0 == family } } }
      for client in Set(best.requests.map(\.client)).sorted() { keep { $0.requests.removeAll { $0.client == client } } }
      for length in sequence(first: best.requests.count / 2, next: { $0 > 1 ? $0 / 2 : nil }) where length > 0 {
        var start = 0
        while start < best.requests.count {
          if !keep({ $0.requests.removeSubrange(start..<min(start + length, $0.requests.count)) }) { start += length }
        }
      }
      for place in best.requests.indices { keep { $0.requests[place].losesAnswer = false } }
    }
    return best
  }

  private var size: Int { requests.count + requests.count(where: \.losesAnswer) + faults.families.count }
}
