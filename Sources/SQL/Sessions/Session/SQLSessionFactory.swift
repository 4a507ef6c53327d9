import Executor
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import SessionRegistry
import SessionState
import Traces
import Values

/// Bounds of one session.
package struct SessionLimits: Sendable {
  package var preparedStatementsMax = 10_000
  package var portalsMax = 1_000
  package var cachedTextsMax = 256
  /// When a simple query gets a plan with parameters in the place of its literals.
  package var lifting = Lifting.whenRepeated
  /// For such plans, which all sessions of the node share.
  package var sharedPlanBytesMax = 32 << 20
  package var execution = ExecutionLimits()
  /// Whether tables are analyzed when many of their rows have changed. Else only ANALYZE does it.
  package var analyzesByItself = false
  /// The names under which clients may connect to the cluster's own database.
  package var databases: Set<String> = ["apus", "postgres", "yugabyte"]
  /// How many clients the node serves at a time; here only to be shown.
  package var connectionsMax = 100
  /// Called for each statement that has changed a definition, a role or a privilege. The text has no passwords.
  package var audit: (@Sendable (_ user: String, _ database: String, _ tag: String, _ redactedText: String) -> Void)?
  /// The node's `log_min_duration_statement`, with which sessions begin.
  package var logMinDurationMilliseconds = -1
  package var dialectOfNewDatabases = Dialect.postgres15
  package var logSlowStatement: (@Sendable (SlowStatement) -> Void)?
  package var logReplay: (@Sendable (ReplayReport) -> Void)?
  /// Nil on a node that records no spans.
  package var tracer: Tracer?
  /// Nil without a cluster.
  package var standby: (any StandbyPlane)?
  /// Gives each encrypted node a new key, and returns their number. Nil without a cluster.
  package var rotateKeys: (@Sendable () async throws(SQLError) -> Int)?
  /// For `pg_control_system`.
  package var systemID: @Sendable () -> Int64 = { 0 }
  /// Nil without a cluster.
  package var backups: (any BackupPlane)?
  /// Nil without a cluster.
  package var publishers: (any PublisherPlane)?
  /// Nil without a cluster.
  package var replication: (any ReplicationPlane)?
  package enum Lifting: Sendable { case never, whenRepeated, always }

  package init() {}

  /// A session may have a quarter of what the node has for all.
  func forOneSession(countingIn spills: SpillMeter) -> SessionLimits {
    var own = self
    own.execution.spillSpace?.sessionMeter = spills
    own.execution.memory = execution.memory.map {
      MemoryBudget(of: "this session", bytesMax: $0.bytesMax / 4, within: $0)
    }
    return own
  }
}

