import Runtime
import Values

/// One `EVAL`, within a transaction. An error of the script keeps its earlier writes, as in Redis; a limit undoes the whole request.
struct ScriptRun {
  static let commands: [Command] = ["eval", "evalsha"].flatMap { name in
    [
      Command(name, -3, .writes, .counted(at: 2), action: .script),
      Command("\(name)_ro", -3, .reads, .counted(at: 2), action: .script),
    ]
  }

  private let call: Call
  private let transaction: TransactionRun

  private var services: RedisServices { transaction.services }

  init(_ call: Call, in transaction: TransactionRun) { (self.call, self.transaction) = (call, transaction) }

  func reply(on thread: any BlockingWorker) async throws -> Reply {
    do {
      var args = Arguments(call.arguments)
      let (text, count) = (try args.next(), try args.integer())
      guard count <= args.remainingCount else {
        throw CommandError("Number of keys can't be greater than number of args")
      }
      guard count >= 0 else { throw CommandError("Number of keys can't be negative") }
      let isByDigest = call.command.name.hasPrefix("evalsha")
      guard let source = isByDigest ? try await services.scripts.source(of: text.keyword) : text else {
        throw CommandError("No matching script. Please use EVAL.", code: "NOSCRIPT")
      }
      let script = try Script(source)
      let reply = try await run(script, keys: try args.next(count), arguments: args.rest(), on: thread)
      services.scripts.add(script)
      return reply
    } catch let error as CommandError {
      return error.reply
    }
  }

  private func run(_ script: Script, keys: [Bytes], arguments: [Bytes], on thread: any BlockingWorker) async throws
    -> Reply
  {
    let (link, loop, seed) = (ScriptLink(), transaction.loop, services.runtime.random.next())
    let timer = loop.schedule(after: UInt64(RedisLimits.scriptSecondsMax) * 1_000_000_000) {
      link.end(.failure(LuaState.limit("\(RedisLimits.scriptSecondsMax) seconds")))
    }
    defer {
      timer.cancel()
      link.end(.success(.null))
    }
    let work: @Sendable () throws -> Reply = {
      try LuaState(host: link.reply).run(script, keys: keys, arguments: arguments, seed: seed)
    }
    thread.submit(on: loop, work) { link.end($0) }
    var database = call.database
    while true {
      switch await link.nextEvent() {
      case .ended(let result): return try result.get()
      case .command(let arguments):
        do {
          link.answer(
            try await reply(
              to: arguments, in: &database, mayWrite: call.command.access == .writes && !script.isReadOnly))
        } catch let error as CommandError {
          link.answer(error.reply)
        }
      }
    }
  }

  private func reply(to arguments: [Bytes], in database: inout Int, mayWrite: Bool) async throws -> Reply {
    guard let command = CommandTable.command(named: arguments[0]) else {
      throw CommandError("Unknown Redis command called from script")
    }
    guard command.accepts(count: arguments.count) else {
      throw CommandError("Wrong number of args calling Redis command from script")
    }
    guard arguments.allSatisfy({ $0.count <= RedisLimits.valueBytesMax }) else { throw CommandError.valueTooLong }
    switch command.action {
    case .data where command.awaited != nil && !["xread", "blmpop", "bzmpop"].contains(command.name): break
    case .data:
      if command.name == "xread",
        arguments.prefix(while: { !$0.isKeyword("streams") }).contains(where: { $0.isKeyword("block") })
      {
        throw CommandError("\(arguments[0].quoted) command is not allowed with BLOCK option from scripts")
      }
      guard mayWrite || command.access == .reads else {
        throw CommandError("Write commands are not allowed from read-only scripts.")
      }
      return try await transaction.reply(to: Call(command, arguments, in: database), mode: .atomic)
    case .session(.select):
      var args = Arguments(arguments)
      database = try args.database()
      return .ok
    case .session(.publish):
      guard mayWrite else { throw CommandError("Write commands are not allowed from read-only scripts.") }
      try services.databases.require(Databases.writePrivileges, onDatabase: database, of: transaction.role)
      let count = try await services.channels.audience(of: arguments[1])
      try transaction.publish(Publication(channel: arguments[1], payload: arguments[2]))
      return .integer(count)
    case .session(let other): if let reply = try other.plainReply(to: arguments, services) { return reply }
    case .script: break
    }
    throw CommandError("This Redis command is not allowed from script")
  }
}
