import NIOCore
import Runtime
import SessionState
import Sessions
import Values

// Carrying out what the machine decided, and asking the session.

extension ClientConnection {
  /// Carries out `effects` in order.
  /// - Returns: false where it stops at a login.
  @discardableResult
  func carryOutEffects() -> Bool {
    while nextEffect < effects.count {
      nextEffect += 1
      switch effects[nextEffect - 1] {
      case .send(let message): send(message)
      case .sendByte(let byte): out.writeInteger(byte)
      case .flush: flushSoon()
      case .startTLS:
        flush()
        tls = services.gatekeeper?.accept(.sql)
      case .cancel(let key): cancel(key)
      case .close: close()
      case .authenticate(let request):
        login = request
        return false
      case .ready: if let session { report(session.readiness()) }
      case .copyBytes, .copyEnd, .copyFail: break  // only while a statement pulls them: see `copyData`
      }
    }
    effects.removeAll(keepingCapacity: true)
    nextEffect = 0
    return true
  }

  /// Carries out effects that only send or close, as all are that a step outside the main loop has.
  func carryOutSending(_ effects: [ConnectionMachine.Effect]) {
    for effect in effects {
      switch effect {
      case .send(let message): send(message)
      case .flush: flush()
      case .close: close()
      case .sendByte, .startTLS, .cancel, .authenticate, .ready, .copyBytes, .copyEnd,
        .copyFail:
        preconditionFailure("\(effect) outside the main loop")
      }
    }
  }

  func close() {
    guard !isOver else { return }
    flush()
    isOver = true
    tls?.close()
    if let output = tls?.takeOutput() { socket.send(output) }
    socket.close()
  }

  /// Where the session has to wait, `asked` stays set until `resume(with:)`.
  func ask(_ request: SessionRequest) {
    guard let session, let requester else { return }
    asked = if case .sync = request { .sync } else { .other }
    guard let reply = session.begin(request, for: requester) else { return }
    asked = nil
    send(reply, of: session)
  }

  /// The end of a request that has waited or failed.
  func resume(with result: Result<SessionReply, SQLError>) {
    guard let request = asked.take(), let session else {
      preconditionFailure("the session ends a request that was not made")
    }
    switch result {
    case .success(let reply): send(reply, of: session)
    case .failure(let error) where request == .sync: machine.syncFailed(error, effects: &effects)
    case .failure(let error): machine.failed(error, effects: &effects)
    }
    serveMessages()
    sendAnswers()
  }

  private func send(_ reply: SessionReply, of session: any Session) {
    guard machine.finished(reply) else { return }
    switch reply {
    case .query, .sync: report(session.readiness())
    case .functionCall(let result):
      send(.functionCallResponse(result))
      report(session.readiness())
    case .parse: send(.parseComplete)
    case .bind: send(.bindComplete)
    case .close: send(.closeComplete)
    case .describeStatement(let description):
      send(.parameterDescription(description.parameterTypes))
      send(description.columns.map { .rowDescription($0) } ?? .noData)
    case .describePortal(let columns): send(columns.map { .rowDescription($0) } ?? .noData)
    case .execute(.complete(let tag)): send(.commandComplete(tag: tag))
    case .execute(.suspended): send(.portalSuspended)
    case .execute(.empty): send(.emptyQueryResponse)
    }
  }

  private func report(_ readiness: SessionReadiness) {
    for changed in readiness.changedSettings { send(.parameterStatus(name: changed.name, value: changed.value)) }
    if readiness.keepalive != keepalive {
      keepalive = readiness.keepalive
      socket.set(keepalive)
    }
    isBetweenTransactions = readiness.status == .idle
    if isBetweenTransactions { sendHeard() }
    send(.readyForQuery(readiness.status))
    flushSoon()
    if let limit = readiness.idleLimit { limitIdleness(limit) }
  }

  func cancel(_ key: CancelKey) {
    counters.cancelRequests += 1
    guard services.gatekeeper?.mayCancel(from: socket.peer.host) ?? true else { return }
    if services.cancelKeys.isOwn(key) { services.cancelKeys.cancel(key) } else { services.forwardCancel(key) }
  }
}
