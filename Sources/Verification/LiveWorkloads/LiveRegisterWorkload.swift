import Checkers
import Synchronization

/// W-REG: clients read, insert, update, conditionally update and delete single rows or Redis strings; every row's history must be linearizable. A row
/// rests after some operations and another takes its place, because the checker's work grows fast with a history.
final class LiveRegisterWorkload: Sendable {
  private static let operationsPerKey = 150
  private static let keysAtOnce = 3

  private struct Histories {
    /// By key, from 0.
    var keys: [[RegisterOperation]] = Array(repeating: [], count: keysAtOnce)
    /// How many operations were begun on each key.
    var begun = [Int](repeating: 0, count: keysAtOnce)
    /// The keys in use.
    var current = Array(0..<keysAtOnce)
    var nextValue: Int64 = 0
  }

  private let histories = Mutex(Histories())
  private let seed: UInt64
  /// Of the keys in the Redis front; nil for rows of a table.
  private let prefix: String?

  init(seed: UInt64, prefix: String? = nil) { (self.seed, self.prefix) = (seed, prefix) }

  @Sendable func run(_ client: WorkloadClient, in run: WorkloadRun) {
    var generator = SeededGenerator(seed: seed &+ UInt64(client.number) &* 1_000_003)
    let registers: any RegisterAccess =
      if let prefix {
        RedisRegisters(client: RedisWorkloadClient(number: client.number, run: run), prefix: prefix)
      } else {
        SQLRegisters(client: client)
      }
    // What this client last read of each key: the old value that a conditional update asks for.
    var seen: [Int: Int64] = [:]
    while !run.isStopping {
      let slot = Int.random(in: 0..<Self.keysAtOnce, using: &generator)
      let (key, value) = histories.withLock { histories in
        if histories.begun[histories.current[slot]] >= Self.operationsPerKey {
          histories.current[slot] = histories.keys.count
          histories.keys.append([])
          histories.begun.append(0)
        }
        let key = histories.current[slot]
        histories.begun[key] += 1
        histories.nextValue += 1
        return (key, histories.nextValue)
      }
      let kind: RegisterOperation.Kind =
        switch Int.random(in: 0..<20, using: &generator) {
        case ..<9: .read(nil)
        case ..<12: .upsert(value)
        case ..<13: .insert(value, succeeded: nil)
        case ..<14: .delete(found: nil)
        case ..<15: .update(value, found: nil)
        default: seen[key].map { .compareAndSet(expected: $0, new: value, succeeded: nil) } ?? .read(nil)
        }
      let start = run.now
      switch registers.perform(kind, on: key) {
      case .done(let told):
        if case .read(let found?) = told { seen[key] = found }
        record(.init(told, start: start, end: run.now), of: key)
      case .unknown where kind != .read(nil): record(.init(kind, start: start, end: nil), of: key)
      case .unknown, .nothing: break
      }
      run.think()
    }
  }

  private func record(_ operation: RegisterOperation, of key: Int) {
    histories.withLock { $0.keys[key].append(operation) }
  }

  func report(into report: inout WorkloadReport) {
    let keys = histories.withLock { $0.keys }
    let count = keys.map(\.count).reduce(0, +)
    let unknown = keys.joined().count { $0.end == nil }
    let (name, things) = prefix == nil ? ("register", "rows") : ("kv register", "keys")
    report.summaries.append("\(name)s: \(count) operations on \(keys.count) \(things), \(unknown) unknown")
    for (key, history) in keys.enumerated() {
      switch LinearizabilityChecker.check(history) {
      case .linearizable: break
      case .violation:
        report.problems.append(
          "\(name) \(key): its \(history.count) operations cannot have happened one after the other")
      case .undecided:
        report.problems.append("\(name) \(key): its \(history.count) operations are too many to judge")
      }
    }
  }
}
