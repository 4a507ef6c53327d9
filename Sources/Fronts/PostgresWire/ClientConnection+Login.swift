import Crypto
import Runtime
import Security
import SessionRegistry
import SessionState
import Sessions
import Tokens
import Values

// From the first byte to the first ReadyForQuery.

extension ClientConnection {
  /// Until the first ReadyForQuery, or the end.
  func serveStartup() async {
    while !isOver, !isAuthenticated {
      guard let packet = await next({ decoder throws(WireViolation) in try decoder.nextStartup() }) else { return }
      // Without ALPN, an attacker could have sent a client of another protocol here.
      if beganWithTLS, tls?.hasAgreedOnProtocol != true { return close() }
      machine.received(packet, bytesBehind: decoder.bufferedBytes, effects: &effects)
      while !carryOutEffects(), let request = login.take() { await authenticate(request) }
    }
  }

  /// A client may close its socket right behind a cancel request, before `serveStartup` has read that.
  func takeLastCancelRequest() {
    guard case .startup = machine.phase, !beganWithTLS || tls?.hasAgreedOnProtocol == true,
      case .cancel(let key)? = try? decoder.nextStartup()
    else { return }
    cancel(key)
  }

  func authenticate(_ request: StartupRequest) async {
    do throws(SQLError) {
      if let refusal { throw refusal }
      if let check = socket.login {
        guard let secret = await askPlainPassword() else { return }
        claims = try await check(request.user, request.database, secret)
      } else if let gatekeeper = services.gatekeeper {
        guard try await logIn(request, at: gatekeeper) else { return }
      } else if !socket.peer.isLoopback {
        throw SQLError(
          "28000", "connections from other hosts are not accepted",
          hint: "Connect over loopback, or give the node certificates: see the manual's page on security.")
      } else {
        // libpq goes on to its next host only for a refusal that comes before the authentication.
        try await services.factory.requireReady()
      }
      let (host, isOperator) = (socket.peer.host, services.gatekeeper != nil && request.user == Gatekeeper.admin)
      if let refusal = services.admit({ $0.authenticate(from: host, isOperator: isOperator) }) {
        counters.connectionsRefused += 1
        throw refusal
      }
    } catch {
      return machine.ended(error, effects: &effects)
    }
    isAuthenticated = true
    machine.authenticated(effects: &effects)
    await makeSession(request)
  }

  /// - Returns: false where the connection is over.
  private func logIn(_ request: StartupRequest, at gatekeeper: Gatekeeper) async throws(SQLError) -> Bool {
    // The built-in superuser has to get into a node that has lost its cluster, too.
    if request.user != Gatekeeper.admin {
      // The reason is not for a client that has not logged in.
      guard await gatekeeper.roles.awaitCurrent(), (try? await services.factory.requireReady()) != nil else {
        throw SQLError(.cannotConnectNow, "the database system is not accepting connections", hint: "Try another node.")
      }
    }
    let attempt = LoginAttempt(
      user: request.user, database: request.database, address: socket.peer.host, tls: tls?.facts)
    switch gatekeeper.verdict(on: attempt) {
    case .admit: return !isOver
    case .refuse(let refusal): throw refusal.error(for: attempt)
    case .ask(let verifier): return try await checkPassword(of: attempt, against: verifier, at: gatekeeper)
    case .askToken: return try await checkToken(of: attempt, at: gatekeeper)
    }
  }

  private func checkToken(of attempt: LoginAttempt, at gatekeeper: Gatekeeper) async throws(SQLError) -> Bool {
    guard let text = await askPlainPassword() else { return false }
    do throws(TokenError) {
      guard let tokens = services.tokens else { throw .noKeys }
      claims = try tokens.verify(text, of: attempt.user).claims
    } catch {
      gatekeeper.conclude(attempt, tokenProblem: error.description)
      throw SQLError("28P01", "JWT authentication failed for user \"\(attempt.user)\": \(error)")
    }
    gatekeeper.conclude(attempt, tokenProblem: nil)
    return true
  }

