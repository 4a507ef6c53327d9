import Crypto
import Logging
import Runtime
import Synchronization

/// What a login needs to know of a role.
package struct LoginRole: Sendable {
  package var canLogin: Bool
  package var verifier: ScramVerifier?
  /// When its password stops being valid, in microseconds since the Unix epoch.
  package var passwordExpiry: Int64?

  package init(canLogin: Bool, verifier: ScramVerifier? = nil, passwordExpiry: Int64? = nil) {
    self.canLogin = canLogin
    self.verifier = verifier
    self.passwordExpiry = passwordExpiry
  }
}

/// The roles of a cluster, as one node knows them.
package protocol RoleSource: Sendable {
  func role(named name: String) -> LoginRole?
  func isMember(_ user: String, of role: String) -> Bool
  /// Waits for a few seconds at most, until the node knows every change of a role that a client was told of.
  func awaitCurrent() async -> Bool
  /// The same on all nodes, and unknown to clients.
  var secret: [UInt8] { get }
}

/// A client that says who it is.
package struct LoginAttempt: Sendable {
  package let user: String
  /// Nil for HTTP.
  package let database: String?
  package let address: String
  let tlsVersion: String?
  let certificate: Certificate?
  let port: String

  /// - Parameters:
  ///   - tls: of a session that `Gatekeeper.accept` has made.
  ///   - port: its name in the audit log, if it is neither that of SQL nor that of HTTP.
  package init(user: String, database: String?, address: String, tls: TLSFacts?, port: String? = nil) {
    self.port = port ?? (database == nil ? "http" : "sql")
    self.user = user
    self.database = database
    self.address = address
    tlsVersion = tls?.version
    certificate = tls?.certificate
  }
}

