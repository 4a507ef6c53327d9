extension SimulatedClient {
  func one<Choice>(of choices: [Choice]) -> Choice { choices[Int(random(below: UInt64(choices.count)))] }

  /// Half of the time, the statements in a block that stays open for a while.
  func lingering(_ sql: String) -> String {
    if oneIn(2) { return sql }
    let level = oneIn(3) ? (oneIn(2) ? "SERIALIZABLE" : "REPEATABLE READ") : "READ COMMITTED"
    let end = oneIn(4) ? "ROLLBACK" : "COMMIT"
    return "BEGIN ISOLATION LEVEL \(level); \(sql); SELECT pg_sleep(0.\(random(below: 6))); \(end)"
  }
}
