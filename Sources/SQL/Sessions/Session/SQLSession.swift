import Definitions
import Executor
import Expressions
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import SessionRegistry
import SessionState
import Syntax
import SystemCatalog
import Values

/// One client's session: prepared statements, portals, settings, and the running of statements one after the other.
///
/// An actor on its connection's loop, so a statement moves between wire, session and data plane without a switch of
/// threads. `RequestRun` serves its requests.
package actor SQLSession: Session, LoopActor {
  let dataPlane: any DataPlane
  /// The same plane; nil in the cluster's own database.
  let databasePlane: DatabasePlane?
  let clock: any Clock
  let random: any RandomSource
  let limits: SessionLimits
  let facts: SessionFacts
  package nonisolated let loop: any Loop
  package nonisolated let unownedExecutor: UnownedSerialExecutor
  /// Where its queries compute that are more than a few rows by their keys.
  let queryLoop: any Loop
  /// Nil without a cluster.
  let admission: SessionAdmission?
  nonisolated let running = RunningStatement()
  /// That of `statement_timeout`, with the number of the execution that it stops.
  var statementTimer: (work: any ScheduledWork, number: UInt64)?

  var settings: Settings {
    didSet { routines.doubtEnvironment() }
  }
  let publishedSettings = PublishedSettings()
  var prepared = PreparedStatements()
  let portals: Portals
  let requests = RequestRun()
  /// See `requireRoom`.
  let keptMemory: MemoryShare
  /// Nil between transactions.
  var transaction: SessionTransaction?
  /// Where the running statement stands.
  var place = StatementPlace()
  let routines = RoutineState()
  /// Temporary tables that were made `ON COMMIT DELETE ROWS`.
  var emptiedAtCommit: [TableID] = []
  /// When the client's latest message came: `statement_timestamp()`.
  var statementTime: Int64 = 0 {
    didSet { routines.doubtEnvironment() }
  }
  /// The start of a transaction that has yet to begin, once a literal or a parameter may have read it as `'now'`.
  var nextTransactionTime: Int64?
  var reported: ReportedSettings
  /// As of the settings' `builtInChangeCount`.
  var keepalive = (generation: -1, value: Keepalive())
  nonisolated let activity: SessionActivity
  let registry: SessionRegistry
  let meter: StatementMeter
  /// Nil on a node that records no spans.
  let trace: SessionTrace?
  let texts: SessionTexts
  let sharedPlans: SharedPlans
  let knownNames: KnownNames
  /// Executions share its state until they change it. Made anew when the settings are others.
  var lastExecutor: Executor?
  var counts = SessionCounts(sessions: 1, open: 1)
  let spills = SpillMeter()
  let sizes = RelationSizes()
  /// What currval and lastval answer.
  let sequenceValues: SequenceValues
  let recording: Recording
  /// Whether the data plane knows the table locks of `activity`.
  var hasShownLocks = false
  /// Set by `setseed`.
  var seededRandom: SetSeedRandom? {
    didSet { routines.doubtEnvironment() }
  }
  let advisoryLocks: AdvisoryLocks
  /// Nil until it makes a temporary table.
  var temporarySchema: String?
  /// Whether it may own a replication slot.
  var usesSlots = false
  /// Whether it may listen to a channel.
  var hasListened = false
  /// Nil once a transaction has committed with it.
  var commitGuard: CommitGuard?
  /// As it was last sent to a home.
  var profile: SessionProfile?
  /// The client's address and port, once a statement has taken them to its home.
  var clientFacts: [Datum] = []
  let sources: EvaluationContext.Sources
  /// Set where it runs the statements of other nodes' sessions.
  let remoteSession: RemoteSession?

  /// The portal whose statement runs.
  var runningPortal: Portal? { requests.portal }

  init(
    dataPlane: any DataPlane, clock: any Clock, random: any RandomSource, limits: SessionLimits, settings: Settings,
    facts: SessionFacts, registry: SessionRegistry, sharedPlans: SharedPlans, loop: any Loop,
    admission: SessionAdmission?
  ) {
    self.dataPlane = dataPlane
    databasePlane = dataPlane as? DatabasePlane
    self.clock = clock
    self.random = random
    self.limits = limits.forOneSession(countingIn: spills)
    let recording = Recording(memory: self.limits.execution.memory)
    self.recording = recording
    sequenceValues = SequenceValues(draws: recording.draws)
    sources = EvaluationContext.Sources(drawing: recording.draws, random: random, clock: clock)
    keptMemory = MemoryShare(of: self.limits.execution.memory)
    var settings = settings
    settings.isOnStandby = dataPlane.catalog.isStandby
    self.settings = settings
    self.facts = facts
    knownNames = KnownNames(facts, dataPlane)
    routines.author = facts.author
    remoteSession = facts.gatewayNeed.map(RemoteSession.init)
    self.loop = loop
    unownedExecutor = loop.asUnownedSerialExecutor()
    self.admission = admission
    if let admission { queryLoop = admission.queryLoop } else { queryLoop = loop }
    portals = Portals(countMax: limits.portalsMax)
    texts = SessionTexts(countMax: limits.cachedTextsMax)
    self.sharedPlans = sharedPlans
    reported = ReportedSettings(settings)
    self.registry = registry
    meter = facts.isObserver ? StatementMeter() : registry.statements.meter(of: loop)
    trace = facts.isObserver ? nil : limits.tracer.map { SessionTrace($0, facts: facts) }
    activity = SessionActivity(facts: facts, startMicroseconds: clock.wallMicroseconds())
    advisoryLocks = AdvisoryLocks(shownIn: activity)
    if !facts.isObserver { registry.add(activity, cancel: { [running] in running.cancel($0) }) }
  }

  package func reportedSettings() -> [(name: String, value: String)] { settings.reported }

  package func attach(_ client: SessionClient) { registry.attach(client, to: facts.processID) }

  package nonisolated func cancel() { running.cancel(.userRequest) }

  package nonisolated func abandon() { running.cancel(.abandonment) }

  package func terminate(_ ending: SessionEnding) async {
    abandon()
    registry.remove(facts.processID, ending)
    portals.closeAll()
    prepared.removeAll()
    texts.removeAll()
    if usesSlots { await limits.replication?.end(activity.status) }
    await rollBackTransaction()
    recording.sink.client = nil
    trace?.follow(nil)
    giveBackMemory()
    await advisoryLocks.releaseAll()
    await dropTemporaryTables()
  }

  // MARK: - Requests

  package nonisolated func begin(_ request: SessionRequest, for requester: Requester) -> SessionReply? {
    onOwnLoop(with: (request, requester)) { $0.requests.begin($1.0, for: $1.1, in: $0) }
  }

  /// A client's text, with its strings as the parser reads them.
  func standardText(_ sql: String) -> String { settings.hasStandardStrings ? sql : SQLParser.withStandardStrings(sql) }

  /// The start of the session's transaction. Without one, this call fixes the start of the next.
  func fixTransactionTime() -> Int64 {
    if let transaction { return transaction.startTime }
    let time = nextTransactionTime ?? now()
    nextTransactionTime = time
    return time
  }

  /// Sets `statementTime`. The first statement of a transaction has the time of that transaction.
  func beginStatementTime() { statementTime = transaction == nil ? fixTransactionTime() : now() }

  func messageCame(_ sql: String) {
    beginStatementTime()
    admission?.queryLoop.beginStatement()
    show(sql)
  }

  /// Makes a text the session's current one in `pg_stat_activity`.
  func show(_ sql: String) {
    let start = transaction?.startTime ?? statementTime
    activity.began(
      sql, at: UInt64(clamping: statementTime &+ SystemTime.epochMicroseconds),
      transactionStart: UInt64(clamping: start &+ SystemTime.epochMicroseconds),
      applicationName: settings.applicationName)
  }

  static func noStatement(_ name: String) -> SQLError {
    SQLError(
      .invalidStatementName,
      name.isEmpty ? "unnamed prepared statement does not exist" : "prepared statement \"\(name)\" does not exist"
    ).with(name.isEmpty ? nil : .unknownStatement)
  }

  static func noPortal(_ name: String) -> SQLError {
    SQLError(.invalidCursorName, "portal \"\(name)\" does not exist")
  }
}
