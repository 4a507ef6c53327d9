import Node
import Runtime
import SessionState
import Sessions
import Synchronization
import Values

/// A client's session on one node, for a transaction whose statements depend on earlier answers.
package final class SimulatedConnection: Sendable {
  private struct State {
    var isBusy = false
    var isClosed = false
  }

  package let node: Int
  private let client: SimulatedClient
  private let core: NodeCore
  private let session: any Session
  private let state = Mutex(State())

  private static let timeoutSeconds: UInt64 = 20
  private static let travelNanoseconds: UInt64 = 200_000

  /// Nil where the node does not let the client in.
  /// - Parameters:
  ///   - choice: picks one of the running nodes.
  ///   - number: one that no other connection of the run has.
  package init?(of client: SimulatedClient, choice: UInt64, number: Int32) async {
    let running = client.registry.running
    guard !running.isEmpty else { return nil }
    node = running[Int(choice % UInt64(running.count))]
    guard let core = client.registry.core(of: node) else { return nil }
    let reply = await client.ask(core, timeoutNanoseconds: 2_000_000_000) { core throws(SQLError) in
      try await core.openSession(timeout: "\(Self.timeoutSeconds)s", connection: number)
    }
    guard case .answer(let session) = reply else { return nil }
    self.client = client
    self.core = core
    self.session = session
  }

  /// Sends a simple query. Without an answer the connection is of no further use.
  package func send(_ sql: String) async -> SimulatedClient.Reply<QueryAnswer> {
    await client.loop.sleep(nanoseconds: Self.travelNanoseconds)
    // A client learns of a dead node only when it has sent its statement.
    guard client.registry.core(of: node) === core else { return .unknown }
    state.withLock { $0.isBusy = true }
    let timeout = 2 * Self.timeoutSeconds * 1_000_000_000
    return await client.ask(core, timeoutNanoseconds: timeout) { [self] _ throws(SQLError) in
      defer { update { $0.isBusy = false } }
      return try await session.answer(to: sql)
    }
  }

  /// The node cancels a running statement, and rolls an open transaction back.
  package func close() {
    guard client.registry.core(of: node) === core else { return }
    session.abandon()
    update { $0.isClosed = true }
  }

  private func update(_ change: (inout State) -> Void) {
    let hasEnded = state.withLock { state in
      change(&state)
      return state.isClosed && !state.isBusy
    }
    if hasEnded { core.runtime.loops[0].spawn { [session] in await session.terminate() } }
  }
}

/// The answer to a simple query, with its values as text.
package struct QueryAnswer: Sendable {
  package struct Result: Sendable {
    package var columns: [String] = []
    /// Nil is NULL.
    package var rows: [[String?]] = []
    package var tag = ""
  }

  /// One for each statement.
  package var results: [Result] = []
  package var isInTransaction = false

  /// Those of the last statement.
  package var rows: [[String?]] { results.last?.rows ?? [] }
}

extension Session {
  /// - Parameter input: for `COPY FROM STDIN`.
  /// - Parameter aborts: whether the client gives that `COPY` up behind its input.
  package func answer(to sql: String, input: [UInt8]? = nil, aborts: Bool = false) async throws(SQLError)
    -> QueryAnswer
  {
    let sink = TextSink(input: input, aborts: aborts)
    _ = try await send(.query(sql), sink: sink, needsAdmission: true)
    return QueryAnswer(results: sink.results, isInTransaction: await ready().status != .idle)
  }
}

private final class TextSink: ResultSink {
  private struct State {
    var done: [QueryAnswer.Result] = []
    var open = QueryAnswer.Result()
    var input: [UInt8]?
    var aborts: Bool
  }

  private let state: Mutex<State>

  init(input: [UInt8]?, aborts: Bool) { state = Mutex(State(input: input, aborts: aborts)) }

  var results: [QueryAnswer.Result] { state.withLock { $0.done } }

  func columns(_ columns: [ResultColumn]) { state.withLock { $0.open.columns = columns.map(\.name) } }

  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) -> Int {
    let texts = rows.map { row in
      zip(row, columns).map { $0.isNull ? nil : TextFormat.text($0, as: $1.type, settings: settings) }
    }
    state.withLock { $0.open.rows += texts }
    return rows.count
  }

  func complete(tag: String) {
    state.withLock { state in
      state.open.tag = tag
      state.done.append(exchange(&state.open, with: QueryAnswer.Result()))
    }
  }

  func copyData() throws(SQLError) -> [UInt8]? {
    if let input = state.withLock({ $0.input.take() }) { return input }
    let aborts = state.withLock { state in
      defer { state.aborts = false }
      return state.aborts
    }
    if aborts { throw SQLError(SQLState(code: "57014"), "COPY from stdin failed") }
    return nil
  }

  func emptyQuery() {}
  func notice(_ notice: SQLError, severity: NoticeSeverity) {}
  func parameterStatus(name: String, value: String) {}
  func copyInBegin(format: DataFormat, columnCount: Int) {}
  func copyOutBegin(format: DataFormat, columnCount: Int) {}
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) {}
  func copyOutEnd() {}
}
