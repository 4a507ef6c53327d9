/// The `SET` clauses of the functions that are running, and the values that they have replaced.
///
/// As in PostgreSQL, a `SET LOCAL` of such a setting ends with the function, and a `SET` outlasts it.
struct SettingClauses: Sendable {
  private struct Call {
    var replaced: [String: String] = [:]
  }

  /// The innermost one last.
  private var calls: [Call] = []

  mutating func beginCall() { calls.append(Call()) }

  mutating func note(_ key: String, from old: String) { calls[calls.count - 1].replaced[key] = old }

  /// - Returns: the values to go back to.
  mutating func endCall() -> [String: String] { calls.removeLast().replaced }

  /// Whether the end of a call takes a setting back.
  func restores(_ key: String) -> Bool { calls.contains { $0.replaced[key] != nil } }

  /// The present values of these settings outlast all calls.
  mutating func keep(_ keys: some Collection<String>) {
    for place in calls.indices { for key in keys { calls[place].replaced[key] = nil } }
  }

  /// For a rollback to a savepoint.
  mutating func restore(_ earlier: SettingClauses) {
    for place in 0..<min(calls.count, earlier.calls.count) { calls[place] = earlier.calls[place] }
  }
}
