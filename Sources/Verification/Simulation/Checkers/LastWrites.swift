/// The writes to one register, for reads that must give the last one. It takes each read alone, so it is fast with any number
/// of unknown outcomes. A register that was never written has no value.
struct LastWrites {
  struct Write {
    enum Outcome { case acknowledged, refused, unknown }
    var value: String?
    var start: UInt64
    var end: UInt64
    var outcome: Outcome
  }

  var writes: [Write] = []

  /// - Returns: what is wrong with a value that was read between two times.
  func problem(withRead value: String?, during read: ClosedRange<UInt64>) -> String? {
    let last = writes.filter { $0.outcome == .acknowledged && $0.end < read.lowerBound }.max { $0.start < $1.start }
    if last == nil, value == nil { return nil }
    let isPossible = writes.contains { write in
      guard write.value == value, write.start <= read.upperBound else { return false }
      return switch write.outcome {
      case .unknown: true
      case .acknowledged: write.end >= last?.start ?? 0
      // A statement of several steps shows its first ones until it has taken them back.
      case .refused: write.end >= read.lowerBound
      }
    }
    if isPossible { return nil }
    let history = writes.map { "\($0.value ?? "none") \($0.outcome) \($0.start / 1000)–\($0.end / 1000)" }
    return "is \(value ?? "none") at \(read.lowerBound / 1000) µs, after: \(history.joined(separator: "; "))"
  }
}
