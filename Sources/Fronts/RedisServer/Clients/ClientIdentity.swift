import Operations
import Schema
import Security
import SessionRegistry

/// Which role a client is, what it is called, and which database and protocol it has chosen.
final class ClientIdentity {
  let id: Int
  /// Its role is `everyone` before a login.
  private(set) var caller = Caller(.everyone)
  private(set) var monitor: ClientMonitor?
  var role: RoleID { caller.role }
  var subscriptions = [0, 0, 0] { didSet { publish() } }
  /// Whether it has logged in, and the node is ready.
  private(set) var isServed = false
  var database = 0 {
    didSet {
      cache?.use(database: database)
      publish()
    }
  }
  /// Set while `CLIENT TRACKING` is on.
  var cache: ClientCache? {
    get { caller.cache }
    set {
      if newValue !== caller.cache { caller.cache?.close() }
      caller.cache = newValue
      newValue?.use(database: database)
      publish()
    }
  }
  private var library = (name: "", version: "") { didSet { publish() } }

  private let socket: RedisSocket
  private let server: ServerState
  private(set) var user: String?
  private var name: Bytes = []
  private var hasTriedCertificate = false

  private var gatekeeper: Gatekeeper? { server.settings.gatekeeper }

  init(id: Int, _ socket: RedisSocket, _ server: ServerState) {
    (self.id, self.socket, self.server) = (id, socket, server)
    reset()
  }

  func reset() {
    cache = nil
    (name, socket.isRESP3, isServed, hasTriedCertificate, database) = ([], false, false, false, 0)
    if gatekeeper == nil { become(Gatekeeper.admin, .superuser) } else { become(nil, .everyone) }
  }

  private func become(_ user: String?, _ role: RoleID) {
    self.user = user
    socket.decoder.isAuthenticated = user != nil
    let cache = cache
    caller = Caller(role, in: server.services.plane.catalog)
    caller.cache = cache
    caller.processID = Int32(id)
    caller.running = RunningStatement()
    monitor?.leave()
    monitor = user.map { ClientMonitor(user: $0, caller, socket, server) }
    publish()
  }

  private func publish() {
    monitor?.name = name.text
    let card = ClientList.Card(
      user: user, role: role, name: name.text, library: library, database: database, subscriptions: subscriptions,
      tracking: cache?.options, activity: monitor?.activity, running: caller.running)
    server.clients.update(id, to: card)
  }

  // MARK: Logins

  /// A client with a certificate needs no `AUTH`, where the host rules let that be enough.
  func requireLogin() async throws {
    try server.requireReady()
    if user == nil, !exchange(&hasTriedCertificate, with: true), let name = socket.tlsFacts?.certificate?.commonName {
      try? await logIn(as: name, password: nil)
    }
    guard user != nil else { throw CommandError("Authentication required.", code: "NOAUTH") }
    isServed = true
  }

  func authenticate(_ args: inout Arguments) async throws {
    guard args.remainingCount <= 2 else { throw CommandError.syntax }
    let name = args.remainingCount == 2 ? try args.next() : nil
    if name == nil, gatekeeper == nil {
      throw CommandError(
        "AUTH <password> called without any password configured for the default user. Are you sure your "
          + "configuration is correct?")
    }
    try await logIn(as: name?.text ?? "default", password: try args.next().text)
  }

  private func logIn(as given: String, password: String?) async throws {
    try server.requireReady()
    let plane = server.services.plane
    try await plane.requireCurrentCatalog(deadline: nil)
    // Clients send `default` where their address has a password and no user.
    let name = given == "default" && plane.catalog.roleObject(named: given) == nil ? Gatekeeper.admin : given
    if let gatekeeper { try await pass(gatekeeper, as: name, password: password) }
    let catalog = plane.catalog
    guard let object = catalog.roleObject(named: name), object.role?.canLogin == true else { throw Self.wrongPassword }
    let database = DatabaseDescriptor.ownName
    guard Rights(object.id, in: catalog, database: database).has(.connect, on: catalog.databaseObject(named: database))
    else { throw CommandError("permission denied for database \"\(database)\"", code: "NOPERM") }
    try await requireRoom(for: object, in: catalog)
    become(object.name, object.id)
  }

