import Runtime
import Simulation
import Values

/// One try of a request: a client runs a script from its first line on a connection of its own.
struct ScriptAttempt {
  /// How a try ends before the script does.
  enum Stop: Error {
    /// The transaction is rolled back, and may succeed the next time.
    case conflict(SQLError)
    /// The client does not know what has become of its last statement.
    case unknown
    /// A constraint or a function has refused the transaction.
    case refused(SQLError)
    case mistake(ScriptError)
  }

  private let client: SimulatedClient
  private let connection: SimulatedConnection
  private let history: ScriptHistory
  private var variables: [String: BenchValue]
  /// The same in each try, so a retry sends the same values.
  private var random: SeededRandom
  private var pauses: SeededRandom
  private var losesAnswer: Bool
  private var isInTransaction = false

  private static let pauseNanosecondsMax: UInt64 = 20_000_000
  private static let sleepNanosecondsMax: UInt64 = 10_000_000_000
  /// The classes of SQLSTATEs that faults and concurrent clients cause.
  private static let passingStates = ["08", "40", "53", "55P03", "57", "58", "72"]
  /// Those of statements that cannot work with any data.
  private static let wrongStates = ["0A", "25", "26", "34", "3", "42"]

  init(
    _ request: Schedule.Request, attempt: Int, variables: [String: BenchValue], of client: SimulatedClient,
    on connection: SimulatedConnection, _ history: ScriptHistory
  ) {
    self.client = client
    self.connection = connection
    self.history = history
    self.variables = variables
    self.variables["client_id"] = .integer(Int64(request.client))
    self.variables["request_id"] = .integer(Int64(request.id))
    random = SeededRandom(seed: request.seed)
    pauses = SeededRandom(seed: ~request.seed &+ UInt64(attempt))
    losesAnswer = request.losesAnswer && attempt == 1
  }

  mutating func run(_ script: BenchScript) async throws(Stop) {
    try await run(script.commands)
    if isInTransaction { throw .mistake(ScriptError("the script ends within a transaction", at: script.name)) }
  }

  private mutating func run(_ commands: [BenchScript.Command]) async throws(Stop) {
    for command in commands {
      switch command {
      case .statement(let statement, let capture):
        let answer = try await send(statement)
        if let capture { try store(answer, as: capture, at: statement.place) }
      case .set(let name, let expression, let place): variables[name] = try value(of: expression, at: place)
      case .sleep(let expression, let unit, let place):
        guard case .integer(let count) = try value(of: expression, at: place) else {
          throw .mistake(ScriptError("\\sleep needs an integer", at: place))
        }
        await client.loop.sleep(nanoseconds: min(UInt64(max(0, count)), Self.sleepNanosecondsMax / unit) * unit)
      case .choice(let condition, let then, let otherwise, let place):
        try await run(try value(of: condition, at: place).isTrue ? then : otherwise)
      }
    }
  }

  private mutating func value(of expression: BenchExpression, at place: String) throws(Stop) -> BenchValue {
    do { return try expression.value(variables, &random) } catch {
      throw .mistake(ScriptError(error.message, at: place))
    }
  }

  private mutating func send(_ statement: PlacedStatement) async throws(Stop) -> QueryAnswer {
    await client.loop.sleep(nanoseconds: pauses.below(Self.pauseNanosecondsMax))
    let sql = statement.sql(with: variables)
    let reply = await connection.send(sql)
    func note(_ answer: String) {
      history.note("\(ScriptHistory.line(of: sql))  -- \(answer)", by: client.name, at: client.now)
    }
    switch reply {
    case .answer(let answer):
      isInTransaction = answer.isInTransaction
      if losesAnswer, !isInTransaction {
        note("it succeeds, but the connection breaks before the answer")
        throw .unknown
      }
      note(answer.results.map(ScriptHistory.text).joined(separator: "; "))
      return answer
    case .unknown, .notSent:
      note("no answer from node \(connection.node), or 40003")
      throw .unknown
    case .refused(let error):
      let message = "ERROR \(error.state.code): \(error.message)"
      note(message)
      if Self.passingStates.contains(where: error.state.code.hasPrefix) { throw .conflict(error) }
      guard !error.isRaised, Self.wrongStates.contains(where: error.state.code.hasPrefix) else { throw .refused(error) }
      throw .mistake(ScriptError(message, at: statement.place))
    }
  }

  private mutating func store(_ answer: QueryAnswer, as capture: BenchScript.Capture, at place: String) throws(Stop) {
    if capture.needsRow, answer.rows.count != 1 {
      throw .mistake(ScriptError("\\gset needs one row, and has got \(answer.rows.count)", at: place))
    }
    for result in capture.needsRow ? answer.results.suffix(1) : answer.results[...] {
      for (column, value) in zip(result.columns, result.rows.last ?? []) {
        variables[capture.prefix + column] = value.map(BenchValue.text) ?? .null
      }
    }
  }
}

extension SimulatedClient {
  var name: String { "client \(number)" }
}
