import PostgresWire
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Tokens
import Values

/// A session of a pool, with the statements that the front has prepared in it.
final class PooledSession: @unchecked Sendable {
  // `@unchecked`: only the session's loop uses it.

  typealias RowTaker = (ArraySlice<Row>, [ResultColumn], FormatSettings) throws(SQLError) -> Void

  let key: SessionPool.Key
  let generation: Int
  var idleSince: UInt64 = 0
  private let session: SQLSession
  private let link: SessionLink
  private let requester: Requester
  private let release: @Sendable () -> Void
  /// By the objects that stand for them. It keeps these, so that no other object gets the address of one.
  private var prepared: [ObjectIdentifier: (name: String, owner: AnyObject)] = [:]
  private var preparedBytes = 0
  private var address: String??
  private var token: Token?
  /// The settings that describe the request, as the session has them, and those that it has yet to take.
  private var described: [(name: String, value: String)] = []
  private var changes: [(name: String, value: String)] = []
  private var before: SessionReuse?
  private var cancellation: Cancellation?
  private var isSpoiled = false

  private static let preparedMax = 200
  /// A plan takes many times the size of its text.
  private static let preparedBytesMax = 64 << 10

  init(for key: SessionPool.Key, of role: String, generation: Int, on loop: any Loop, _ services: APIServices)
    async throws(SQLError)
  {
    var factory = services.sessions
    var database = services.settings.database
    var settings = [("application_name", "apus api"), ("client_encoding", "UTF8")]
    // Each use brings the claims of its own token.
    var principal = Principal(user: role, author: .client, token: .bearer(claims: ""))
    switch key.use {
    case .rest(let schema, let isReadOnly, let timeZone, let ofFunction):
      factory.servesBearers = true
      let path = SQLText.quotedIdentifier(services.settings.schemas[schema]) + ", public, extensions"
      settings += [("search_path", path), ("role", role)]
      settings += ofFunction.map { ($0.name, $0.value) }
      if isReadOnly { settings.append(("default_transaction_read_only", "on")) }
      if let timeZone { settings.append(("timezone", timeZone)) }
    case .sql(let name, let options, let hasToken):
      if !hasToken { principal.token = .none }
      database = String(decoding: name, as: UTF8.self)
      settings.insert(("options", String(decoding: options, as: UTF8.self)), at: 0)
    case .rowTests(let owner):
      factory.servesBearers = true
      factory.ownerOfGivenRows = owner
      settings += [
        ("search_path", "public, extensions"), ("default_transaction_read_only", "on"), ("statement_timeout", "0"),
        ("datestyle", "ISO, MDY"), ("intervalstyle", "postgres"), ("apus.read_time", ""), ("apus.read_staleness", "0"),
        ("apus.home_region_only", "off"),
      ]
    }
    let keys = services.sql.cancelKeys
    guard let id = keys.reserve(secret: UInt32(truncatingIfNeeded: services.node.runtime.random.next())) else {
      throw SQLError(.tooManyConnections, "sorry, too many clients already")
    }
    do throws(SQLError) {
      let made = try await factory.makeSession(
        for: principal, database: database, settings: settings, processID: id.processID, loop: loop)
      guard let made = made as? SQLSession else { preconditionFailure("the factory makes no other sessions") }
      session = made
    } catch {
      keys.release(id)
      throw error
    }
    self.key = key
    self.generation = generation
    release = { keys.release(id) }
    let link = SessionLink()
    self.link = link
    requester = Requester(sink: link, needsAdmission: true) { link.resume(with: $0) }
  }

  /// Whether `pg_terminate_backend` has ended it.
  var isEnded: Bool { link.isEnded }

  func end() async {
    await session.terminate()
    release()
  }

  // MARK: One use