  private func askPlainPassword() async -> String? {
    await ask(.askPlainPassword).map { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
  }

  private func checkPassword(of attempt: LoginAttempt, against verifier: ScramVerifier, at gatekeeper: Gatekeeper)
    async throws(SQLError) -> Bool
  {
    var exchange = ScramExchange(
      verifier: verifier, channelBinding: tls?.channelBinding,
      nonce: services.random.bytes(count: ScramExchange.nonceByteCount))
    var outcome: [UInt8]?
    do throws(ScramExchange.Failure) {
      guard let first = await ask(.saslMechanisms(exchange.mechanisms)) else { return false }
      // The mechanism, a NUL, four bytes of length, and the message.
      let name = first.prefix { $0 != 0 }
      let challenge = try exchange.begin(
        mechanism: String(decoding: name, as: UTF8.self), message: Array(first.dropFirst(name.count + 5)))
      guard let last = await ask(.saslChallenge(challenge)) else { return false }
      outcome = try exchange.finish(message: last)
    } catch {
      if case .malformed(let reason) = error {
        gatekeeper.audit.refused(
          "login", ["address": "\(attempt.address)", "port": "sql", "reason": "SCRAM: \(reason)"])
        throw SQLError(.protocolViolation, "malformed SCRAM message", detail: "In this login, \(reason).")
      }
    }
    if let refusal = gatekeeper.conclude(attempt, proved: outcome.map { _ in verifier }) {
      throw refusal.error(for: attempt)
    }
    send(.saslOutcome(outcome ?? []))
    return true
  }

  private func ask(_ question: BackendMessage) async -> [UInt8]? {
    send(question)
    flush()
    let answer = await next { decoder throws(WireViolation) in try decoder.nextUnauthenticated() }
    return if case .password(let bytes) = answer { bytes } else { nil }
  }

  private func makeSession(_ request: StartupRequest) async {
    let secret = UInt32(truncatingIfNeeded: services.random.next() >> 32)
    guard let key = services.cancelKeys.reserve(secret: secret) else {
      return machine.ended(SQLError(.tooManyConnections, "sorry, too many clients already"), effects: &effects)
    }
    self.key = key
    do {
      let token = claims.map { TokenLimits.bearer(claims: $0) } ?? .none
      let session = try await services.factory.makeSession(
        for: Principal(user: request.user, author: .client, token: token), database: request.database,
        settings: request.settings.map { ($0.name, $0.value) },
        processID: key.processID, loop: loop)
      self.session = session
      requester = Requester(sink: self, needsAdmission: true) { result in
        self.onOwnLoop(with: result) { $0.resume(with: $1) }
      }
      services.cancelKeys.attach(session, to: key)
      var client = SessionClient(address: socket.peer.host.isEmpty ? nil : socket.peer.host) {
        [loop] error in
        loop.execute { self.assumeIsolated { $0.end(error, urgently: true) } }
      }
      client.port = socket.peerPort
      client.tls = tls.map { ($0.facts.version, $0.facts.cipher) }
      client.hear = { [loop] message in
        // What a client has said itself it hears before the end of its statement.
        if loop.isCurrent { return self.assumeIsolated { $0.hear(message) } }
        loop.execute { self.assumeIsolated { $0.hear(message) } }
      }
      await session.attach(client)
      machine.started(key: key, reportedSettings: await session.reportedSettings(), effects: &effects)
    } catch {
      machine.ended(error, effects: &effects)
    }
  }
}

extension Gatekeeper.Refusal {
  package func error(for attempt: LoginAttempt) -> SQLError {
    switch self {
    case .needsTLS: SQLError("28000", "this server requires TLS", hint: "Connect with sslmode=verify-full.")
    case .hostRule:
      SQLError(
        "28000",
        "no host rule admits host \"\(attempt.address)\", user \"\(attempt.user)\", database \"\(attempt.database ?? "")\""
      )
    case .certificate: SQLError("28000", "certificate authentication failed for user \"\(attempt.user)\"")
    case .password: SQLError("28P01", "password authentication failed for user \"\(attempt.user)\"")
    case .tooManyFailures: SQLError("28000", "too many logins have failed", hint: "Try again in a minute.")
    }
  }
}
