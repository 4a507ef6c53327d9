/// Transfers between counters, each of which also appends its number to a list in the same transaction.
///
/// The list must have each acknowledged transfer once, a refused one never, and one of unknown outcome at most once. The counters must be
/// what the listed transfers make them.
package struct TransferLedger: Sendable {
  package enum Fate: Sendable { case acknowledged, refused, unknown }

  package static let accountCount = 6

  private var transfers: [(from: Int, to: Int, fate: Fate)] = []
  private var problems: [String] = []

  package init() {}

  package var tally: (operations: Int, unknown: Int) { (transfers.count, transfers.count { $0.fate == .unknown }) }

  /// - Returns: its number. Its fate is unknown until `end`.
  package mutating func begin(from: Int, to: Int) -> Int {
    transfers.append((from, to, .unknown))
    return transfers.count - 1
  }

  package mutating func end(_ number: Int, as fate: Fate) { transfers[number].fate = fate }

  /// A client has read all counters at once.
  package mutating func saw(balances: [Int]) {
    if balances.reduce(0, +) != 0 { problems.append("one read of all counters does not add up to 0: \(balances)") }
  }

  /// - Parameters:
  ///   - listed: read together with `balances`, when no client runs any more.
  package func problems(listed: [Int], balances: [Int]) -> [String] {
    var (problems, counts) = (problems, [Int](repeating: 0, count: transfers.count))
    var expected = [Int](repeating: 0, count: Self.accountCount)
    for number in listed {
      guard transfers.indices.contains(number) else { return ["the list has \(number), which no client has sent"] }
      counts[number] += 1
      expected[transfers[number].from] -= 1
      expected[transfers[number].to] += 1
    }
    for (number, transfer) in transfers.enumerated() {
      let allowed = transfer.fate == .acknowledged ? 1...1 : transfer.fate == .refused ? 0...0 : 0...1
      if !allowed.contains(counts[number]) {
        problems.append("transfer \(number) was \(transfer.fate), and is listed \(counts[number]) times")
      }
    }
    if balances != expected { problems.append("the counters are \(balances), and the list makes them \(expected)") }
    return Array(problems.prefix(10))
  }
}