  /// A `CONNECTION LIMIT` counts the SQL and Redis clients of all nodes.
  private func requireRoom(for object: TableDescriptor, in catalog: CatalogSnapshot) async throws {
    let database = DatabaseDescriptor.ownName
    let databaseLimit = catalog.databaseObject(named: database).database?.connectionLimit ?? -1
    guard let role = object.role, !role.isSuperuser, role.connectionLimit >= 0 || databaseLimit >= 0 else { return }
    let all = await server.services.plane.otherSessions() + server.settings.sessions.statuses
    let others = all.filter { $0.processID != id }
    if role.connectionLimit >= 0, others.count(where: { catalog.role(of: $0) == object.id }) >= role.connectionLimit {
      throw CommandError("too many connections for role \"\(object.name)\"")
    }
    if databaseLimit >= 0, others.count(where: { $0.database == database }) >= databaseLimit {
      throw CommandError("too many connections for database \"\(database)\"")
    }
  }

  private func pass(_ gatekeeper: Gatekeeper, as name: String, password: String?) async throws {
    let attempt = LoginAttempt(
      user: name, database: DatabaseDescriptor.ownName, address: socket.address.host, tls: socket.tlsFacts, port: "kv")
    let refusal: Gatekeeper.Refusal?
    switch gatekeeper.verdict(on: attempt) {
    case .admit: refusal = nil
    case .refuse(let reason): refusal = reason
    case .askToken: refusal = .hostRule
    case .ask(let verifier):
      guard let password, let passwords = server.settings.passwords else { throw Self.wrongPassword }
      refusal = await passwords.check(password, of: attempt, against: verifier)
    }
    switch refusal {
    case nil: return
    case .needsTLS: throw CommandError("this node accepts only connections with TLS", code: "DENIED")
    case .hostRule: throw CommandError("no host rule lets this client in", code: "DENIED")
    case .certificate: throw CommandError("the login needs another client certificate", code: "DENIED")
    case .tooManyFailures: throw CommandError("too many logins have failed; try again in a minute", code: "DENIED")
    case .password: throw Self.wrongPassword
    }
  }

  private static var wrongPassword: CommandError {
    CommandError("invalid username-password pair or user is disabled.", code: "WRONGPASS")
  }

  // MARK: HELLO and CLIENT

  func hello(_ args: inout Arguments) async throws -> Reply {
    var version = socket.isRESP3 ? 3 : 2
    if !args.isAtEnd {
      version = try args.integer(from: .min, else: "Protocol version is not an integer or out of range")
    }
    guard version == 2 || version == 3 else { throw CommandError("unsupported protocol version", code: "NOPROTO") }
    var (login, newName): ([Bytes]?, Bytes?) = (nil, nil)
    while !args.isAtEnd {
      if args.take("auth", before: 2) {
        login = try args.next(2)
      } else if args.take("setname", before: 1) {
        newName = try Self.checked(name: try args.next())
      } else {
        throw CommandError("Syntax error in HELLO option '\(try args.next().quoted)'")
      }
    }
    if let login { try await logIn(as: login[0].text, password: login[1].text) }
    try await requireLogin()
    (name, socket.isRESP3) = (newName ?? name, version == 3)
    publish()
    let items: [(String, Reply)] = [
      ("server", .text("redis")),
      ("version", .text(ServerCommands.announcedVersion(in: server.services.plane.catalog))),
      ("proto", .integer(version)),
      ("id", .integer(id)), ("mode", .text(server.mode.rawValue)),
      ("role", .text(server.services.plane.catalog.isStandby ? "replica" : "master")), ("modules", .array([])),
    ]
    return .map(items.flatMap { [.text($0.0), $0.1] })
  }

  func client(_ args: inout Arguments, connection: String) async throws -> Reply {
    let word = try args.next()
    switch (word.keyword, args.remainingCount) {
    case ("id", 0): return .integer(id)
    case ("getname", 0): return name.isEmpty ? .null : .bulk(name)
    case ("info", 0):
      return .text(
        "\(server.clients[id]?.line(at: server.services.runtime.clock.wallMicroseconds()) ?? "") \(connection)\n")
    case ("list", _), ("kill", 1...): return try await ClientSearch(args.all, by: role, id: id, server.services).reply()
    case ("setname", 1):
      name = try Self.checked(name: try args.next())
      publish()
      return .ok
    case ("setinfo", 2):
      let isName = try args.either("lib-name", or: "lib-ver")
      let text = try Self.checked(name: try args.next()).text
      if isName { library.name = text } else { library.version = text }
      return .ok
    case ("id", _), ("getname", _), ("info", _), ("setname", _), ("setinfo", _), ("kill", _):
      throw CommandError.arity("client|\(word.keyword)")
    default: throw CommandError.subcommand(word, of: "client")
    }
  }

  private static func checked(name: Bytes) throws -> Bytes {
    guard name.allSatisfy({ (33...126).contains($0) }), name.count <= 1024 else {
      throw CommandError("Client names cannot contain spaces, newlines or special characters.")
    }
    return name
  }
}
