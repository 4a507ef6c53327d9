import Runtime
import Security
import Synchronization
import Values

/// The roles of a cluster, as far as tokens concern them.
package protocol TokenRoles: Sendable {
  /// Changes when a role does.
  var version: UInt64 { get }
  /// Whether a role is granted to `TokenSettings.grantee`, and can neither be nor become a superuser.
  func mayBeNamedByToken(_ role: String) -> Bool
}

/// Checks tokens with a node's current keys. A source that cannot be used any more leaves its earlier keys in force.
package final class TokenVerifier: Sendable {
  private struct Source {
    var content: [UInt8] = []
    var keys: [TokenKey] = []
    var problem: SecurityError?
    /// In monotonic nanoseconds.
    var readAt: UInt64?
  }

  private struct State {
    var sources: [Source]
    /// By their texts. A signature takes longer than a read by key.
    var verified: TextMap<Token> = [:]
    var verifiedBytes = 0
    /// Counts the changes of the keys.
    var generation = 0
    var hasMissedKey = false
    var isStopped = false
  }

  private let settings: TokenSettings
  private let roles: any TokenRoles
  private let clock: any Clock
  private let state: Mutex<State>

  private static let second: UInt64 = 1_000_000_000
  private static let verifiedBytesMax = 8 << 20
  /// A remote source is read sooner after a failure, and when a token names an unknown key.
  private static let remotePauses = (shortest: 10 * second, usual: 600 * second)

  /// Reads the files. `watch` reads the remote sources, so a node starts while its identity provider is down.
  package init(_ settings: TokenSettings, roles: any TokenRoles, clock: any Clock) throws(SecurityError) {
    self.settings = settings
    self.roles = roles
    self.clock = clock
    state = Mutex(State(sources: settings.keys.map { _ in Source() }))
    for (place, location) in settings.keys.enumerated() {
      guard !TokenKeySource(location: location).isRemote else {
        guard location.hasPrefix("https://") else { throw SecurityError("\(location): keys have to come by HTTPS") }
        try requirePinning(for: location)
        continue
      }
      if let problem = reload(place) { throw problem }
    }
  }

  package var problems: [SecurityError] { state.withLock { $0.sources.compactMap(\.problem) } }

  private var now: Double { Double(clock.wallMicroseconds()) / 1e6 }

  package func verify(_ text: String) throws(TokenError) -> Token {
    let token = try signed(text)
    try token.requireValid(at: now)
    let version = roles.version
    if token.allowingVersion.load(ordering: .relaxed) == version { return token }
    guard roles.mayBeNamedByToken(token.role) else { throw .role(token.role) }
    token.allowingVersion.store(version, ordering: .relaxed)
    return token
  }

  /// For a client that says who it is: the token has to name that role.
  package func verify(_ text: String, of user: String) throws(TokenError) -> Token {
    let token = try verify(text)
    guard token.role.utf8.elementsEqual(user.utf8) else { throw .otherRole(token.role) }
    return token
  }

  private func signed(_ text: String) throws(TokenError) -> Token {
    guard !settings.keys.isEmpty else { throw .noKeys }
    if let known = state.withLock({ $0.verified[text] }) { return known }
    let (keys, generation) = state.withLock { ($0.sources.flatMap(\.keys), $0.generation) }
    let token: Token
    do { token = try Token(text, keys: keys, settings) } catch {
      if error == .unknownKey { state.withLock { $0.hasMissedKey = true } }
      throw error
    }
    state.withLock { state in
      guard state.generation == generation else { return }
      if state.verifiedBytes > Self.verifiedBytesMax { Self.forgetTokens(&state) }
      state.verified[text] = token
      state.verifiedBytes += 2 * text.utf8.count
    }
    return token
  }

  private static func forgetTokens(_ state: inout State) {
    state.verified = [:]
    state.verifiedBytes = 0
  }

  // MARK: Keys

  /// Looks at the sources every second, until `stop`.
  package func watch(on runtime: Runtime, report: @escaping @Sendable (SecurityError) -> Void) {
    if settings.keys.isEmpty { return }
    let worker = runtime.blocking.makeWorker(named: "token keys")
    let loop = runtime.loops[0]
    loop.spawn { [self] in
      repeat {
        await withUnsafeContinuation { done in
          worker.submit(on: loop, { self.reloadDue().forEach(report) }, completion: { _ in done.resume() })
        }
      } while await loop.sleep(nanoseconds: Self.second) && !state.withLock(\.isStopped)
      worker.shutdown()
    }
  }

  package func stop() { state.withLock { $0.isStopped = true } }

  /// Blocks.
  /// - Returns: the new problems.
  package func reloadDue() -> [SecurityError] {
    let (sources, hasMissedKey) = state.withLock { ($0.sources, $0.hasMissedKey) }
    var problems: [SecurityError] = []
    for (place, source) in sources.enumerated() {
      if TokenKeySource(location: settings.keys[place]).isRemote {
        let pause = hasMissedKey || source.problem != nil ? Self.remotePauses.shortest : Self.remotePauses.usual
        if let readAt = source.readAt, clock.monotonicNanoseconds() - readAt < pause { continue }
        state.withLock { $0.hasMissedKey = false }
      }
      if let problem = reload(place), problem != source.problem { problems.append(problem) }
    }
    return problems
  }

  private func reload(_ place: Int) -> SecurityError? {
    let origin = TokenKeySource(location: settings.keys[place])
    var source = state.withLock { $0.sources[place] }
    var hasChanged = false
    do throws(SecurityError) {
      let content = try origin.read(authorities: settings.authorities)
      if content != source.content || source.keys.isEmpty {
        let keys = try origin.keys(in: content)
        if !keys.allSatisfy(\.isSecret) { try requirePinning(for: origin.location) }
        source.keys = keys
        source.content = content
        hasChanged = true
      }
      source.problem = nil
    } catch {
      source.problem = error
    }
    source.readAt = clock.monotonicNanoseconds()
    state.withLock { state in
      state.sources[place] = source
      guard hasChanged else { return }
      state.generation += 1
      Self.forgetTokens(&state)
    }
    return source.problem
  }

  /// A provider signs the tokens of all its applications with the same keys.
  private func requirePinning(for location: String) throws(SecurityError) {
    guard settings.issuers.isEmpty || settings.audiences.isEmpty else { return }
    throw SecurityError("the public keys of \(location) need the settings jwt_issuer and jwt_audience")
  }
}
