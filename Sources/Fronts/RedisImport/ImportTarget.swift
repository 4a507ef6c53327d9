import Foundation
import RedisClient
import RedisServer

/// Apus, as an import writes to it. Each transaction also replaces the import's state, which it watches.
/// So a transaction takes effect once, also after an unknown outcome, and a later run ends an earlier one.
final class ImportTarget {
  struct State: Codable, Equatable {
    var source: String
    /// Those that were empty when the import first needed them. It touches no others.
    var databases: Set<Int> = []
    /// Nil while a snapshot is copied.
    var position: Position?
    var transaction = UUID()
  }

  /// Another run has replaced or removed the state.
  struct Superseded: Error {}

  static let stateName = KeyName(database: 0, key: Bytes(stateKey.utf8))
  private static let stateKey = "apus:import"

  /// As the next transaction stores it.
  var state: State
  private var stored: State?
  private var batch: [ImportedCommand] = []
  private var weight = 0
  private let connect: () throws -> RedisConnection
  private var connection: RedisConnection?
  private let report: ImportReport

  /// It changes nothing.
  init(source: String, _ report: ImportReport, connect: @escaping () throws -> RedisConnection) throws {
    self.connect = connect
    self.report = report
    state = State(source: source)
    do { connection = try connect() } catch {
      throw ImportFailure(
        "Apus: \(error)", hint: error is RedisConnection.Failure ? "Name a node's kv_port with --port." : nil)
    }
    guard try insist({ try $0.require("INFO", "server").text?.contains("apus_version:") }) == true else {
      throw ImportFailure("--host and --port name a server that is not Apus", hint: "Name a node's kv_port.")
    }
    stored = try insist(watchState)
    state = stored ?? state
  }

  var hasImport: Bool { stored != nil }

  /// Repeats work for two minutes while the node is away or busy.
  private func insist<Value>(_ work: (RedisConnection) throws -> Value) throws -> Value {
    for _ in 0..<120 {
      do {
        let open = try connection ?? connect()
        connection = open
        return try work(open)
      } catch  where error.mayPass {
        connection = nil
        report.progress("Waiting for Apus: \(error)")
        sleep(1)
      } catch let error as RedisConnection.Refusal {
        throw ImportFailure("Apus: \(error)")
      }
    }
    throw ImportFailure("Apus does not serve the import", hint: "Run the command again, perhaps with another node.")
  }

  // MARK: Reading

  func time() throws -> Int { try insist { try $0.time() } }

  /// Of the import's databases.
  func snapshot() throws -> RDBSnapshot {
    let file = try LocalFile()
    try insist {
      try file.removeAll()
      try $0.export(databases: Array(state.databases)) {
        try file.append($0)
        report.progress("Received \(file.size >> 20) MiB of Apus's snapshot.")
      }
    }
    // An export ends its connection.
    connection = nil
    return try RDBSnapshot(file, called: "Apus's snapshot", report) { name, _ in name == Self.stateName ? "" : nil }
  }

  private func forEachKey(in database: Int, _ take: (Bytes) throws -> Void) throws {
    var cursor = "0"
    repeat {
      let page = try insist {
        try $0.require("SELECT", "\(database)")
        return try $0.require("SCAN", cursor, "COUNT", "1000").items ?? []
      }
      for case .bulk(let key) in page.last?.items ?? [] where KeyName(database: database, key: key) != Self.stateName {
        try take(key)
      }
      cursor = page.first?.text ?? "0"
    } while cursor != "0"
  }

  /// Makes an empty database the import's.
  func claim(_ database: Int) throws {
    if state.databases.contains(database) { return }
    if database != RedisLimits.functionDatabase {
      try forEachKey(in: database) { _ in
        throw ImportFailure(
          "database \(database) of Apus has keys already",
          hint: "An import needs it empty. If the keys may go, remove them by FLUSHDB.")
      }
    } else if try insist({ try $0.require("FUNCTION", "LIST") }) != [] {
      throw ImportFailure("Apus has functions already", hint: "If they may go, remove them by FUNCTION FLUSH.")
    }
    state.databases.insert(database)
  }

  // MARK: Writing

