import Foundation
import PostgresClient

/// Several sessions that take one step after the other, and what each step answers and lets go on.
final class Schedule {
  private(set) var transcript: [String] = []
  private let level: String
  private let targets: [PostgresConnection.Target]
  /// The transcript to hold on to; nil to find out.
  private let expected: [String]?
  private let observer: PostgresConnection
  private var sessions: [String: ScriptedSession] = [:]
  private var waiting: [ScriptedSession] = []

  /// How long an answer may take that is expected, and how long until a session is seen to wait.
  private static let timeoutSeconds = 25.0
  /// How long a session may wait for a lock where an answer is expected: a deadlock or a `lock_timeout` ends sooner.
  private static let unexpectedLockSeconds = 4.0
  /// How long others are watched that may go on, where nobody knows whether they will.
  private let watchSeconds: Double

  /// - Parameters:
  ///   - setup: statements before the first step.
  ///   - targets: the nodes that sessions take turns on.
  init(
    after setup: [String], at level: String, on targets: [PostgresConnection.Target], expected: [String]?,
    watchSeconds: Double = 0.4
  ) throws {
    self.watchSeconds = watchSeconds
    self.level = level
    self.targets = targets
    self.expected = expected
    observer = try PostgresConnection(targets[0])
    for statement in setup { try observer.execute(statement) }
  }

  func end() { for session in sessions.values { session.end() } }

  /// Whether the session's last step has no answer yet.
  func isWaiting(_ name: String) -> Bool { waiting.contains { $0.name == name } }

  /// Carries out a step of a session that does not wait.
  func take(_ step: IsolationScript.Step) throws {
    let session =
      sessions[step.session] ?? ScriptedSession(step.session, targets[sessions.count % targets.count])
    sessions[step.session] = session
    transcript.append("\(step.session): \(step.statement)")
    session.send(step.statement == "BEGIN" ? "BEGIN ISOLATION LEVEL \(level)" : step.statement)
    // A moment's wait, as for a commit that is on its way to a row, is none where an answer is expected.
    let mayWait = expected.map { $0.count > transcript.count && $0[transcript.count] == "  waits" } ?? true
    if let answer = try answer(of: session, watchSeconds: mayWait ? 0.1 : nil) {
      transcript += answer.map { "  " + $0 }
    } else {
      transcript.append("  waits")
      waiting.append(session)
    }
    for other in waiting where other !== session {
      let isDue = expected.map { $0.count > transcript.count && $0[transcript.count].hasPrefix("  \(other.name): ") }
      // One that goes on too early is seen at the next step at the latest.
      let said =
        isDue == false
        ? other.answer(within: 0) : try answer(of: other, watchSeconds: isDue == nil ? watchSeconds : nil)
      guard let answer = said else { continue }
      transcript += answer.map { "  \(other.name): \($0)" }
      waiting.removeAll { $0 === other }
    }
  }

  /// What a session says to its statement; nil once the server says that it waits for a lock.
  /// - Parameter watchSeconds: how long it is watched after that; nil where an answer is expected.
  private func answer(of session: ScriptedSession, watchSeconds: Double?) throws -> [String]? {
    // Each running change of a table shows `SchemaChange`. It may take seconds without a cause in this schedule: the catalog makes one
    // change at a time, for all databases.
    let event = watchSeconds == nil ? "false" : "wait_event = 'SchemaChange'"
    let deadline = ContinuousClock.now + .seconds(Self.timeoutSeconds)
    repeat {
      if let answer = session.answer(within: 0.02) { return answer }
      guard let process = session.processID else { continue }
      let waits = try observer.execute(
        "SELECT count(*) FROM pg_stat_activity WHERE pid = \(process) AND (wait_event_type = 'Lock' OR \(event))")
      // It may have waited for a moment only, and gone on since.
      if waits.rows == [["1"]] { return session.answer(within: watchSeconds ?? Self.unexpectedLockSeconds) }
    } while ContinuousClock.now < deadline
    return nil
  }
}
