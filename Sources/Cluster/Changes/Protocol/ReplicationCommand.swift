import Schema
import Values

/// A command of the replication protocol (PostgreSQL manual, 55.4).
enum ReplicationCommand {
  enum Snapshot: String { case export, use, nothing }

  case identify
  case create(slot: String, plugin: String, isTemporary: Bool, Snapshot)
  case drop(slot: String, waits: Bool)
  case start(slot: String, at: StreamPosition, [PluginOption])

  private static let names = [
    "identify_system", "create_replication_slot", "drop_replication_slot", "start_replication", "base_backup",
    "timeline_history",
    "read_replication_slot",
  ]

  private static let physical = SQLError.unsupported(
    "physical replication", hint: "Use a logical slot, or apus backup.")
  static let twoPhase = SQLError.unsupported(
    "a slot for prepared transactions", hint: "Apus has no PREPARE TRANSACTION.")

  static func begins(_ text: String) -> Bool {
    names.contains(text.drop(while: \.isWhitespace).prefix { $0.isLetter || $0 == "_" }.lowercased())
  }

  init(_ text: String) throws(SQLError) {
    var words = try CommandWords(text)
    switch words.name() {
    case "identify_system": self = .identify
    case "create_replication_slot":
      let (slot, isTemporary) = (try words.requireName(), words.take("temporary"))
      guard words.take("logical") else { throw words.take("physical") ? Self.physical : CommandWords.syntaxError }
      let plugin = try words.requireName()
      self = .create(slot: slot, plugin: plugin, isTemporary: isTemporary, try Self.snapshot(&words))
    case "drop_replication_slot": self = .drop(slot: try words.requireName(), waits: words.take("wait"))
    case "start_replication":
      guard words.take("slot"), let slot = words.name(), words.take("logical") else { throw Self.physical }
      guard let position = words.name().flatMap(StreamPosition.init(text:)) else { throw CommandWords.syntaxError }
      self = .start(slot: slot, at: position, try words.options())
    default: throw Self.physical
    }
    _ = words.take(";")
    guard words.isAtEnd else { throw CommandWords.syntaxError }
  }

  private static func snapshot(_ words: inout CommandWords) throws(SQLError) -> Snapshot {
    var options = try words.options()
    let older = ["export_snapshot": "export", "noexport_snapshot": "nothing", "use_snapshot": "use"]
    while let word = words.name() {
      options.append(older[word].map { PluginOption(name: "snapshot", value: $0) } ?? PluginOption(name: word))
    }
    guard Set(options.map(\.name)).count == options.count else {
      throw SQLError(.syntaxError, "conflicting or redundant options")
    }
    var snapshot = Snapshot.export
    for option in options {
      switch option.name {
      case "snapshot":
        guard let named = option.value.flatMap(Snapshot.init) else { throw option.unreadable }
        snapshot = named
      case "two_phase": if try option.isOn() { throw twoPhase }
      default: throw SQLError(.syntaxError, "unrecognized option: \(option.name)")
      }
    }
    return snapshot
  }
}
