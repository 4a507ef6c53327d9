/// What the clients of a queue were told. An attempt to add a job has a *tag*, and the job's *number* is its place in the log, from 1.
package struct JobLedger: Sendable {
  private var attempts: [(fate: TransferLedger.Fate, number: Int?)] = []
  package var failures: [String] = []
  package var popped: [Int] = []
  package var unknownPopCount = 0
  /// By a consumer group, with the fate of the acknowledgement.
  package var delivered: [(number: Int, fate: TransferLedger.Fate)] = []
  /// The tags that each subscriber has heard.
  package var heard: [Int: [Int]] = [:]
  /// The tags that were published while no node was silent or late, each with a subscriber that must have heard it.
  package var ordered: [Int: Int] = [:]

  package init() {}

  package mutating func begin() -> Int {
    attempts.append((.unknown, nil))
    return attempts.count - 1
  }

  package mutating func end(_ tag: Int, as fate: TransferLedger.Fate, number: Int?) { attempts[tag] = (fate, number) }

  /// - Parameter log: of tags; the others have numbers.
  package func problem(log: [Int], list: [Int], stream: [Int], pending: [Int]) -> String? {
    if let text = failures.first { return "a command failed: \(text)" }
    let numbers = Dictionary(zip(log, 1...)) { first, _ in first }
    if numbers.count < log.count { return "a job was added twice: \(log)" }
    for (tag, attempt) in attempts.enumerated() where attempt.fate != .unknown && numbers[tag] != attempt.number {
      return "tag \(tag) was \(attempt), and the log is \(log)"
    }
    if stream != log.indices.map({ $0 + 1 }) { return "\(log.count) jobs have left the stream \(stream)" }
    let taken = stream.dropLast(list.count)
    guard taken + list == stream, Set(popped).intersection(taken).count == popped.count,
      taken.count <= popped.count + unknownPopCount
    else {
      return "of \(log.count) jobs, \(popped) and \(unknownPopCount) unknown ones were popped, and \(list) are left"
    }
    for number in 0..<(delivered.map(\.number).max() ?? 0) {
      let fates = delivered.filter { $0.number == number + 1 }.map(\.fate)
      if fates == [.unknown] || fates.count < 2 && pending.contains(number + 1) != (fates == [.acknowledged]) {
        continue
      }
      return "the group's job \(number + 1) has the acknowledgements \(fates), and \(pending) are pending"
    }
    return problem(ofMessages: numbers)
  }

  private func problem(ofMessages numbers: [Int: Int]) -> String? {
    if let tag = ordered.filter({ heard[$1]?.contains($0) != true }).keys.min() { return "tag \(tag) was not heard" }
    for (_, tags) in heard.sorted(by: { $0.key < $1.key }) {
      if Set(tags).count < tags.count { return "a subscriber has heard a tag twice: \(tags)" }
      var newest = 0
      for tag in tags {
        guard let number = numbers[tag] else { return "tag \(tag) was heard, and is not committed" }
        if number < newest, ordered[tag] != nil { return "job \(number) was heard after job \(newest)" }
        newest = max(newest, number)
      }
    }
    return nil
  }
}
