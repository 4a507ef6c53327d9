import Binder
import Schema
import Syntax
import Values

/// The options of one statement about a subscription.
struct SubscriptionOptions {
  private let options: [OptionSyntax]

  /// Those that `ALTER SUBSCRIPTION … SET` changes.
  static let lasting = ["slot_name", "synchronous_commit", "binary", "streaming", "disable_on_error"]

  init(_ options: [OptionSyntax], among names: [String]) throws(SQLError) {
    for (place, option) in options.enumerated() {
      guard names.contains(option.name) else {
        throw SQLError(.syntaxError, "unrecognized subscription parameter: \"\(option.name)\"")
      }
      guard !options[..<place].contains(where: { $0.name == option.name }) else {
        throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
      }
    }
    self.options = options
  }

  /// Nil where the statement does not name it.
  func flag(_ name: String) throws(SQLError) -> Bool? {
    guard let option = options.first(where: { $0.name == name }) else { return nil }
    guard let isOn = try? StatementBinder.isOn(option) else {
      throw SQLError(.syntaxError, "\(name) requires a Boolean value")
    }
    return isOn
  }

  func text(_ name: String) throws(SQLError) -> String? {
    guard let option = options.first(where: { $0.name == name }) else { return nil }
    guard let text = option.text else { throw SQLError(.syntaxError, "\(name) requires a parameter") }
    return text
  }

  func apply(to own: inout SubscriptionDescriptor, in dialect: Dialect) throws(SQLError) {
    own.isBinary = try flag("binary") ?? own.isBinary
    let isParallel = dialect >= .postgres18 && options.contains { $0.name == "streaming" && $0.text == "parallel" }
    own.allowsStreaming = isParallel ? true : try flag("streaming") ?? own.allowsStreaming
    own.disablesOnError = try flag("disable_on_error") ?? own.disablesOnError
    if let name = try text("slot_name") {
      if name != "none" { try ReplicationSlot.requireValid(name: name) }
      own.slot = name == "none" ? nil : name
    }
    guard let level = try text("synchronous_commit") else { return }
    let levels = ["local", "remote_write", "remote_apply", "on", "off"]
    guard (levels + ["true", "false", "yes", "no", "1", "0"]).contains(level.lowercased()) else {
      throw SQLError(
        .invalidParameterValue, "invalid value for parameter \"synchronous_commit\": \"\(level)\"",
        hint: "Available values: \(levels.joined(separator: ", ")).")
    }
    own.synchronousCommit = level
  }

  /// - Parameter reason: the option that rules the named ones out.
  func requireOff(_ names: [String], because reason: String) throws(SQLError) {
    for name in names where try flag(name) == true {
      throw SQLError(.syntaxError, "\(reason) and \(name) = true are mutually exclusive options")
    }
  }
}
