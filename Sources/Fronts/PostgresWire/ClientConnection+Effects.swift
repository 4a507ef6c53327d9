import NIOCore
import Runtime
import SQL
import SessionState
import Values

// Carrying out what the machine decided, and asking the session.

extension ClientConnection {
  /// Carries out `effects` in order, with what follows from the session's answers.
  func carryOut() async {
    while !carryOutAtOnce() {
      let effect = effects[nextEffect]
      nextEffect += 1
      mustWait = false
      switch effect {
      case .authenticate(let request): await authenticate(request)
      case .query(let sql): await query(sql)
      case .request(let request): await answer(request)
      case .sync: await sync()
      case .ready: await reportReady()
      case .send, .sendByte, .flush, .startTLS, .cancel, .close, .copyBytes, .copyEnd, .copyFail:
        preconditionFailure("\(effect) never waits")
      }
    }
  }

  /// Carries out `effects` up to the first that has to wait.
  /// - Returns: whether there was none.
  func carryOutAtOnce() -> Bool {
    if !mustWait { mustWait = !carryOutUntilWaiting() }
    return !mustWait
  }

  private func carryOutUntilWaiting() -> Bool {
    while nextEffect < effects.count {
      switch effects[nextEffect] {
      case .send(let message): send(message)
      case .sendByte(let byte): out.writeInteger(byte)
      case .flush: flushSoon()
      case .startTLS:
        flush()
        tls = services.gatekeeper?.accept(.sql)
      case .cancel(let key): cancel(key)
      case .close: close()
      case .query(let sql): guard answerAtOnce(query: sql) else { return false }
      case .authenticate, .request, .sync, .ready: return false
      case .copyBytes, .copyEnd, .copyFail: break  // only while a statement pulls them: see `copyData`
      }
      nextEffect += 1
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
      case .sendByte, .startTLS, .cancel, .authenticate, .query, .request, .sync, .ready, .copyBytes, .copyEnd,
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

  private func query(_ sql: String) async {
    guard let session else { return }
    do {
      try await session.simpleQuery(sql, sink: self)
      machine.finished(.query, effects: &effects)
    } catch {
      machine.failed(error, effects: &effects)
    }
  }

  private func answer(_ request: ExtendedRequest) async {
    guard let session else { return }
    do {
      let completion: ConnectionMachine.Completion
      switch request {
      case .parse(let name, let sql, let parameterTypes):
        try await session.parse(name: name, sql: sql, parameterTypes: parameterTypes)
        completion = .parse
      case .bind(let bind):
        try await session.bind(
          portal: bind.portal, statement: bind.statement, parameters: bind.parameters,
          parameterFormats: bind.parameterFormats, resultFormats: bind.resultFormats)
        completion = .bind
      case .describe(.statement(let name)):
        completion = .describeStatement(try await session.describe(statement: name))
      case .describe(.portal(let name)):
        completion = .describePortal(try await session.describe(portal: name))
      case .execute(let portal, let maxRows):
        completion = .execute(
          try await session.execute(
            portal: portal, maxRows: maxRows, syncFollows: decoder.isSyncNext, sink: self))
      case .close(.statement(let name)):
        await session.close(statement: name)
        completion = .close
      case .close(.portal(let name)):
        await session.close(portal: name)
        completion = .close
      }
      machine.finished(completion, effects: &effects)
    } catch {
      machine.failed(error, effects: &effects)
    }
  }

  /// Has the session answer if it need not wait for anything.
  /// - Returns: whether it did. If not, nothing has happened yet; errors come that way, too.
  private func answerAtOnce(query sql: String) -> Bool {
    guard hasRoomForResults, let result = session?.queryAtOnce(sql) else { return false }
    let start = out.writerIndex
    if let columns = result.columns { send(.rowDescription(columns)) }
    guard write(result) else {
      out.moveWriterIndex(to: start)
      return false
    }
    complete(result)
    return true
  }

  private func complete(_ result: ImmediateResult) {
    send(.commandComplete(tag: result.tag))
    machine.answered(isReady: result.readiness != nil)
    if let readiness = result.readiness { report(readiness) }
  }

  /// Where the client does not keep up with its results, a statement waits.
  private var hasRoomForResults: Bool { out.readableBytes < services.settings.flushBytes && socket.isWritable }

  /// Answers a Bind without waiting. For a brief statement it also answers the Describe, Execute and Sync behind it.
  /// - Returns: false where the machine has to get the Bind.
  func answerRound(of bind: BindRequest) -> Bool {
    guard machine.phase.isBetweenStatements, bind.portal.isEmpty, hasRoomForResults, let rest = decoder.restOfRound,
      let session
    else { return false }
    let round = Round(
      statement: bind.statement, parameters: bind.parameters, parameterFormats: bind.parameterFormats,
      resultFormats: bind.resultFormats, syncFollows: rest.syncs)
    switch session.roundAtOnce(round) {
    case .unbound: return false
    case .bound(let columns):
      send(.bindComplete)
      if rest.describes {
        send(columns.map { .rowDescription($0) } ?? .noData)
        decoder.skipDescribe()
        counters.messagesReceived &+= 1
      }
      machine.answered(isReady: false)
    case .answered(let result):
      let start = out.writerIndex
      send(.bindComplete)
      if rest.describes { send(result.columns.map { .rowDescription($0) } ?? .noData) }
      guard write(result) else {
        out.moveWriterIndex(to: start)
        return false
      }
      decoder.skip(rest)
      counters.messagesReceived &+= rest.messageCount
      turn.isAdmitted = false
      complete(result)
    }
    return true
  }

  /// - Returns: false, with nothing written, where a row is too large for a message. What a write returns never is.
  private func write(_ result: ImmediateResult) -> Bool {
    let (start, columns, settings) = (out.writerIndex, result.columns ?? [], result.settings)
    do throws(SQLError) {
      for row in result.rows {
        try rowWriter.write(row, columns: columns, settings: settings, into: &out)
      }
    } catch {
      out.moveWriterIndex(to: start)
      return false
    }
    counters.rowsSent &+= result.rows.count
    return true
  }

  private func sync() async {
    guard let session else { return }
    do {
      try await session.sync()
      machine.finished(.sync, effects: &effects)
    } catch {
      machine.syncFailed(error, effects: &effects)
    }
  }

  private func reportReady() async {
    guard let session else { return }
    report(await session.ready())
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

  private func cancel(_ key: CancelKey) {
    counters.cancelRequests += 1
    guard services.gatekeeper?.mayCancel(from: socket.peer.host) ?? true else { return }
    if services.cancelKeys.isOwn(key) { services.cancelKeys.cancel(key) } else { services.forwardCancel(key) }
  }
}
