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
  private var box = Box(Parts())
  /// Of all names and values.
  package private(set) var bytes = 0
  /// Those of the current transaction; nil between transactions, when they are what the next one begins with.
  private(set) var characteristics: TransactionCharacteristics?
  package private(set) var defaultCharacteristics = TransactionCharacteristics()
  package var format: FormatSettings { box.parts.format }
  package var clientEncoding: ClientEncoding { box.parts.clientEncoding }
  package var searchPath: SearchPath { box.parts.searchPath }
  package private(set) var statementTimeoutMilliseconds = 0
  package var applicationName: String { box.parts.applicationName }
  package private(set) var workMemoryBytes = 65_536 << 10
  package private(set) var clientMinMessages = NoticeSeverity.notice
  package private(set) var lockTimeoutMilliseconds = 0
  package private(set) var idleInTransactionTimeoutMilliseconds = 0
  package private(set) var idleSessionTimeoutMilliseconds = 0
  package private(set) var transactionTimeoutMilliseconds = 0
  package private(set) var copyRowsPerTransaction = 0
  /// Statements that take so long are logged; negative for none.
  package private(set) var logMinDurationMilliseconds = -1
  /// `apus.traceparent`.
  package private(set) var traceParent: TraceContext?
  /// The time as of which the session reads, as it was written; nil for now.
  package var readTime: String? { box.parts.readTime }
  /// How far in the past queries may read; the second is for read-only transactions alone, as in YugabyteDB.
  private var readStaleness = 0
  private var followerStaleness = 0
  package var stalenessMilliseconds: Int { readStaleness > 0 ? readStaleness : isReadOnly ? followerStaleness : 0 }
  package private(set) var isHomeRegionOnly = false
  /// `apus.optimize`.
  package private(set) var optimizes = true
  package var planning: PlanSettings { box.parts.planning }
  /// Without it, a statement that policies would limit fails.
  package private(set) var appliesRowSecurity = true
  /// pg_dump sets it, so that it runs no query of a user's view.
  package private(set) var forbidsViews = false
  /// `session_replication_role = replica`: ordinary triggers do not fire, and foreign keys are not checked.
  package private(set) var isReplica = false
  /// `standard_conforming_strings`.
  package private(set) var hasStandardStrings = true
  /// Stands for all that binding depends on: plans of another generation are stale. Settings that return to earlier values get the earlier
  /// generation back, so a transaction that sets a role keeps the plans on both sides.
  package var generation: Int { box.parts.bindings.number &+ functionNumber }
  private var functionNumber = 0
  /// Whether the cluster was a standby when the transaction began.
  package var isOnStandby = false {
    didSet { if isOnStandby != oldValue { changeCount += 1 } }
  }
  /// Counts all changes.
  package private(set) var changeCount = 0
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
    }
  }
  /// `current_user`: the role whose privileges count.
  package var role: RoleID { role(in: function) }

  package func role(in function: FunctionContext) -> RoleID { function.role ?? chosenRole ?? sessionRole }

  /// - Parameter connectionsMax: of the node.
  package init(user: String, role: RoleID = .superuser, isSuperuser: Bool = true, connectionsMax: Int) {
    for definition in SettingCatalog.own { initial[definition.name.lowercased()] = definition.initial }
    initial.merge(Self.sessionValues(of: ChosenRole(role, name: user, isSuperuser: isSuperuser))) { _, new in new }
    initial["max_connections"] = String(connectionsMax)
    values = initial
    settle()
  }

  // MARK: - Reading

  /// - Throws: 42704 for a name that there is not.
  package func value(_ name: String) throws(SQLError) -> String {
    guard let value = shown(name.lowercased()) else { throw Self.unknown(name) }
    return value
  }

  /// Whether every session has a setting of this name.
  package static func isBuiltIn(_ name: String) -> Bool { SettingCatalog.byName[name.lowercased()] != nil }

  private func shown(_ key: String) -> String? {
    if isOnStandby, key == "in_hot_standby" || key == "transaction_read_only" { return "on" }
    if let name = TransactionCharacteristics.Name(rawValue: key) { return currentCharacteristics.shown(name) }
    return values[key] ?? SettingCatalog.byName[key]?.initial
  }

  /// What RESET sets. A name of the client's own stays known, with an empty value.
  private func resetValue(_ key: String) -> String { initial[key] ?? SettingCatalog.byName[key]?.initial ?? "" }

  package var currentCharacteristics: TransactionCharacteristics { characteristics ?? defaultCharacteristics }
  package var isReadOnly: Bool { isOnStandby || currentCharacteristics.isReadOnly }

  /// Equal for two sessions whose settings give the same plans.
  package var planningValues: [String] {
    let own = values.filter { $0.key != "application_name" && !$0.key.contains(".") || $0.key.hasPrefix("apus.") }
    return own.filter { $0.key != Self.traceKey }.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] }
  }

  package var reported: [(name: String, value: String)] {
    Self.reportedNames.map { ($0.name, shown($0.key) ?? "") }
  }

  private static let reportedNames = SettingCatalog.own.filter(\.isReported).map {
    (name: $0.name, key: $0.name.lowercased())
  }

  /// Every setting, in order of name.
  package var all: [(definition: SettingDefinition, value: String, resetValue: String)] {
    SettingCatalog.definitions.map {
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

  /// Sets a startup parameter: it is also what RESET goes back to.
  package mutating func start(_ name: String, _ value: String) throws(SQLError) {
    let key = name.lowercased()
    let stored = try accepted(name, value)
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
    let stored: String
    if let value {
      stored = try accepted(name, value)
    } else {
      _ = try Self.changeable(name)
      stored = resetValue(key)
    }
    try requireRoom(for: stored, as: key)
    store([key: stored], isLocal: isLocal)
    return stored
  }

  private mutating func store(_ new: [String: String], isLocal: Bool) {
    if !isLocal { clauses.keep(new.keys) }
    for (key, value) in new {
      if !clauses.restores(key) { beforeLocal[key] = isLocal ? beforeLocal[key] ?? shown(key) ?? "" : nil }
      values[key] = value
    }
    settle(changed: new.keys)
  }

  /// Takes the `SET` clauses of a function. The caller has to `endCall` also where this throws.
  package mutating func beginCall(with settings: [RoutineTraits.Setting]) throws(SQLError) {
    clauses.beginCall()
    var new: [String: String] = [:]
    for setting in settings { new[setting.name.lowercased()] = try accepted(setting.name, setting.value) }
    for key in new.keys { clauses.note(key, from: shown(key) ?? "") }
    take(new)
  }

  package mutating func endCall() { take(clauses.endCall()) }

  /// Transactions take no notice.
  private mutating func take(_ new: [String: String]) {
    if new.isEmpty { return }
    for (key, value) in new { values[key] = value }
    settle(changed: new.keys)
  }

  /// The roles stay, as in PostgreSQL.
  package mutating func resetAll() {
    replaceValues(by: initial.merging(values.filter { Self.roleKeys.contains($0.key) }) { _, kept in kept })
    clauses.keep(values.keys)
    beforeLocal = beforeLocal.filter { Self.roleKeys.contains($0.key) }
    settle()
  }

  // MARK: - Other nodes

  /// What `unusualValues` compares with.
  package static let usual = Settings(user: "", connectionsMax: 0)

  /// In order of name.
  package var unusualValues: [(name: String, value: String)] {
    let usual = Self.usual.values
    return values.compactMap { usual[$0.key] == $0.value ? nil : ($0.key, $0.value) }.sorted { $0.0 < $1.0 }
  }

  /// Takes `unusualValues` of another session, which has checked them.
  package mutating func adopt(_ new: [String: String], inPlaceOf old: [String: String]) {
    for key in old.keys { values[key] = Self.usual.values[key] }
    for (key, value) in new { values[key] = value }
    settle(changed: old.merging(new) { _, value in value }.keys)
  }

  // MARK: - Roles

  package struct ChosenRole: Sendable {
    var id: RoleID
    var name: String
    var isSuperuser: Bool

    package init(_ id: RoleID, name: String, isSuperuser: Bool) {
      self.id = id
      self.name = name
      self.isSuperuser = isSuperuser
    }
  }

  /// The ids are kept among the values, so that transactions treat them alike. No client can set names like these.
  private static let roleKeys = ["session_authorization", "session role id", "role", "role id", "is_superuser"]

  private static func sessionValues(of role: ChosenRole) -> [String: String] {
    [
      "session_authorization": role.name, "session role id": String(role.id.rawValue), "role": "none", "role id": "",
      "is_superuser": role.isSuperuser ? "on" : "off",
    ]
  }

  /// `SET SESSION AUTHORIZATION`. The caller has checked the privilege.
  package mutating func authorize(_ role: ChosenRole, isLocal: Bool) {
    store(Self.sessionValues(of: role), isLocal: isLocal)
  }

  /// `SET ROLE`. The caller has checked the privilege.
  /// - Parameter isNone: whether it is the session's own role, chosen by `NONE`.
  package mutating func choose(_ role: ChosenRole, isNone: Bool, isLocal: Bool) {
    store(
      [
        "role": isNone ? "none" : role.name, "role id": isNone ? "" : String(role.id.rawValue),
        "is_superuser": role.isSuperuser ? "on" : "off",
      ], isLocal: isLocal)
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
    try accepted(name.rawValue, value)
  }

  /// The transaction committed: what was set locally goes back.
  package mutating func endTransaction() {
    characteristics = nil
    if !beforeLocal.isEmpty { take(exchange(&beforeLocal, with: [:])) }
  }

  /// What was set since then is undone.
  package mutating func restore(_ earlier: Settings) {
    characteristics = earlier.characteristics
    if box === earlier.box { return }
    clauses.restore(earlier.clauses)
    if values == earlier.values, beforeLocal == earlier.beforeLocal { return }
    replaceValues(by: earlier.values)
    beforeLocal = earlier.beforeLocal
    settle()
  }

  /// The client's own names stay known, unless they would keep new ones out.
  private mutating func replaceValues(by new: [String: String]) {
    let others = values.keys.filter { new[$0] == nil }
    values = new
    guard others.reduce(0, { $0 + $1.utf8.count }) < Self.bytesMax / 8 else { return }
    for key in others { values[key] = resetValue(key) }
  }

  // MARK: - Rules

  /// Nil for a name with a dot, which is the client's own.
  private static func changeable(_ name: String) throws(SQLError) -> SettingDefinition? {
    let key = name.lowercased()
    guard let definition = SettingCatalog.byName[key] else {
      guard key.contains("."), !key.hasPrefix("."), !key.hasSuffix(".") else { throw unknown(name) }
      return nil
    }
    if definition.isReadOnly { throw readOnly(definition.name) }
    return definition
  }

  private static func unknown(_ name: String) -> SQLError {
    if name.lowercased() == "seed" {
      return .unsupported("the setting \"\(name)\"", hint: "SHOW ALL lists the settings of Apus.")
    }
    return SQLError(.undefinedObject, "unrecognized configuration parameter \"\(name)\"")
  }

  private static func readOnly(_ name: String) -> SQLError {
    SQLError(SQLState(code: "55P02"), "parameter \"\(name)\" cannot be changed")
  }

  private static func invalid(_ name: String, _ value: String, hint: String? = nil) -> SQLError {
    SQLError(.invalidParameterValue, "invalid value for parameter \"\(name)\": \"\(value)\"", hint: hint)
  }

  /// The value in the form in which it is kept and shown.
  private func accepted(_ name: String, _ value: String) throws(SQLError) -> String {
    guard let definition = try Self.changeable(name) else { return value }
    let kept = try parsed(value, as: definition)
    guard let supported = definition.supportedValues, !supported.contains(kept) else { return kept }
    throw .unsupported("\(definition.name) = \(kept)", hint: "Leave it at \"\(definition.initial)\".")
  }

  private func parsed(_ value: String, as definition: SettingDefinition) throws(SQLError) -> String {
    let trimmed = value.trimmingBlanks
    switch definition.name.lowercased() {
    case "client_encoding":
      guard let encoding = try ClientEncoding.supported(value) else { throw Self.invalid(definition.name, value) }
      return encoding.name
    case "datestyle":
      var format = self.format
      guard format.setDateStyle(trimmed) else { throw Self.invalid("DateStyle", value) }
      return format.dateStyleName
    case "default_text_search_config":
      guard let language = try? SearchLanguage.named(value, as: .regconfig) else {
        throw Self.invalid(
          definition.name, value, hint: "It has to be a built-in configuration. Name your own in each call.")
      }
      return "pg_catalog." + language.name
    case "intervalstyle":
      var format = self.format
      guard format.setIntervalStyle(trimmed) else {
        throw Self.invalid(
          "IntervalStyle", value, hint: "Available values: postgres, postgres_verbose, sql_standard, iso_8601.")
      }
      return format.intervalStyleName
    case "timezone":
      guard let zone = Self.timeZone(trimmed) else { throw Self.invalid("TimeZone", value) }
      return zone.name
    case Self.traceKey:
      guard trimmed.isEmpty || TraceContext(traceparent: trimmed.utf8) != nil else {
        throw Self.invalid(
          definition.name, value, hint: "A W3C traceparent is expected: 00-TRACE-SPAN-FLAGS, in lower-case hexadecimal."
        )
      }
      return trimmed
    case "jit":
      // There is nothing to compile; clients switch it off around introspection and back.
      return try Self.boolean(definition.name, trimmed)
    default: break
    }
    switch definition.kind {
    case .boolean: return try Self.boolean(definition.name, trimmed)
    case .integer(let bounds, let unit): return try Self.integer(definition.name, trimmed, bounds, unit)
    case .real(let bounds):
      guard let number = Double(trimmed), bounds.contains(number) else { throw Self.invalid(definition.name, value) }
      return String(number).hasSuffix(".0") ? String(String(number).dropLast(2)) : String(number)
    case .choice(let choices):
      let word = (choices.contains("on") ? try? Self.boolean(definition.name, trimmed) : nil) ?? trimmed.lowercased()
      guard let choice = choices.first(where: { $0 == word }) else {
        throw Self.invalid(
          definition.name, value, hint: "Available values: \(choices.joined(separator: ", ")).")
      }
      return choice
    case .string: return value
    }
  }

  private static func boolean(_ name: String, _ text: String) throws(SQLError) -> String {
    let word = text.lowercased()
    if word == "on" || word == "1" || (!word.isEmpty && ("true".hasPrefix(word) || "yes".hasPrefix(word))) {
      return "on"
    }
    if word == "0" || word == "off" || word == "of"
      || (!word.isEmpty && ("false".hasPrefix(word) || "no".hasPrefix(word)))
    {
      return "off"
    }
    throw SQLError(.invalidParameterValue, "parameter \"\(name)\" requires a Boolean value")
  }

  private static func integer(
    _ name: String, _ text: String, _ bounds: ClosedRange<Int>, _ unit: SettingDefinition.Unit?
  ) throws(SQLError) -> String {
    let digits = text.prefix { $0.isNumber || $0 == "-" || $0 == "+" || $0 == "." }
    let suffix = text.dropFirst(digits.count).description.trimmingBlanks
    let multiples = unit?.multiples ?? []
    guard let number = Double(digits),
      let factor = suffix.isEmpty ? 1 : multiples.first(where: { $0.name == suffix })?.factor
    else {
      let names = multiples.reversed().map { "\"\($0.name)\"" }
      let hint = names.last.map {
        "Valid units for this parameter are \(names.dropLast().joined(separator: ", ")), and \($0)."
      }
      throw invalid(name, text, hint: hint)
    }
    let scaled = (number * factor).rounded()
    guard scaled.magnitude < 1e15, bounds.contains(Int(scaled)) else {
      let shown = unit.map { " \($0.rawValue)" } ?? ""
      throw SQLError(
        .invalidParameterValue,
        "\(text) is outside the valid range for parameter \"\(name)\" (\(bounds.lowerBound)\(shown) .. "
          + "\(bounds.upperBound)\(shown))")
    }
    return shown(Int(scaled), unit)
  }

  /// As SHOW writes a number with a unit: in the greatest that divides it.
  static func shown(_ value: Int, _ unit: SettingDefinition.Unit?) -> String {
    guard let unit, value > 0 else { return String(value) }
    for (name, factor) in unit.multiples where Double(value).truncatingRemainder(dividingBy: factor) == 0 {
      return "\(Int(Double(value) / factor))\(name)"
    }
    return String(value)
  }

  /// The number behind a value that `shown` wrote.
  package static func base(_ text: String, _ unit: SettingDefinition.Unit) -> Int {
    if let number = Int(text) { return number }
    for (name, factor) in unit.multiples where text.hasSuffix(name) {
      if let number = Double(text.dropLast(name.count)) { return Int(number * factor) }
    }
    return 0
  }

  /// As PostgreSQL's `check_timezone` reads it: an interval, hours east of UTC, or a zone's name.
  private static func timeZone(_ text: String) -> TimeZoneRule? {
    let lowered = text.lowercased()
    if lowered == "default" || lowered == "local" { return .utc }
    if lowered.hasPrefix("interval"), let quote = text.firstIndex(of: "'") {
      let quoted = String(text[text.index(after: quote)...].prefix { $0 != "'" })
      let parsed = try? TextFormat.parse(quoted, as: .interval, settings: .standard, now: 0)
      guard case .interval(let offset) = parsed, offset.months == 0, offset.days == 0 else { return nil }
      return timeZone(secondsEast: Double(offset.microseconds) / 1e6)
    }
    if let hours = Double(text) { return timeZone(secondsEast: hours * (Rule.zoneHoursCountEast.holds ? 3600 : -3600)) }
    return TimeZoneRule(named: text)
  }

  /// Nil for a week or more, and for what is no number.
  private static func timeZone(secondsEast: Double) -> TimeZoneRule? {
    guard secondsEast.magnitude < 168 * 3600 || !Rule.checksZoneOffsets.holds else { return nil }
    return TimeZoneRule(secondsEast: Int(secondsEast))
  }

  /// Brings what execution reads up to date. An application may set a role and settings of its own in every transaction, so these
  /// cost no look at the others.
  /// - Parameter changed: nil for all.
  private mutating func settle(changed: [String: String].Keys? = nil) {
    changeCount += 1
    bytes = values.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
    if changed?.contains(where: {
      $0 != Self.traceKey && $0 != Self.pathKey && !Self.roleKeys.contains($0) && SettingCatalog.byName[$0] != nil
    }) ?? true {
      readValues()
    }
    if changed?.contains(Self.traceKey) ?? true { traceParent = TraceContext(traceparent: current(Self.traceKey).utf8) }
    sessionRole = RoleID(UInt32(current("session role id")) ?? .max)
    chosenRole = UInt32(current("role id")).map { RoleID($0) }
    let written =
      changed?.contains(Self.pathKey) ?? true
      ? (SQLText.names(in: current(Self.pathKey), separator: ",") ?? []).filter { !$0.isEmpty } : searchPath.written
    parts.searchPath = SearchPath(written, user: current(chosenRole == nil ? "session_authorization" : "role"))
    parts.bindings.take(
      Binding(
        roles: [sessionRole, chosenRole], flags: [isReplica, appliesRowSecurity, optimizes, forbidsViews],
        searchPath: searchPath, format: format, planning: planning))
  }

  private static let traceKey = "apus.traceparent"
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
    if let zone = Self.timeZone(current("timezone")) { format.timeZone = zone }
    if current("client_encoding") != clientEncoding.name {
      parts.clientEncoding = ClientEncoding(named: current("client_encoding")) ?? .utf8
    }
    format.search = SearchSettings(current)
    hasStandardStrings = current("standard_conforming_strings") != "off"
    format.extraFloatDigits = Int(current("extra_float_digits")) ?? 1
    format.byteaOutput = current("bytea_output") == "escape" ? .escape : .hex
    parts.format = format
    isReplica = current("session_replication_role") == "replica"
    parts.applicationName = current("application_name")
    statementTimeoutMilliseconds = Self.base(current("statement_timeout"), .milliseconds)
    workMemoryBytes = 1024 * Self.base(current("work_mem"), .kilobytes)
    clientMinMessages =
      switch current("client_min_messages") {
      case "notice": .notice
      case "log": .log
      case "warning", "error": .warning
      default: .debug
      }
    lockTimeoutMilliseconds = Self.base(current("lock_timeout"), .milliseconds)
    idleInTransactionTimeoutMilliseconds = Self.base(current("idle_in_transaction_session_timeout"), .milliseconds)
    idleSessionTimeoutMilliseconds = Self.base(current("idle_session_timeout"), .milliseconds)
    transactionTimeoutMilliseconds = Self.base(current("transaction_timeout"), .milliseconds)
    logMinDurationMilliseconds = Self.base(current("log_min_duration_statement"), .milliseconds)
    copyRowsPerTransaction = Int(current("apus.copy_rows_per_transaction")) ?? 0
    parts.readTime = current("apus.read_time").isEmpty ? nil : current("apus.read_time")
    isHomeRegionOnly = current("apus.home_region_only") == "on"
    readStaleness = Self.base(current("apus.read_staleness"), .milliseconds)
    followerStaleness =
      current("yb_read_from_followers") == "on"
      ? Self.base(current("yb_follower_read_staleness_ms"), .milliseconds) : 0
    defaultCharacteristics.set(.level, to: current("default_transaction_isolation"))
    defaultCharacteristics.set(.readOnly, to: current("default_transaction_read_only"))
    defaultCharacteristics.set(.deferrable, to: current("default_transaction_deferrable"))
    appliesRowSecurity = current("row_security") != "off"
    optimizes = current("apus.optimize") != "off"
    parts.planning = PlanSettings(reading: current)
    forbidsViews = current("restrict_nonsystem_relation_kind").hasPrefix("view")
  }

  // MARK: - Storage

  private struct Parts {
    var initial: [String: String] = [:]
    /// Those of `PostgresSettings` are here only once they were set.
    var values: [String: String] = [:]
    /// What each setting goes back to when the transaction ends (`SET LOCAL`).
    var beforeLocal: [String: String] = [:]
    var clauses = SettingClauses()
    var format = FormatSettings.standard
    var clientEncoding = ClientEncoding.utf8
    var searchPath: SearchPath = ["public"]
    var applicationName = ""
    var readTime: String?
    var planning = PlanSettings()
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
  private var values: [String: String] {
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
    var roles: [RoleID?]
    var flags: [Bool]
    var searchPath: SearchPath
    var format: FormatSettings
    var planning: PlanSettings
  }
}

extension Settings {
  /// The value of an integer setting, in its own unit.
  package func integer(_ name: String, in unit: SettingDefinition.Unit?) -> Int {
    let text = values[name] ?? ""
    return unit.map { Self.base(text, $0) } ?? Int(text) ?? 0
  }
}

extension String {
  /// Without blanks and single quotes around it (some clients quote startup values).
  var trimmingBlanks: String {
    var text = Substring(self)
    while let first = text.first, first.isWhitespace { text.removeFirst() }
    while let last = text.last, last.isWhitespace { text.removeLast() }
    if text.count >= 2, text.first == "'", text.last == "'" { text = text.dropFirst().dropLast() }
    return String(text)
  }
}
