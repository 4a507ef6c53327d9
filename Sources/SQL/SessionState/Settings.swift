import Encodings
import Expressions
import Keys
import Mutants
import Schema
import Syntax
import Traces
import Values

/// A session's settings: what `SET`, `SHOW`, `RESET` and `set_config` see, and what execution needs of it ready to use.
///
/// Each statement copies it, so the parts that hold references lie behind one. What every transaction changes lies outside of that.
package struct Settings: Sendable {
  private var box: Box
  /// Of all names and values.
  package var bytes: Int { values.bytes }
  /// Those of the current transaction; nil between transactions, when they are what the next one begins with.
  private(set) var characteristics: TransactionCharacteristics? {
    didSet { derive() }
  }
  package private(set) var defaultCharacteristics = TransactionCharacteristics()
  package var format: FormatSettings { box.parts.format }
  package var dialect: Dialect { box.parts.format.dialect }
  package private(set) var clientEncoding = ClientEncoding.utf8
  /// `search_path`, with `$user` and `pg_temp`.
  package var writtenPath: [String] { box.parts.writtenPath }
  package var searchPath: SearchPath { SearchPath(writtenPath, user: box.parts.roles.current.name) }
  package private(set) var statementTimeoutMilliseconds = 0
  package private(set) var applicationName = ""
  package private(set) var workMemoryBytes = 65_536 << 10
  /// Nil where the client wants only errors.
  package private(set) var clientMinMessages: NoticeSeverity? = .notice
  package private(set) var lockTimeoutMilliseconds = 0
  package private(set) var idleInTransactionTimeoutMilliseconds = 0
  package private(set) var idleSessionTimeoutMilliseconds = 0
  package private(set) var transactionTimeoutMilliseconds = 0
  package private(set) var copyRowsPerTransaction = 0
  /// Statements that take so long are logged; negative for none.
  package private(set) var logMinDurationMilliseconds = -1
  /// `apus.traceparent`, with `apus.tracestate`.
  package var traceParent: TraceContext? { box.parts.traceParent }
  /// The time as of which the session reads, as it was written; nil for now.
  package var readTime: String? { box.parts.readTime }
  /// How far in the past queries may read; the second is for read-only transactions alone, as in YugabyteDB.
  private var readStaleness = 0
  private var followerStaleness = 0
  package private(set) var isHomeRegionOnly = false
  /// `apus.replay`.
  package private(set) var replays = true
  /// `apus.optimize`.
  package private(set) var optimizes = true
  package private(set) var planning = PlanSettings()
  /// Without it, a statement that policies would limit fails.
  package private(set) var appliesRowSecurity = true
  /// pg_dump sets it, so that it runs no query of a user's view.
  package private(set) var forbidsViews = false
  /// `session_replication_role = replica`: ordinary triggers do not fire, and foreign keys are not checked.
  package private(set) var isReplica = false
  /// `standard_conforming_strings`.
  package private(set) var hasStandardStrings = true
  /// `pg_dump` may be given any application name. But it turns off a setting that other clients leave alone.
  package private(set) var isOfDump = false
  private var functionNumber = 0
  /// Whether the cluster was a standby when the transaction began.
  package var isOnStandby = false {
    didSet {
      guard isOnStandby != oldValue else { return }
      changeCount += 1
      builtInChangeCount += 1
      derive()
    }
  }
  /// Counts all changes.
  package private(set) var changeCount = 0
  /// Counts those of built-in settings, but for the roles, the search path and the trace.
  package private(set) var builtInChangeCount = 0
  /// `session_user`.
  package private(set) var sessionRole = RoleID.superuser
  /// What `SET ROLE` has chosen.
  private var chosenRole: RoleID?
  /// Set while the statements of a function run that has its own role.
  package var function = FunctionContext() {
    didSet {
      guard function != oldValue else { return }
      functionNumber = function == FunctionContext() ? 0 : function.hashValue >> 2
      changeCount += 1
      derive()
    }
  }

  // Each statement asks for these many times. They are stored, because another module copies the settings to call a getter.

  /// `current_user`: the role whose privileges count.
  package private(set) var role = RoleID.superuser
  /// Stands for all that binding depends on: plans of another generation are stale. Settings that return to earlier values get the earlier
  /// generation back, so a transaction that sets a role keeps the plans on both sides.
  package private(set) var generation = 0
  package private(set) var currentCharacteristics = TransactionCharacteristics()
  package private(set) var isReadOnly = false
  package private(set) var stalenessMilliseconds = 0
  package private(set) var hasReadTime = false
  /// Whether the client's encoding is another one than the server's.
  package private(set) var convertsText = false

  private mutating func derive() {
    role = role(in: function)
    generation = box.parts.bindings.number &+ functionNumber
    currentCharacteristics = characteristics ?? defaultCharacteristics
    isReadOnly = isOnStandby || currentCharacteristics.isReadOnly
    stalenessMilliseconds = readStaleness > 0 ? readStaleness : isReadOnly ? followerStaleness : 0
  }

  package func role(in function: FunctionContext) -> RoleID { function.role ?? chosenRole ?? sessionRole }

  /// - Parameter connectionsMax: of the node.
  package init(user: String, role: RoleID = .superuser, isSuperuser: Bool = true, connectionsMax: Int) {
    let roles = SessionRoles(session: ChosenRole(role, name: user, isSuperuser: isSuperuser))
    box = Box(Parts(roles: roles, lastingRoles: roles))
    for definition in SettingCatalog.own {
      let key = definition.name.lowercased()
      initial[key] = roles.shown(key) ?? definition.initial
    }
    initial["max_connections"] = String(connectionsMax)
    values = SettingValues(initial)
    settle()
  }

  // MARK: - Reading

  /// - Throws: 42704 for a name that there is not.
  package func value(_ name: String) throws(SQLError) -> String {
    guard let value = shown(name.lowercased()) else { throw SettingParser.unknown(name) }
    return value
  }

  /// Whether every session has a setting of this name.
  package static func isBuiltIn(_ name: String) -> Bool { SettingCatalog.byName[name.lowercased()] != nil }

  private func shown(_ key: String) -> String? {
    if isOnStandby, key == "in_hot_standby" || key == "transaction_read_only" { return "on" }
    if let name = TransactionCharacteristics.Name(rawValue: key) { return currentCharacteristics.shown(name) }
    return box.parts.roles.shown(key) ?? values[key]
      ?? SettingCatalog.byName[key].flatMap { $0.exists(in: dialect) ? $0.initial : nil }
  }

  private var valuesWithRoles: [String: String] { values.all.merging(box.parts.roles.values) { _, new in new } }

  /// What RESET sets. A name of the client's own stays known, with an empty value.
  private func resetValue(_ key: String) -> String { initial[key] ?? SettingCatalog.byName[key]?.initial ?? "" }

  /// Equal for two sessions whose settings give the same plans.
  package var planningValues: [String] {
    let own = valuesWithRoles.filter {
      $0.key != "application_name" && !$0.key.contains(".") || $0.key.hasPrefix("apus.")
    }
    return own.filter { !Self.isOfTrace($0.key) }.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] }
  }

  package var reported: [(name: String, value: String)] {
    Self.reportedNames.map { ($0.name, shown($0.key) ?? "") }
  }

  /// The places in `reported` that may change while `builtInChangeCount` stays, with their values.
  package var reportedOfRoles: [(place: Int, value: String)] {
    Self.placesOfRoles.map { ($0, box.parts.roles.shown($1) ?? current($1)) }
  }

  private static let reportedNames = SettingCatalog.own.filter(\.isReported).map {
    (name: $0.name, key: $0.name.lowercased())
  }
  private static let placesOfRoles = reportedNames.map(\.key).enumerated().filter {
    ["session_authorization", "is_superuser", pathKey].contains($1)
  }

  /// Every setting, in order of name.
  package var all: [(definition: SettingDefinition, value: String, resetValue: String)] {
    SettingCatalog.definitions.filter { $0.exists(in: dialect) }.map {
      let key = $0.name.lowercased()
      return ($0, shown(key) ?? "", resetValue(key))
    }
  }

  package static func columns(ofShow name: String) -> [ResultColumn] {
    if name == "all" {
      return ["name", "setting", "description"].map { ResultColumn(name: $0, type: .text) }
    }
    let shown = SettingCatalog.byName[name.lowercased()]?.name ?? name.lowercased()
    return [ResultColumn(name: shown, type: .text)]
  }

  // MARK: - Changing

  private var parser: SettingParser { SettingParser(format: format) }

  /// Sets a startup parameter: it is also what RESET goes back to.
  package mutating func start(_ name: String, _ value: String) throws(SQLError) {
    let key = name.lowercased()
    let stored = try parser.accepted(name, value)
    try requireRoom(for: stored, as: key)
    values[key] = stored
    initial[key] = stored
    settle()
  }

  /// Has the two settings that no statement changes show the locale of the session's database.
  package mutating func start(in locale: DatabaseLocale) {
    guard locale != DatabaseLocale() else { return }
    for (key, value) in [("lc_collate", locale.collate), ("lc_ctype", locale.characters)] {
      values[key] = value
      initial[key] = value
    }
  }

  /// Takes the dialect of the session's database, before any other setting. No statement changes it.
  package mutating func start(in dialect: Dialect) {
    guard dialect != self.dialect else { return }
    let shown = [
      Dialect.setting: dialect.name, "server_version": dialect.version,
      "server_version_num": String(dialect.versionNumber),
    ]
    for key in DialectSettings.removedNames.union(shown.keys) { initial[key] = shown[key] }
    values = SettingValues(initial)
    settle()
  }

  /// What the names and values of a session's settings may take together: a client can make up any number of them.
  private static let bytesMax = 1 << 20

  private func requireRoom(for value: String, as key: String) throws(SQLError) {
    let others = bytes - (values[key].map { key.utf8.count + $0.utf8.count } ?? 0)
    guard others + key.utf8.count + value.utf8.count > Self.bytesMax, Rule.boundsSettings.holds else { return }
    throw SQLError(
      .configurationLimitExceeded, "the settings of this session take more than \(Self.bytesMax >> 10) kB",
      hint: "RESET those that are not needed any more, or keep large values in a table.")
  }

  /// Nil sets the default. `isLocal` lasts until `endTransaction`.
  /// - Returns: the value as it is kept.
  @discardableResult
  package mutating func set(_ name: String, to value: String?, isLocal: Bool = false) throws(SQLError) -> String {
    let key = name.lowercased()
    if TokenClaims.covers(key), hasToken { throw TokenClaims.refusal(toSet: key) }
    let stored: String
    if let value {
      stored = try parser.accepted(name, value)
    } else {
      _ = try parser.changeable(name)
      stored = resetValue(key)
    }
    try requireRoom(for: stored, as: key)
    if !isLocal { clauses.keep([key]) }
    if !clauses.restores(key) { beforeLocal[key] = isLocal ? beforeLocal[key] ?? shown(key) ?? "" : nil }
    values[key] = stored
    settle(Change(of: key))
    return stored
  }

  /// Takes the `SET` clauses of a function. The caller has to `endCall` also where this throws.
  package mutating func beginCall(with settings: [RoutineTraits.Setting]) throws(SQLError) {
    clauses.beginCall()
    var new: [String: String] = [:]
    for setting in settings { new[setting.name.lowercased()] = try parser.accepted(setting.name, setting.value) }
    if let key = new.keys.first(where: TokenClaims.covers), hasToken { throw TokenClaims.refusal(toSet: key) }
    for key in new.keys { clauses.note(key, from: shown(key) ?? "") }
    take(new)
  }

  package mutating func endCall() { take(clauses.endCall()) }

  /// Transactions take no notice.
  private mutating func take(_ new: [String: String]) {
    if new.isEmpty { return }
    var change: Change = []
    for (key, value) in new {
      values[key] = value
      change.formUnion(Change(of: key))
    }
    settle(change)
  }

  /// The roles stay, as in PostgreSQL.
  package mutating func resetAll() {
    replaceValues(by: initial)
    clauses.keep(values.all.keys)
    beforeLocal = [:]
    settle()
  }

  // MARK: - Requests over HTTP

  /// Takes the claims of a verified token, in the place of all that the client or a stored setting has said of them.
  package mutating func start(under limits: TokenLimits) {
    if case .none = limits { return }
    for key in values.all.keys where TokenClaims.covers(key) {
      values[key] = nil
      initial[key] = nil
    }
    if case .bearer(let claims) = limits { start(request: [(TokenClaims.setting, claims)]) }
    start(request: [(TokenClaims.lock, "on")])
  }

  var hasToken: Bool { values[TokenClaims.lock] == "on" }

  /// Takes values that describe a request. Their names are in lower case, and none is that of a built-in setting.
  package mutating func start(request: [(name: String, value: String)]) {
    for (key, value) in request {
      values[key] = value
      initial[key] = value
    }
    settle([])
  }

  /// Whether the values and the roles are those of an earlier copy.
  package func isUnchanged(since earlier: Settings) -> Bool {
    box === earlier.box || values == earlier.values && box.parts.roles == earlier.box.parts.roles
  }

  // MARK: - Other nodes

  /// What `unusualValues` compares with.
  package static let usual = Settings(user: "", connectionsMax: 0)
  private static let allUsualValues = usual.valuesWithRoles

  /// In order of name.
  package var unusualValues: [(name: String, value: String)] {
    let usual = Self.allUsualValues
    return valuesWithRoles.compactMap { usual[$0.key] == $0.value ? nil : ($0.key, $0.value) }.sorted { $0.0 < $1.0 }
  }

  /// Takes values of another session, which has checked them.
  package mutating func adopt(_ new: [String: String], inPlaceOf old: [String: String]) {
    var change: Change = []
    for key in old.merging(new, uniquingKeysWith: { _, value in value }).keys {
      values[key] = new[key] ?? Self.usual.values[key]
      change.formUnion(Change(of: key))
    }
    settle(change)
  }

  /// `usual` with `unusualValues` of another session, among which its roles are.
  package init(unusual: [String: String]) {
    self = Self.usual
    let roleValues = box.parts.roles.values
    adopt(unusual.filter { roleValues[$0.key] == nil }, inPlaceOf: [:])
    changeRoles(isLocal: false) { $0.adopt(unusual) }
  }

  // MARK: - Roles

  /// `SET SESSION AUTHORIZATION`. The caller has checked the privilege.
  package mutating func authorize(_ role: ChosenRole, isLocal: Bool) {
    changeRoles(isLocal: isLocal) { $0 = SessionRoles(session: role) }
  }

  /// `SET ROLE`. The caller has checked the privilege.
  /// - Parameter isNone: whether it is the session's own role, chosen by `NONE`.
  package mutating func choose(_ role: ChosenRole, isNone: Bool, isLocal: Bool) {
    changeRoles(isLocal: isLocal) { $0.choose(role, isNone: isNone) }
  }

  private mutating func changeRoles(isLocal: Bool, _ change: (inout SessionRoles) -> Void) {
    change(&parts.roles)
    if !isLocal { change(&parts.lastingRoles) }
    settle(.roles)
  }

  /// Has the session begin with a role, to which `RESET ROLE` goes back.
  package mutating func start(role: ChosenRole) {
    choose(role, isNone: false, isLocal: false)
    initial["role"] = role.name
  }

  package var initialRoleName: String { resetValue("role") }

  // MARK: - Transactions

  package mutating func beginTransaction() { characteristics = defaultCharacteristics }

  package mutating func setCharacteristics(_ new: TransactionCharacteristics) { characteristics = new }

  /// The value for one of the transaction's own settings, in the form in which it is kept.
  package func accepted(_ name: TransactionCharacteristics.Name, _ value: String) throws(SQLError) -> String {
    try parser.accepted(name.rawValue, value)
  }

  /// The transaction committed: what was set locally goes back.
  package mutating func endTransaction() {
    characteristics = nil
    if !beforeLocal.isEmpty { take(exchange(&beforeLocal, with: [:])) }
    if box.parts.hasLocalRoles {
      parts.roles = box.parts.lastingRoles
      settle(.roles)
    }
  }

  /// What was set since then is undone.
  package mutating func restore(_ earlier: Settings) {
    characteristics = earlier.characteristics
    if box === earlier.box { return }
    clauses.restore(earlier.clauses)
    parts.lastingRoles = earlier.box.parts.lastingRoles
    if box.parts.roles != earlier.box.parts.roles {
      parts.roles = earlier.box.parts.roles
      settle(.roles)
    }
    if values == earlier.values, beforeLocal == earlier.beforeLocal { return }
    replaceValues(by: earlier.values.all)
    beforeLocal = earlier.beforeLocal
    settle()
  }

  /// The client's own names stay known, unless they would keep new ones out.
  private mutating func replaceValues(by new: [String: String]) {
    let others = values.all.keys.filter { new[$0] == nil }
    values.replaceAll(by: new)
    guard others.reduce(0, { $0 + $1.utf8.count }) < Self.bytesMax / 8 else { return }
    for key in others { values[key] = resetValue(key) }
  }

  // MARK: - What execution reads

  /// What has to be read anew after a change. Nothing depends on a setting of the client's own.
  private struct Change: OptionSet {
    let rawValue: UInt8
    static let roles = Change(rawValue: 1)
    static let path = Change(rawValue: 2)
    static let trace = Change(rawValue: 4)
    /// Any other built-in setting.
    static let builtIn = Change(rawValue: 8)
    static let all: Change = [.roles, .path, .trace, .builtIn]

    init(rawValue: UInt8) { self.rawValue = rawValue }

    init(of key: String) {
      self = isOfTrace(key) ? .trace : key == pathKey ? .path : SettingCatalog.byName[key] == nil ? [] : .builtIn
    }
  }

  /// Brings what execution reads up to date. An application may set a role and settings of its own in every transaction, so these
  /// cost no look at the others.
  private mutating func settle(_ change: Change = .all) {
    changeCount += 1
    if change.contains(.builtIn) {
      builtInChangeCount += 1
      readValues()
      parts.rules.take(
        BindingRules(
          flags: [isReplica, appliesRowSecurity, optimizes, forbidsViews], format: format, planning: planning))
    }
    if change.contains(.trace) {
      var context = TraceContext(traceparent: current(Self.traceKey).utf8)
      context?.state = TraceState(current(Self.traceStateKey).utf8) ?? TraceState()
      parts.traceParent = context
    }
    if change.isSubset(of: .trace) { return }
    if change.contains(.path) {
      parts.writtenPath = (SQLText.names(in: current(Self.pathKey), separator: ",") ?? []).filter { !$0.isEmpty }
    }
    let roles = box.parts.roles
    sessionRole = roles.session.id
    chosenRole = roles.chosen?.id
    parts.bindings.take(
      Binding(
        sessionRole: sessionRole, chosenRole: chosenRole, user: roles.current.name, path: writtenPath,
        rules: box.parts.rules.number))
    derive()
  }

  package static func isOfTrace(_ key: String) -> Bool { key == traceKey || key == traceStateKey }

  static let traceKey = "apus.traceparent"
  static let traceStateKey = "apus.tracestate"
  package static let pathKey = "search_path"

  /// A function's `SET search_path`.
  package static func clause(ofPath path: [String]) -> RoutineTraits.Setting {
    .init(name: pathKey, value: path.isEmpty ? "\"\"" : path.map(SQLText.identifier).joined(separator: ", "))
  }

  private func current(_ key: String) -> String { values[key] ?? "" }

  private mutating func readValues() {
    var format = format
    _ = format.setDateStyle(current("datestyle"))
    _ = format.setIntervalStyle(current("intervalstyle"))
    if let zone = SettingParser.timeZone(current("timezone")) { format.timeZone = zone }
    if current("client_encoding") != clientEncoding.name {
      clientEncoding = ClientEncoding(named: current("client_encoding")) ?? .utf8
    }
    convertsText = clientEncoding.converts
    format.search = SearchSettings(current)
    format.dialect = Dialect(named: current(Dialect.setting)) ?? .postgres15
    hasStandardStrings = current("standard_conforming_strings") != "off"
    format.extraFloatDigits = Int(current("extra_float_digits")) ?? 1
    format.byteaOutput = current("bytea_output") == "escape" ? .escape : .hex
    parts.format = format
    isReplica = current("session_replication_role") == "replica"
    applicationName = current("application_name")
    isOfDump = applicationName == "pg_dump" || current("synchronize_seqscans") == "off"
    statementTimeoutMilliseconds = SettingParser.base(current("statement_timeout"), .milliseconds)
    workMemoryBytes = 1024 * SettingParser.base(current("work_mem"), .kilobytes)
    clientMinMessages =
      switch current("client_min_messages") {
      case "notice": .notice
      case "log": .log
      case "warning": .warning
      case "error": nil
      default: .debug
      }
    lockTimeoutMilliseconds = SettingParser.base(current("lock_timeout"), .milliseconds)
    idleInTransactionTimeoutMilliseconds = SettingParser.base(
      current("idle_in_transaction_session_timeout"), .milliseconds)
    idleSessionTimeoutMilliseconds = SettingParser.base(current("idle_session_timeout"), .milliseconds)
    transactionTimeoutMilliseconds = SettingParser.base(current("transaction_timeout"), .milliseconds)
    logMinDurationMilliseconds = SettingParser.base(current("log_min_duration_statement"), .milliseconds)
    copyRowsPerTransaction = Int(current("apus.copy_rows_per_transaction")) ?? 0
    parts.readTime = current("apus.read_time").isEmpty ? nil : current("apus.read_time")
    hasReadTime = readTime != nil
    replays = current("apus.replay") == "on"
    isHomeRegionOnly = current("apus.home_region_only") == "on"
    readStaleness = SettingParser.base(current("apus.read_staleness"), .milliseconds)
    followerStaleness =
      current("yb_read_from_followers") == "on"
      ? SettingParser.base(current("yb_follower_read_staleness_ms"), .milliseconds) : 0
    defaultCharacteristics.set(.level, to: current("default_transaction_isolation"))
    defaultCharacteristics.set(.readOnly, to: current("default_transaction_read_only"))
    defaultCharacteristics.set(.deferrable, to: current("default_transaction_deferrable"))
    appliesRowSecurity = current("row_security") != "off"
    optimizes = current("apus.optimize") != "off"
    planning = PlanSettings(reading: current)
    forbidsViews = current("restrict_nonsystem_relation_kind").hasPrefix("view")
  }

  // MARK: - Storage

  private struct Parts {
    var roles: SessionRoles {
      didSet { hasLocalRoles = roles != lastingRoles }
    }
    /// The roles after the transaction: without what `SET LOCAL` has chosen.
    var lastingRoles: SessionRoles {
      didSet { hasLocalRoles = roles != lastingRoles }
    }
    var hasLocalRoles = false
    var initial: [String: String] = [:]
    /// Those of `PostgresSettings` are here only once they were set.
    var values = SettingValues([:])
    /// What each setting goes back to when the transaction ends (`SET LOCAL`).
    var beforeLocal: [String: String] = [:]
    var clauses = SettingClauses()
    var format = FormatSettings.standard
    var writtenPath: [String] = []
    var readTime: String?
    var traceParent: TraceContext?
    var rules = RecentValues<BindingRules>()
    var bindings = RecentValues<Binding>()
  }

  // `@unchecked`: changed only by settings that are its one owner.
  private final class Box: @unchecked Sendable {
    var parts: Parts
    init(_ parts: Parts) { self.parts = parts }
  }

  /// For changes, which no other copy of the settings may see.
  private var parts: Parts {
    get { box.parts }
    _modify {
      if !isKnownUniquelyReferenced(&box) { box = Box(box.parts) }
      yield &box.parts
    }
  }
  private var initial: [String: String] {
    get { box.parts.initial }
    _modify { yield &parts.initial }
  }
  private var values: SettingValues {
    get { box.parts.values }
    _modify { yield &parts.values }
  }
  private var beforeLocal: [String: String] {
    get { box.parts.beforeLocal }
    _modify { yield &parts.beforeLocal }
  }
  private var clauses: SettingClauses {
    get { box.parts.clauses }
    _modify { yield &parts.clauses }
  }

  private struct Binding: Equatable {
    var sessionRole: RoleID
    var chosenRole: RoleID?
    var user: String
    var path: [String]
    /// The number of its `BindingRules`.
    var rules: Int
  }

  /// What binding depends on, but for the roles and the search path.
  private struct BindingRules: Equatable {
    var flags: [Bool]
    var format: FormatSettings
    var planning: PlanSettings
  }
}

extension Settings {
  /// The value of an integer setting, in its own unit.
  package func integer(_ name: String, in unit: SettingUnit?) -> Int {
    let text = values[name] ?? ""
    return unit.map { SettingParser.base(text, $0) } ?? Int(text) ?? 0
  }
}
