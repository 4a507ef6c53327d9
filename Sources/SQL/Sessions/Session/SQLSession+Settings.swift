import Plan
import SessionState
import Syntax
import Values

// Changes of settings. What SET TRANSACTION may still change follows the check hooks of PostgreSQL's `variable.c`.

extension SQLSession {
  /// Changes a setting, and tells the client of it if it is one that clients are told of.
  @discardableResult
  func change(
    _ name: String, to value: String?, isLocal: Bool, in function: FunctionContext = FunctionContext(),
    sink: any ResultSink
  ) async throws(SQLError) -> String {
    let key = name.lowercased()
    if let own = TransactionCharacteristics.Name(rawValue: key) {
      try setCharacteristic(key, to: value ?? settings.defaultCharacteristics.shown(own))
      return settings.currentCharacteristics.shown(own)
    }
    if key == "role" || key == "session_authorization" {
      try changeRole(key, to: value, isLocal: isLocal, in: function)
      try await report(sink)
      return try settings.value(key)
    }
    try facts.requireMaySet(key, settings, in: function, catalog)
    if key == "apus.read_time", let value, !value.isEmpty {
      _ = try SystemTime.parse(value, now: transaction?.startTime ?? statementTime, settings: settings.format)
    }
    if key == "default_tablespace", let value { try checkDefaultTablespace(value) }
    let size = key.utf8.count + (value?.utf8.count ?? 0)
    try requireRoom(for: "The setting", size)
    let stored = try settings.set(name, to: value, isLocal: isLocal)
    publishedSettings.current = settings
    transaction?.noteSetting(bytes: size)
    try await report(sink)
    return stored
  }

  /// Tells the client of reported settings that changed.
  func report(_ sink: any ResultSink) async throws(SQLError) {
    for changed in changedSettings() { try await sink.parameterStatus(name: changed.name, value: changed.value) }
  }

  /// `SET TRANSACTION`, or a change of the setting behind it.
  func setCharacteristic(_ name: String, to value: String) throws(SQLError) {
    guard let name = TransactionCharacteristics.Name(rawValue: name) else {
      throw .unsupported("the transaction mode \(name)")
    }
    let kept = try settings.accepted(name, value)
    let old = settings.currentCharacteristics
    var new = old
    new.set(name, to: kept)
    if name == .readOnly, !new.isReadOnly, settings.isOnStandby {
      throw SQLError(.featureNotSupported, "cannot set transaction read-write mode during recovery")
    }
    let hasQueried = transaction?.hasQueried ?? false
    let isNested = !(transaction?.savepoints.isEmpty ?? true)
    switch name {
    case .level where new != old:
      if hasQueried { throw Self.tooLate("SET TRANSACTION ISOLATION LEVEL must be called before any query") }
      if isNested { throw Self.tooLate("SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction") }
    case .readOnly where old.isReadOnly && !new.isReadOnly:
      let isParentReadOnly = transaction?.savepoints.last?.session.settings.isReadOnly ?? false
      if isNested, isParentReadOnly {
        throw Self.tooLate("cannot set transaction read-write mode inside a read-only transaction")
      }
      if hasQueried { throw Self.tooLate("transaction read-write mode must be set before any query") }
    case .deferrable:
      if isNested { throw Self.tooLate("SET TRANSACTION [NOT] DEFERRABLE cannot be called within a subtransaction") }
      if hasQueried { throw Self.tooLate("SET TRANSACTION [NOT] DEFERRABLE must be called before any query") }
    case .level, .readOnly: break
    }
    settings.setCharacteristics(new)
  }

  private static func tooLate(_ message: String) -> SQLError { SQLError(.activeTransaction, message) }

  /// `BEGIN AS OF SYSTEM TIME` and its like.
  func setReadTime(_ text: String) throws(SQLError) {
    guard transaction?.data == nil, !(transaction?.hasQueried ?? false) else {
      throw Self.tooLate("AS OF SYSTEM TIME must be given before any query")
    }
    _ = try SystemTime.parse(text, now: transaction?.startTime ?? statementTime, settings: settings.format)
    transaction?.read(asOf: text)
  }
}

extension OptionSyntax {
  /// As a setting takes it.
  var settingValue: String {
    switch value {
    case .text(let text): text
    case .number(let number): number == 0 ? "off" : "on"
    case .none, .list, .star: ""
    }
  }
}