  func serve(_ caller: APICaller, from peer: Peer?, _ cancellation: Cancellation) async {
    if address != .some(peer?.address.host) {
      var client = SessionClient(address: peer?.address.host) { [link, weak session] _ in
        link.end()
        session?.abandon()
      }
      client.tls = peer?.tls.map { ($0.version, $0.cipher) }
      await session.attach(client)
      address = .some(peer?.address.host)
    }
    if let new = caller.token, new !== token {
      // A policy reads the subject for each row. With a setting of its own, it need not parse the claims for that.
      changes += [(TokenClaims.setting, new.claims), ("request.jwt.claim.sub", new.subject)]
    }
    token = caller.token
    self.cancellation = cancellation
    cancellation.session = session
  }

  /// Sets what functions and policies may read of the request. All requests of a key name the same settings in the same order.
  func describe(_ request: [(name: String, value: String)]) {
    for (place, setting) in request.enumerated()
    where place >= described.count || described[place].value != setting.value {
      changes.append(setting)
    }
    described = request
  }

  /// - Returns: whether another request may have the session.
  func endUse() -> Bool {
    cancellation?.session = nil
    let wasCancelled = cancellation.take()?.isCancelled == true
    return before.take()?.end(in: session) == true && !isSpoiled && !wasCancelled && !isEnded
      && prepared.count < Self.preparedMax && preparedBytes < Self.preparedBytesMax
  }

  // MARK: Statements

  /// Call it before the first `run` of a use.
  /// - Parameter owner: stands for the statement.
  /// - Returns: its name.
  func prepare(_ sql: String, for owner: AnyObject) async throws(SQLError) -> String {
    if let known = prepared[ObjectIdentifier(owner)] { return known.name }
    precondition(before == nil, "a statement is prepared after another one has run")
    // A statement that is refused leaves the session as it was.
    beginUse()
    let name = "apus_api_\(prepared.count)"
    try await send(.parse(name: name, sql: sql, parameterTypes: []))
    prepared[ObjectIdentifier(owner)] = (name, owner)
    preparedBytes += sql.utf8.count
    before = nil
    return name
  }

  /// Prepares a client's text as the statement without a name.
  @discardableResult
  func parse(_ sql: String) async throws(SQLError) -> [ResultColumn]? {
    beginUse()
    try await send(.parse(name: "", sql: sql, parameterTypes: []))
    guard case .describeStatement(let description) = try await send(.describeStatement("")) else { return nil }
    return description.columns
  }

  /// `commit` or `rollBack` has to follow the last statement. An error has rolled back already.
  /// - Parameter mayCommit: whether `commit` follows in any case.
  /// - Returns: the command tag.
  @discardableResult
  func run(_ name: String, _ parameters: [ArraySlice<UInt8>?], mayCommit: Bool, take: @escaping RowTaker)
    async throws(SQLError)
    -> String
  {
    beginUse()
    let binding = BindRequest(
      portal: "", statement: name, parameterFormats: [], parameters: parameters, resultFormats: [])
    try await send(.bind(binding))
    link.take = take
    defer { link.take = nil }
    let reply = try await send(.execute(portal: "", maxRows: 0, syncFollows: mayCommit))
    return if case .execute(.complete(let tag)) = reply { tag } else { "" }
  }

  /// - Returns: whether a statement has left a transaction block open.
  @discardableResult
  func commit() async throws(SQLError) -> Bool {
    try await send(.sync)
    return session.readiness().status != .idle
  }

  func rollBack() async {
    if (try? await send(.query("ROLLBACK"))) == nil { isSpoiled = true }
    _ = session.readiness()
  }

  private func beginUse() {
    if before == nil { before = SessionReuse(of: session, request: exchange(&changes, with: [])) }
  }

  @discardableResult
  private func send(_ request: SessionRequest) async throws(SQLError) -> SessionReply {
    guard cancellation?.isCancelled != true else { throw RunningStatement.Reason.userRequest.error }
    if let reply = session.begin(request, for: requester) { return reply }
    do throws(SQLError) { return try await link.reply() } catch {
      if error.endsConnection || error == .changedResult { isSpoiled = true }
      if session.begin(.sync, for: requester) == nil { _ = try? await link.reply() }
      _ = session.readiness()
      throw error
    }
  }
}
