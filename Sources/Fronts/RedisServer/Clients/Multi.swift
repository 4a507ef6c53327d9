/// A client's watched keys, and the commands that it has queued since `MULTI`.
struct Multi {
  private struct Watched: Hashable {
    let database: Int
    let key: Bytes
  }

  /// What `EXEC` does.
  struct Plan {
    enum Part {
      /// The next reply of the request.
      case ofRequest
      /// The same, where that is the place of a message.
      case audience
      /// It runs after the commit.
      case afterwards(SessionCommand, [Bytes])
    }

    /// Nil where no key is involved.
    var request: Request?
    var parts: [Part] = []

    var isRequestAlone: Bool { parts.allSatisfy { if case .ofRequest = $0 { true } else { false } } }
  }

  private(set) var isOpen = false
  private var hasFailed = false
  private var queued: [(command: Command, arguments: [Bytes])] = []
  private var queuedBytes = 0
  private var watched: Set<Watched> = []
  private var guards: [Call] = []
  private var watchedBytes = 0

  var byteCount: Int { (hasFailed ? 0 : queuedBytes) + watchedBytes }

  mutating func open() throws {
    if isOpen { throw CommandError("MULTI calls can not be nested") }
    isOpen = true
  }

  /// A command could not be queued, so `EXEC` will fail.
  mutating func noteFailure() { if isOpen { (hasFailed, queued) = (true, []) } }

  mutating func queue(_ call: Call) throws {
    if case .session(let own) = call.command.action, !own.mayBeQueued {
      throw CommandError.unsupported("\(own.rawValue.uppercased()) inside a transaction")
    }
    // It would take effect after the commit, too late for the transaction's reads.
    if call.command.name == "client", ["tracking", "caching"].contains(call.arguments[1].keyword) {
      throw CommandError.unsupported("CLIENT \(call.arguments[1].keyword.uppercased()) inside a transaction")
    }
    queuedBytes += call.byteCount
    guard queuedBytes <= RedisLimits.requestBytesMax else {
      throw CommandError("the commands of a MULTI may have \(RedisLimits.requestBytesMax) bytes")
    }
    if !hasFailed { queued.append((call.command, call.arguments)) }
  }

  /// Those of some keys that are not watched yet.
  func unwatched(among keys: ArraySlice<Bytes>, in database: Int) throws -> [Bytes] {
    if isOpen { throw CommandError("WATCH inside MULTI is not allowed") }
    var seen: Set<Bytes> = []
    let new = keys.filter { !watched.contains(Watched(database: database, key: $0)) && seen.insert($0).inserted }
    guard new.reduce(watchedBytes, { $0 + Self.cost(of: $1) }) <= RedisLimits.keptNameBytesMax else {
      throw CommandError("a client's watched keys may have \(RedisLimits.keptNameBytesMax) bytes")
    }
    return new
  }

  mutating func watch(_ key: Bytes, in database: Int, at version: Int) {
    watched.insert(Watched(database: database, key: key))
    guards.append(Call(internal: InternalCommands.unchanged, [key, Bytes(decimal: version)], in: database))
    watchedBytes += Self.cost(of: key)
  }

  private static func cost(of key: Bytes) -> Int { key.count + 4 * RedisLimits.overheadBytes }

  /// Ends the `MULTI` and all watching.
  mutating func take(database first: Int) throws -> Plan {
    guard isOpen else { throw CommandError("EXEC without MULTI") }
    defer { self = Multi() }
    if hasFailed { throw CommandError("Transaction discarded because of previous errors.", code: "EXECABORT") }
    var (plan, calls, database) = (Plan(), guards, first)
    let writes = queued.contains { $0.command.access == .writes }
    for (command, arguments) in queued {
      guard case .session(let own) = command.action else {
        calls.append(Call(command, arguments, in: database))
        plan.parts.append(.ofRequest)
        continue
      }
      if writes, own == .publish || own == .spublish {
        calls.append(Call(command, arguments, in: database))
        plan.parts.append(.audience)
        continue
      }
      var args = Arguments(arguments)
      if own == .select { database = (try? args.database()) ?? database }
      plan.parts.append(.afterwards(own, arguments))
    }
    if !calls.isEmpty { plan.request = Request(calls, mode: .atomic, guardCount: guards.count) }
    return plan
  }
}