/// Decides who logs in to a secure node, on all ports alike. The audit log gets the cause of a refusal; the client gets one
/// of a few fixed answers.
package final class Gatekeeper: Sendable {
  package enum Verdict: Sendable {
    case admit
    case refuse(Refusal)
    /// The client has to prove a password; `conclude` follows.
    case ask(ScramVerifier)
    /// The client has to send a token.
    case askToken
  }

  package enum Refusal: Error { case needsTLS, hostRule, certificate, password, tooManyFailures }

  /// The built-in superuser, whose password may come from a file.
  package static let admin = "apus"

  /// Nil for the API's port of a node without certificates, which asks for secrets all the same.
  package let files: SecurityFiles?
  package let roles: any RoleSource
  package let audit: AuditLog
  private let clock: any Clock
  private let throttle = Mutex(Throttle())
  private let cancels = Mutex<(second: UInt64, counts: [[UInt8]: Int])>((0, [:]))
  private static let cancelsPerSecondMax = 200

  package init(files: SecurityFiles?, roles: any RoleSource, audit: AuditLog, clock: any Clock) {
    self.files = files
    self.roles = roles
    self.audit = audit
    self.clock = clock
  }

  /// The server's side of TLS. A client may come without a certificate; one that it brings has to be valid, and no node's.
  package func accept(_ service: TLSContext.Service) -> TLSSession {
    guard let credentials = files?.current else { preconditionFailure("a node without certificates has no TLS") }
    return TLSSession(service == .sql ? credentials.sql : credentials.http) { chain throws(SecurityError) in
      guard let leaf = chain.first else { return }
      try credentials.clientTrust.verify(chain, for: .client)
      if let node = leaf.node { throw SecurityError("the certificate is that of \(node), and no client's") }
    }
  }

  package func verdict(on attempt: LoginAttempt) -> Verdict {
    switch method(for: attempt) {
    case .failure(let refusal): .refuse(refusal)
    case .success(.trust): admit(attempt, by: "trust")
    case .success(.certificate): admit(attempt, by: "certificate")
    case .success(.token): .askToken
    case .success: .ask(verifier(of: attempt.user))
    }
  }

  /// For the API's port, where each client brings a password or a token. A host rule has to take that kind of secret, or trust the client.
  package func refusal(of attempt: LoginAttempt, bringing secret: HostRules.Method) -> Refusal? {
    guard files?.current.hostRules != nil else { return nil }
    switch method(for: attempt) {
    case .failure(let refusal): return refusal
    case .success(secret), .success(.trust): return nil
    case .success: return refuse(attempt, .hostRule, "the host rule asks for another kind of login")
    }
  }

  /// How the client has to prove who it is.
  private func method(for attempt: LoginAttempt) -> Result<HostRules.Method, Refusal> {
    let hasTLS = attempt.tlsVersion != nil
    let isNamed = attempt.certificate?.commonName?.utf8.elementsEqual(attempt.user.utf8) == true
    guard let rules = files?.current.hostRules else {
      guard hasTLS else { return .failure(refuse(attempt, .needsTLS, "the client does not use TLS")) }
      return .success(isNamed ? .certificate : .password)
    }
    let rule = rules.rule(
      user: attempt.user, database: attempt.database, address: IPAddress(attempt.address), hasTLS: hasTLS
    ) {
      roles.isMember(attempt.user, of: $0)
    }
    guard let rule else { return .failure(refuse(attempt, .hostRule, "no host rule matches")) }
    if rule.certificate != .none, attempt.certificate == nil {
      return .failure(refuse(attempt, .certificate, "the host rule in line \(rule.line) needs a certificate"))
    }
    if rule.certificate == .name, !isNamed {
      let name = attempt.certificate?.commonName ?? ""
      return .failure(refuse(attempt, .certificate, "the certificate is for \"\(name)\""))
    }
    guard rule.method == .reject else { return .success(rule.method) }
    return .failure(refuse(attempt, .hostRule, "the host rule in line \(rule.line) rejects the client"))
  }

  /// What the password of a user has to match. A name without one gets a verifier that looks alike.
  package func verifier(of user: String) -> ScramVerifier { password(of: user).verifier }

  /// Records how a login by token has ended.
  /// - Parameter problem: nil for a good token.
  package func conclude(_ attempt: LoginAttempt, tokenProblem problem: String?) {
    guard let problem else { return record(attempt, by: "jwt") }
    audit.refused("login", fields(of: attempt, ["reason": "\(problem)"]))
  }

  /// Whether a client that has logged in over HTTP has also proved what the host rule for a database demands.
  package func extends(_ login: LoginAttempt, to database: String) -> Bool {
    guard let rules = files?.current.hostRules else { return true }
    func rule(for database: String?) -> HostRules.Rule? {
      rules.rule(user: login.user, database: database, address: IPAddress(login.address), hasTLS: true) {
        roles.isMember(login.user, of: $0)
      }
    }
    guard let met = rule(for: nil), let wanted = rule(for: database), wanted.method != .reject else { return false }
    return [.trust, met.method].contains(wanted.method) && [.none, met.certificate].contains(wanted.certificate)
  }

  /// Bounds the guessing of cancel keys, which have 32 bits.
  package func mayCancel(from address: String) -> Bool {
    let (second, origin) = (clock.monotonicNanoseconds() / 1_000_000_000, IPAddress(address)?.origin ?? [])
    return cancels.withLock { cancels in
      if cancels.second != second { cancels = (second, [:]) }
      cancels.counts[origin, default: 0] += 1
      return cancels.counts[origin, default: 0] <= Self.cancelsPerSecondMax
    }
  }

  /// Whether a password of this client may be checked at this moment.
  package func mayGuess(_ attempt: LoginAttempt) -> Bool {
    throttle.withLock { $0.allows(attempt.user, from: IPAddress(attempt.address), now: clock.monotonicNanoseconds()) }
  }

  /// - Parameter proved: the verifier whose password the client has proved; nil for a wrong password.
  /// - Returns: nil where the client comes in.
  package func conclude(_ attempt: LoginAttempt, proved: ScramVerifier?) -> Refusal? {
    let (address, now) = (IPAddress(attempt.address), clock.monotonicNanoseconds())
    let (verifier, obstacle) = password(of: attempt.user)
    let problem = obstacle ?? (proved == verifier ? nil : "the password is wrong")
    // In one step, so that attempts which run side by side are throttled like any others.
    let isAllowed = throttle.withLock { throttle in
      guard throttle.allows(attempt.user, from: address, now: now) else { return false }
      if problem == nil {
        throttle.succeeded(attempt.user, from: address)
      } else {
        throttle.failed(attempt.user, from: address, now: now)
      }
      return true
    }
    guard let reason = isAllowed ? problem : "too many logins have failed" else {
      record(attempt, by: "password")
      return nil
    }
    audit.refused("login", fields(of: attempt, ["reason": "\(reason)"]))
    return isAllowed ? .password : .tooManyFailures
  }

  /// The verifier that a client has to match, and why even that would not let it in.
  private func password(of user: String) -> (verifier: ScramVerifier, obstacle: String?) {
    let mock = ScramVerifier(mockFor: user, secret: roles.secret)
    if user == Self.admin, let verifier = files?.current.adminPassword { return (verifier, nil) }
    guard let role = roles.role(named: user) else { return (mock, "there is no such role") }
    guard let verifier = role.verifier else { return (mock, "the role has no password") }
    if let expiry = role.passwordExpiry, expiry < clock.wallMicroseconds() {
      return (verifier, "the password has expired")
    }
    return (verifier, role.canLogin ? nil : "the role may not log in")
  }

  private func admit(_ attempt: LoginAttempt, by method: String) -> Verdict {
    guard roles.role(named: attempt.user)?.canLogin == true else {
      let refusal: Refusal = method == "trust" ? .hostRule : .certificate
      return .refuse(refuse(attempt, refusal, "there is no such role that may log in"))
    }
    record(attempt, by: method)
    return .admit
  }

  /// HTTP logs in with every request, which would flood the log.
  private func record(_ attempt: LoginAttempt, by method: String) {
    if ["http", "api"].contains(attempt.port) { return }
    audit.record("login", "logged in", fields(of: attempt, ["method": "\(method)"]))
  }

  private func refuse(_ attempt: LoginAttempt, _ refusal: Refusal, _ reason: String) -> Refusal {
    audit.refused("login", fields(of: attempt, ["reason": "\(reason)"]))
    return refusal
  }

  private func fields(of attempt: LoginAttempt, _ others: Logger.Metadata) -> Logger.Metadata {
    func short(_ text: String) -> Logger.MetadataValue { "\(String(text.unicodeScalars.prefix(64)))" }
    var fields = others
    fields["user"] = short(attempt.user)
    fields["address"] = "\(attempt.address)"
    fields["tls"] = "\(attempt.tlsVersion ?? "none")"
    fields["port"] = "\(attempt.port)"
    fields["database"] = attempt.database.map(short)
    return fields
  }
}
