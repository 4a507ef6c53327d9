/// A value of `pg_snapshot` or `txid_snapshot`: which transactions had ended at some time. It is held as it is sent.
package struct SnapshotValue: Sendable {
  /// All transactions before `first` had ended, and none from `end` on.
  package let first: UInt64
  package let end: UInt64
  /// Those in between that had not, ascending.
  package let running: [UInt64]

  private init?(_ numbers: [UInt64]) {
    guard numbers.count >= 2, numbers[0] > 0, numbers[0] <= numbers[1] else { return nil }
    let listed = numbers.dropFirst(2)
    guard listed.allSatisfy((numbers[0]..<numbers[1]).contains), zip(listed, listed.dropFirst()).allSatisfy(<=) else {
      return nil
    }
    (first, end, running) = (numbers[0], numbers[1], Set(listed).sorted())
  }

  /// The count of the running ones in four bytes, then all numbers in eight each.
  package init?(held: [UInt8]) {
    guard held.count == 20 + 8 * Int(UInt64(held: Array(held.prefix(4)))) else { return nil }
    self.init(stride(from: 4, to: held.count, by: 8).map { UInt64(held: Array(held[$0..<$0 + 8])) })
  }

  /// Reads `10:20:12,15`.
  init?(text: String) {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 3 else { return nil }
    var listed = parts[2].split(separator: ",", omittingEmptySubsequences: false)
    if listed.last == "" { listed.removeLast() }
    let numbers = (parts.prefix(2) + listed).compactMap { UInt64($0.drop { $0 == " " }) }
    guard numbers.count == listed.count + 2 else { return nil }
    self.init(numbers)
  }

  var held: [UInt8] { Array(UInt64(running.count).held.suffix(4)) + ([first, end] + running).flatMap(\.held) }
  var text: String { "\(first):\(end):" + running.map { String($0) }.joined(separator: ",") }

  package func hasEnded(_ transaction: UInt64) -> Bool { transaction < end && !running.contains(transaction) }
}
