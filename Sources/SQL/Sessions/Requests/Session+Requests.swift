import Operations
import Runtime
import SessionState
import Values

/// The requests as calls, for a client that runs in a task of this node.
extension Session {
  package func send(_ request: SessionRequest, sink: any ResultSink, needsAdmission: Bool = false)
    async throws(SQLError) -> SessionReply
  {
    let result: Result<SessionReply, SQLError> = await withCheckedContinuation { continuation in
      let requester = Requester(sink: sink, needsAdmission: needsAdmission, roundTrips: .current) {
        continuation.resume(returning: $0)
      }
      loop.execute {
        if let reply = self.begin(request, for: requester) { requester.resume(.success(reply)) }
      }
    }
    return try result.get()
  }

  package func simpleQuery(_ sql: String, sink: any ResultSink) async throws(SQLError) {
    _ = try await send(.query(sql), sink: sink)
  }

  package func parse(name: String, sql: String, parameterTypes: [UInt32]) async throws(SQLError) {
    try await send(.parse(name: name, sql: sql, parameterTypes: parameterTypes))
  }

  package func bind(
    portal: String, statement: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) async throws(SQLError) {
    let request = BindRequest(
      portal: portal, statement: statement, parameterFormats: parameterFormats, parameters: parameters,
      resultFormats: resultFormats)
    try await send(.bind(request))
  }

  package func describe(statement: String) async throws(SQLError) -> StatementDescription {
    guard case .describeStatement(let description) = try await send(.describeStatement(statement)) else {
      preconditionFailure("Describe has the reply of another request")
    }
    return description
  }

  package func describe(portal: String) async throws(SQLError) -> [ResultColumn]? {
    guard case .describePortal(let columns) = try await send(.describePortal(portal)) else {
      preconditionFailure("Describe has the reply of another request")
    }
    return columns
  }

  package func execute(portal: String, maxRows: Int, syncFollows: Bool, sink: any ResultSink) async throws(SQLError)
    -> ExecuteOutcome
  {
    let request = SessionRequest.execute(portal: portal, maxRows: maxRows, syncFollows: syncFollows)
    guard case .execute(let outcome) = try await send(request, sink: sink) else {
      preconditionFailure("Execute has the reply of another request")
    }
    return outcome
  }

  package func close(statement: String) async { _ = try? await send(.closeStatement(statement)) }

  package func close(portal: String) async { _ = try? await send(.closePortal(portal)) }

  package func sync() async throws(SQLError) { try await send(.sync) }

  package func ready() async -> SessionReadiness {
    await withCheckedContinuation { continuation in loop.execute { continuation.resume(returning: self.readiness()) } }
  }

  package func terminate() async { await terminate(.orderly) }

  @discardableResult
  private func send(_ request: SessionRequest) async throws(SQLError) -> SessionReply {
    try await send(request, sink: RowSink())
  }
}