/// Makes the sessions of one node.
package struct SQLSessionFactory: SessionFactory {
  private let dataPlane: any DataPlane
  private let clock: any Clock
  private let random: any RandomSource
  private var limits: SessionLimits
  private let scheduler: Scheduler?
  private let planes = DatabasePlanes()
  private let sharedPlans: SharedPlans
  private let start: UInt64
  /// The sessions that it made and that still live.
  package let registry = SessionRegistry()
  /// Whether its sessions apply the changes of subscriptions.
  package var makesSubscribers = false
  /// Whether its sessions only watch the cluster (`SessionFacts.isObserver`).
  package var makesObservers = false
  /// As `SessionFacts.servesBearers` and `ownerOfGivenRows`.
  package var servesBearers = false
  package var ownerOfGivenRows: RoleID?
  /// As `SessionFacts.expiringTable`.
  package var expiringTable: TableID?

  package init(
    dataPlane: any DataPlane, runtime: Runtime, scheduler: Scheduler, limits: SessionLimits = SessionLimits()
  ) {
    var limits = limits
    limits.execution.memory = runtime.memory
    limits.execution.threads = runtime.queries
    self.init(
      dataPlane: dataPlane, clock: runtime.clock, random: runtime.random, limits: limits, scheduler: scheduler)
  }

  /// Time, chance and the scheduler are all that sessions take from the world; their own loops come with their
  /// connections.
  package init(
    dataPlane: any DataPlane, clock: any Clock, random: any RandomSource, limits: SessionLimits = SessionLimits(),
    scheduler: Scheduler? = nil
  ) {
    self.scheduler = scheduler
    self.dataPlane = dataPlane
    self.clock = clock
    self.random = random
    self.limits = limits
    sharedPlans = SharedPlans(bytesMax: limits.sharedPlanBytesMax)
    start = clock.wallMicroseconds()
  }

  /// The startup parameter `options`: `-c name=value` or `--name=value`, blanks escaped by a backslash.
  private static func commandLine(_ text: String) throws(SQLError) -> [(name: String, value: String)] {
    var words: [String] = []
    var word = ""
    var isEscaped = false
    for character in text {
      if isEscaped {
        word.append(character)
        isEscaped = false
      } else if character == "\\" {
        isEscaped = true
      } else if character == " " {
        if !word.isEmpty { words.append(word) }
        word = ""
      } else {
        word.append(character)
      }
    }
    if !word.isEmpty { words.append(word) }
    var settings: [(String, String)] = []
    var isAfterC = false
    for var word in words {
      if word == "-c", !isAfterC {
        isAfterC = true
        continue
      }
      if !isAfterC {
        guard word.hasPrefix("-c") || word.hasPrefix("--") else { throw badOption(word) }
        word.removeFirst(2)
      }
      isAfterC = false
      guard let equals = word.firstIndex(of: "=") else { throw badOption(word) }
      let name = word[..<equals].replacing("-", with: "_")
      settings.append((String(name), String(word[word.index(after: equals)...])))
    }
    return settings
  }

  private static func badOption(_ word: String) -> SQLError {
    SQLError(
      .syntaxError, "invalid command-line argument for server process: \(word)",
      hint: "Startup options have the form -c name=value.")
  }

  /// A session for the statements of sessions that another node has admitted.
  func makeRemoteSession(for given: SessionFacts, _ settings: Settings, loop: any Loop) -> SQLSession {
    var facts = given
    let isOwn = limits.databases.contains(facts.database)
    let plane = isOwn ? dataPlane : planes.plane(of: DatabaseName(name: facts.database), dataPlane)
    facts.clusterDatabases = limits.databases.sorted()
    facts.locale = facts.databaseObject(in: plane.catalog).database?.locale ?? DatabaseLocale()
    facts.dialect = settings.dialect
    facts.isObserver = true
    facts.gatewayNeed = GatewayNeed()
    var own = limits
    // Plans that it shared could hold values of the other node.
    own.lifting = .never
    return SQLSession(
      dataPlane: plane, clock: clock, random: random, limits: own, settings: settings, facts: facts,
      registry: SessionRegistry(),
      sharedPlans: sharedPlans, loop: loop,
      admission: scheduler.map { SessionAdmission(to: facts.record(ofDatabase: facts.database), by: $0, on: loop) })
  }

  package func makeSession(
    for principal: Principal, database: String, settings: [(name: String, value: String)], processID: Int32,
    loop: any Loop
  ) async throws(SQLError) -> any Session {
    var dataPlane = dataPlane
    if !limits.databases.contains(database) {
      let name = DatabaseName(name: database)
      guard dataPlane.catalog.schema(named: name.prefix) != nil || database == DatabaseDescriptor.templateName else {
        throw SQLError(.invalidCatalogName, "database \"\(database)\" does not exist")
      }
      dataPlane = planes.plane(of: name, dataPlane)
    }
    guard let role = dataPlane.catalog.roleObject(named: principal.user) else {
      throw SQLError("28000", "role \"\(principal.user)\" does not exist")
    }
    var facts = SessionFacts(of: principal, role: role.id, database: database, processID: processID)
    facts.clusterDatabases = limits.databases.sorted()
    facts.nodeStart = start
    (facts.isSubscriber, facts.isObserver) = (makesSubscribers, makesObservers)
    facts.servesBearers = servesBearers
    facts.expiringTable = expiringTable
    try await admit(&facts, as: role, dataPlane)
    var given: [(name: String, value: String)] = []
    facts.isForReplication = settings.contains { $0.name == "replication" }
    guard !facts.isForReplication || facts.rights(of: facts.loginRole, in: dataPlane.catalog).replicates else {
      throw .denied("must be superuser or replication role to start walsender")
    }
    for setting in settings where setting.name != "replication" {
      given += setting.name == "options" ? try Self.commandLine(setting.value) : [setting]
    }
    if let option = given.last(where: { $0.name == StatementAuthor.option }),
      case .bool(true) = try TextFormat.parse(option.value, as: .boolean, now: 0)
    {
      // Only a superuser can become every owner. For any other role, code may lose rights but never gains any.
      facts.author = facts.rights(of: facts.loginRole, in: dataPlane.catalog).isSuperuser ? .apus : .job
    }
    var initial = try self.settings(of: facts, given: given, limits: limits, in: dataPlane.catalog)
    let isLeftByBearer =
      principal.author != .client
      && dataPlane.catalog.bearersMayWriteCode(of: role.id, inDatabase: facts.record(ofDatabase: database))
    initial.start(under: isLeftByBearer ? .inherited : principal.token)
    // The owner needs no right to connect, so the checks of the login come first.
    facts.ownerOfGivenRows = ownerOfGivenRows
    // A session that tests rows lives on a query thread, and computes there.
    let admission = (facts.testsGivenRows ? nil : scheduler).map {
      SessionAdmission(to: facts.record(ofDatabase: database), by: $0, on: loop)
    }
    // The plans of Apus's own statements call functions in another way, those of expiry pass over policies, and given rows replace a table.
    let hasOwnPlans = facts.author == .apus || facts.testsGivenRows
    return SQLSession(
      dataPlane: dataPlane, clock: clock, random: random, limits: limits, settings: initial, facts: facts,
      registry: registry, sharedPlans: hasOwnPlans ? SharedPlans(bytesMax: 1 << 20) : sharedPlans, loop: loop,
      admission: admission)
  }
}
