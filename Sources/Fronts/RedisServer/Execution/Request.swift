import Schema

/// A command with its arguments, of which the name is the first.
package struct Call: Sendable {
  let command: Command
  let arguments: [Bytes]
  let database: Int

  init(_ command: Command, _ arguments: [Bytes], in database: Int) {
    (self.command, self.arguments, self.database) = (command, arguments, database)
  }

  init(internal command: Command, _ arguments: [Bytes], in database: Int) {
    self.init(command, [Bytes(text: command.name)] + arguments, in: database)
  }

  /// A command of the table.
  package init(_ words: [String], in database: Int) throws {
    let arguments = words.map(Bytes.init(text:))
    self.init(try CommandTable.command(for: arguments), arguments, in: database)
  }

  var keys: ArraySlice<Bytes> { command.keys(in: arguments) }
  var byteCount: Int { arguments.reduce(0) { $0 + $1.count + RedisLimits.overheadBytes } }
  var isScript: Bool { if case .script = command.action { true } else { false } }
  var isFunction: Bool { command.name.hasPrefix("fcall") }
  var scriptDigest: String? { command.name.hasPrefix("evalsha") ? arguments[1].keyword : nil }
  var publishes: Bool {
    if case .session(let own) = command.action { own == .publish || own == .spublish } else { false }
  }

  /// A script's calls are checked one by one.
  var privileges: Privileges {
    command.access == .writes && !isScript || publishes ? Databases.writePrivileges : .select
  }

  var mayRunAtLeader: Bool {
    isScript ? arguments[1].count <= ScriptCache.briefBytesMax : !command.walksKeys
  }
}

/// What takes effect as a whole and gets one reply: a command, or the commands of a `MULTI`.
package struct Request: Sendable {
  package enum Mode: UInt8, Sendable {
    case single
    /// A later attempt of a blocking command.
    case woken
    /// Within a `MULTI` or a script.
    case atomic
  }

  var calls: [Call]
  let mode: Mode
  /// So many first calls check watched keys. Where one fails, nothing runs.
  let guardCount: Int
  var scope: Sighting.Scope
  let byteCount: Int
  let writes: Bool
  /// For a script at a leader: how many subscriptions some channels have.
  var audiences: [(channel: Bytes, count: Int)]
  /// Keys that a leader has found locked. The next attempts lock them first, also if no call names them. They are not sent.
  var busyKeys: [Bytes] = []

  package init(
    _ calls: [Call], mode: Mode = .single, guardCount: Int = 0, scope: Sighting.Scope = .none,
    audiences: [(channel: [UInt8], count: Int)] = []
  ) {
    self.scope = scope
    self.audiences = audiences
    (self.calls, self.mode, self.guardCount) = (calls, mode, guardCount)
    byteCount = calls.reduce(0) { $0 + $1.byteCount }
    writes = calls.contains { $0.command.access != .reads }
  }

  var firstKey: Bytes? {
    for call in calls { if let key = call.keys.first { return key } }
    return busyKeys.first
  }

  /// Whether it is a blocking command that takes an element.
  var isPop: Bool { mode != .atomic && writes && calls[0].mayBlock }
  var privileges: Privileges { calls.reduce(into: Privileges()) { $0.formUnion($1.privileges) } }
  var hasScript: Bool { calls.contains(where: \.isScript) }

  /// Gathers the replies of a request's calls.
  struct Replies {
    private let request: Request
    private var all: [Reply] = []
    private var count = 0

    init(to request: Request) { self.request = request }

    /// - Returns: the request's reply, once that is known.
    mutating func add(_ reply: Reply) -> Reply? {
      guard request.mode == .atomic else { return reply }
      count += 1
      if count > request.guardCount { all.append(reply) } else if reply != .integer(1) { return .nullArray }
      return count == request.calls.count ? .array(all) : nil
    }
  }
}

/// What came of some first requests of a client.
package struct Outcome: Sendable {
  /// Why a leader has not run the next request.
  package enum Stop: Int16, Sendable {
    case none
    /// Another request holds one of its keys. Or it only reads, and a key has expired.
    case busy
    /// It needs other tablets, or is too much for one turn of the leader's loop.
    case needsTransaction
  }

  /// What the leader has lacked for the next request.
  package enum Lack: Sendable {
    case lock(key: [UInt8])
    case script
    case audience(channel: [UInt8])
  }

  var replies: [Reply]
  var stop: Stop
  var readyKeys: [ReadyKey]
  package var lack: Lack?
  package var tally = KeyTally()
  package var messages: [Publication] = []
  package var turn: MessageOrder.Turn?
  /// Only of requests with a scope.
  package var sightings: [Sighting] = []
  /// How many subscriptions each message has reached.
  var audiences: [Int] = []
  /// Whether the replies are the errors of a lock timeout.
  var hasLockTimedOut = false

  package init(replies: [RedisReply] = [], stop: Stop = .none, readyKeys: [ReadyKey] = []) {
    (self.replies, self.stop, self.readyKeys) = (replies, stop, readyKeys)
  }
}