  /// Ends the run that works on this import, if there is one.
  func takeOver() throws {
    while hasImport {
      do { return try commit() } catch is Superseded {
        guard let newer = try insist(watchState), newer.source == state.source else { throw Superseded() }
        stored = newer
        state = newer
      }
    }
  }

  func requireOwnership() throws { if try insist(watchState) != stored { throw Superseded() } }

  var isFull: Bool { weight >= ImportedCommand.weightMax }

  func add(_ change: ImportedCommand) {
    precondition(state.databases.contains(change.database), "database \(change.database) is not the import's")
    batch.append(change)
    weight += change.weight
  }

  /// Adds a change that must succeed, and commits a full batch.
  func write(_ change: ImportedCommand) throws {
    add(change)
    if isFull { try commit() }
  }

  func delete(_ name: KeyName) throws {
    try write(ImportedCommand(database: name.database, arguments: ImportedCommand.words("DEL") + [name.key]))
  }

  /// Key by key, since `FLUSHDB` would remove the state, and cannot be part of a transaction.
  func empty(_ database: Int) throws {
    try forEachKey(in: database) { try delete(KeyName(database: database, key: $0)) }
  }

  /// - Parameter refused: gets each change that has failed, with its error. The others take effect.
  func commit(isLast: Bool = false, refused: (ImportedCommand, String) throws -> Void = fail) throws {
    state.transaction = UUID()
    let next = isLast ? nil : state
    try insist { connection in
      while case let found = try watchState(connection), found != next {
        guard found == stored else { throw Superseded() }
        if try attempt(storing: next, connection, refused) { break }
      }
    }
    stored = next
    batch = []
    weight = 0
  }

  private static func fail(_ change: ImportedCommand, _ error: String) throws {
    let key = change.name == "FUNCTION" ? change.arguments[change.arguments.count - 1] : change.arguments[1]
    throw ImportFailure("Apus refuses \(KeyName(database: change.database, key: key)): \(error)")
  }

  private func watchState(_ connection: RedisConnection) throws -> State? {
    let replies = try connection.pipeline([
      ["SELECT", "0"], ["UNWATCH"], ["WATCH", Self.stateKey], ["GET", Self.stateKey],
    ])
    for case .error(let text) in replies { throw RedisConnection.Refusal(description: text) }
    guard case .bulk(let bytes) = replies[3] else { return nil }
    guard let state = try? JSONDecoder().decode(State.self, from: Data(bytes)) else {
      throw ImportFailure("the \(Self.stateName) in Apus is not the state of an import", hint: "Rename it.")
    }
    return state
  }

  /// - Returns: false where nothing has taken effect.
  private func attempt(
    storing next: State?, _ connection: RedisConnection, _ refused: (ImportedCommand, String) throws -> Void
  )
    throws -> Bool
  {
    var commands: [(arguments: [Bytes], place: Int?)] = []
    var selected = 0
    func select(_ database: Int) {
      if exchange(&selected, with: database) != database {
        commands.append((ImportedCommand.words("SELECT", "\(database)"), nil))
      }
    }
    for (place, change) in batch.enumerated() {
      if change.database != RedisLimits.functionDatabase { select(change.database) }
      commands.append((change.arguments, place))
    }
    select(0)
    let update = try next.map { ImportedCommand.words("SET", Self.stateKey) + [Bytes(try JSONEncoder().encode($0))] }
    commands.append((update ?? ImportedCommand.words("DEL", Self.stateKey), nil))
    try connection.send(
      [ImportedCommand.words("MULTI")] + commands.map { $0.arguments } + [ImportedCommand.words("EXEC")])
    let queued = try (0...commands.count).map { _ in try connection.receive() }.dropFirst()
    let outcome = try connection.receive()
    var failed: [Int] = []
    for case (let command, .error(let text)) in zip(commands, outcome.items ?? Array(queued)) {
      guard let place = command.place else { throw RedisConnection.Refusal(description: text) }
      try refused(batch[place], text)
      failed.append(place)
    }
    if failed.isEmpty, case .error(let text) = outcome { throw RedisConnection.Refusal(description: text) }
    for place in failed.reversed() { batch.remove(at: place) }
    return outcome.items != nil
  }
}
