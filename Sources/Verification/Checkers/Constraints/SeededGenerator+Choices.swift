extension SeededGenerator {
  mutating func below(_ bound: Int) -> Int { Int(next() % UInt64(bound)) }

  mutating func oneIn(_ count: Int) -> Bool { below(count) == 0 }

  mutating func pick<Choice>(_ choices: Choice...) -> Choice { choices[below(choices.count)] }

  /// The start of a transaction block at any isolation level, most often at the weakest.
  mutating func begin() -> String {
    "BEGIN ISOLATION LEVEL \(pick(IsolationLevel.readCommitted, .readCommitted, .repeatableRead, .serializable).sql)"
  }

  /// A statement that gives other sessions the time to meet the transaction's locks.
  mutating func pause() -> String { "SELECT pg_sleep(\(pick("0.002", "0.01", "0.03")))" }
}
