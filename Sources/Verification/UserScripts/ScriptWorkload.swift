import CatalogChanges
import Node
import Runtime
import Sessions
import Simulation
import Synchronization
import Values

/// Runs one schedule of a user's scripts. The checks run before the first request, after each one, and at the end.
final class ScriptWorkload: Workload {
  /// A check has yielded rows.
  struct Finding {
    var check: PlacedStatement
    var rows: String
    /// When the answer came.
    var nanoseconds: UInt64
  }

  private struct State {
    var start: UInt64 = 0
    var connectionCount: Int32 = 0
    var outcomes: [String: Int] = [:]
    var unknownCount = 0
    var finding: Finding?
    var mistake: ScriptError?
  }

  let tables: [NewTable] = []
  let history = ScriptHistory()
  private let trial: ScriptTrial
  private let schedule: Schedule
  private let variables: [String: BenchValue]
  private let state = Mutex(State())

  private static let triesMax = 10

  init(_ schedule: Schedule, of trial: ScriptTrial, seed: UInt64) {
    self.trial = trial
    self.schedule = schedule
    let shown = BenchValue.integer(Int64(truncatingIfNeeded: seed))
    variables = ["scale": .integer(1), "default_seed": shown, "random_seed": shown]
      .merging(trial.variables.mapValues(BenchValue.text)) { $1 }
  }

  var clientCount: Int { trial.clientCount }
  var finding: Finding? { state.withLock(\.finding) }
  var mistake: ScriptError? { state.withLock(\.mistake) }
  var outcomes: [String: Int] { state.withLock(\.outcomes) }
  var tally: (operations: Int, unknown: Int) { state.withLock { ($0.outcomes.values.reduce(0, +), $0.unknownCount) } }

  private var isOver: Bool { state.withLock { $0.finding != nil || $0.mistake != nil } }

  @discardableResult
  private func noted(_ mistake: ScriptError) -> ScriptError {
    state.withLock { $0.mistake = $0.mistake ?? mistake }
    return mistake
  }

  // MARK: Before the faults

  func prepare(_ cluster: SimulatedCluster) throws {
    let session = try cluster.run(on: 1) { try await $0.openSession(timeout: "100s", connection: 0) }
    @discardableResult
    func run(_ statement: PlacedStatement, allowing allowed: SQLState? = nil) throws -> QueryAnswer? {
      do {
        return try cluster.run(on: 1) { _ in try await session.answer(to: statement.sql, input: statement.input) }
      } catch let error as SQLError {
        if error.state == allowed { return nil }
        throw noted(ScriptError("ERROR \(error.state.code): \(error.message)", at: statement.place))
      }
    }
    for statement in trial.schema.dropLast() { try run(statement) }
    if let last = trial.schema.last, try run(last)?.isInTransaction == true {
      throw noted(ScriptError("the file ends within a transaction", at: last.place))
    }
    try run(PlacedStatement("RESET ALL", at: "the schema"))
    // A table cannot follow its parent before that is placed.
    var unplaced = trial.placements
    while !unplaced.isEmpty {
      let left = try unplaced.filter { try run($0, allowing: .objectNotInPrerequisiteState) == nil }
      if left.count == unplaced.count { try run(left[0]) }
      unplaced = left
    }
    try run(PlacedStatement(Self.readOnly, at: "the checks"))
    for check in trial.checks {
      guard let result = try run(check)?.results.last, !result.columns.isEmpty else {
        throw noted(ScriptError("a check has to be a query", at: check.place))
      }
      guard result.rows.isEmpty else {
        throw noted(
          ScriptError(
            "the check yields rows before any script has run: \(ScriptHistory.text(of: result))", at: check.place))
      }
    }
    try cluster.run(on: 1) { _ in await session.terminate() }
    state.withLock { $0.start = cluster.world.nowNanoseconds }
    cluster.observer = { [history, world = cluster.world] event in
      if !event.hasPrefix("mended") { history.note(event, by: "fault", at: world.nowNanoseconds) }
    }
  }

  private static let readOnly = "SET default_transaction_read_only = on"

  // MARK: Clients

  func run(_ client: SimulatedClient) async {
    let start = state.withLock(\.start)
    for request in schedule.requests where request.client == client.number {
      let due = start + request.startNanoseconds
      if due > client.now { await client.loop.sleep(nanoseconds: due - client.now) }
      guard !isOver, let outcome = await serve(request, client) else { return }
      state.withLock { $0.outcomes[outcome, default: 0] += 1 }
      await check(choice: request.seed, client)
    }
  }

  private func connection(of client: SimulatedClient, choice: UInt64) async -> SimulatedConnection? {
    let number = state.withLock { state in
      state.connectionCount += 1
      return state.connectionCount
    }
    return await SimulatedConnection(of: client, choice: choice, number: number)
  }

  /// - Returns: how the request has ended; nil after a mistake in its script.
  private func serve(_ request: Schedule.Request, _ client: SimulatedClient) async -> String? {
    let script = trial.scripts[request.script]
    for attempt in 1...Self.triesMax where !isOver {
      if attempt > 1 { await client.loop.sleep(nanoseconds: 5_000_000 << UInt64(attempt)) }
      guard let connection = await connection(of: client, choice: request.seed &+ UInt64(attempt)) else { continue }
      defer { connection.close() }
      let verb = attempt == 1 ? "runs" : "retries"
      history.note("\(verb) \(script.name) on node \(connection.node)", by: client.name, at: client.now)
      var run = ScriptAttempt(request, attempt: attempt, variables: variables, of: client, on: connection, history)
      do throws(ScriptAttempt.Stop) {
        try await run.run(script)
        return ScriptTrial.completed
      } catch {
        switch error {
        case .conflict(let error): if trial.retry == .none { return "failed with \(error.state.code)" }
        case .unknown:
          state.withLock { $0.unknownCount += 1 }
          if trial.retry != .all { return "of unknown outcome" }
        case .refused(let error): return "refused with \(error.state.code)"
        case .mistake(let mistake):
          noted(mistake)
          return nil
        }
      }
    }
    return "given up"
  }

  // MARK: Checks

  /// A fault may keep a check from its answer. A later one then finds the rows, if they stay.
  private func check(choice: UInt64, _ client: SimulatedClient) async {
    guard let connection = await connection(of: client, choice: choice) else { return }
    defer { connection.close() }
    guard case .answer = await connection.send(Self.readOnly) else { return }
    for check in trial.checks where !isOver {
      guard case .answer(let answer) = await connection.send(check.sql) else { return }
      judge(answer, of: check, at: client.now)
    }
  }

  private func judge(_ answer: QueryAnswer, of check: PlacedStatement, at nanoseconds: UInt64) {
    guard let result = answer.results.last, !result.rows.isEmpty else { return }
    let finding = Finding(check: check, rows: ScriptHistory.text(of: result), nanoseconds: nanoseconds)
    state.withLock { $0.finding = $0.finding ?? finding }
  }

  func readAtEnd(of cluster: SimulatedCluster) throws {
    for check in trial.checks where !isOver {
      do {
        let answer = try cluster.run(on: cluster.members[0]) {
          try await $0.openSession(timeout: "100s").answer(to: check.sql)
        }
        judge(answer, of: check, at: cluster.world.nowNanoseconds)
      } catch let error as SQLError where !error.state.code.hasPrefix("40") && !error.state.code.hasPrefix("5") {
        throw noted(ScriptError("ERROR \(error.state.code): \(error.message)", at: check.place))
      }
    }
  }

  func verdict(read: (String) throws -> [Row]?) throws -> String? { isOver ? "the scripts have failed" : nil }
}
