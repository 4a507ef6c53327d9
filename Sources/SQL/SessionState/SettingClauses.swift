/// The `SET` clauses of the functions that are running, and the values that they have replaced.
///
/// As in PostgreSQL, a `SET LOCAL` of such a setting ends with the function, and a `SET` outlasts it.
struct SettingClauses: Sendable {
  private struct Call {
    var replaced: [String: String] = [:]
    var searchPath: String?
  }

  /// The innermost one last.
  private var calls: [Call] = []

  /// What the innermost clause has set it to.
  var searchPath: String? { calls.last?.searchPath }

  mutating func beginCall() { calls.append(Call(searchPath: searchPath)) }

  mutating func note(_ key: String, from old: String, to new: String) {
    calls[calls.count - 1].replaced[key] = old
    if key == Settings.pathKey { calls[calls.count - 1].searchPath = new }
  }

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
