import Runtime
import Values

/// One `EVAL`, within a transaction. An error of the script keeps its earlier writes, as in Redis; a limit undoes the whole request.
struct ScriptRun {
  private let call: Call
  private let transaction: TransactionRun

  private var services: RedisServices { transaction.services }

  init(_ call: Call, in transaction: TransactionRun) { (self.call, self.transaction) = (call, transaction) }

  func reply() async throws -> Reply {
    do {
      let script = try await script()
      if services.isSimulated { return try await replay(script) }
      let user = ScriptThreads.User(role: transaction.role, database: call.database)
      let thread = await services.scriptThreads.take(for: user)
      defer { services.scriptThreads.giveBack(thread, from: user) }
      return try await run(script, on: thread)
    } catch let error as CommandError {
      return error.reply
    }
  }

  private func script() async throws -> ScriptCall {
    if call.isFunction {
      return try ScriptCall(
        call, of: await FunctionStore(services: services, loop: transaction.loop).current().script(for: call))
    }
    if let digest = call.scriptDigest { return try ScriptCall(call, of: await services.scripts.find(digest)) }
    return try ScriptCall(call, of: await services.scripts.load(call.arguments[1]))
  }

  private func run(_ script: ScriptCall, on thread: any BlockingWorker) async throws -> Reply {
    let (link, loop, seed) = (ScriptLink(), transaction.loop, services.runtime.random.next())
    let timer = loop.schedule(after: UInt64(RedisLimits.scriptSecondsMax) * 1_000_000_000) {
      link.end(.failure(LuaState.limit("\(RedisLimits.scriptSecondsMax) seconds")))
    }
    defer {
      timer.cancel()
      link.end(.success(.null))
    }
    let work: @Sendable () throws -> Reply = {
      try script.run(within: .full, seed: seed, host: link.reply)
    }
    thread.submit(on: loop, work) { link.end($0) }
    var database = call.database
    while true {
      switch await link.nextEvent() {
      case .ended(let result): return try result.get()
      case .command(let arguments): link.answer(try await reply(to: arguments, of: script, in: &database))
      }
    }
  }

  /// A simulation has no thread that could sleep. Its scripts start again for each command, and get the earlier replies.
  private func replay(_ script: ScriptCall) async throws -> Reply {
    struct Unanswered: Error { let arguments: [Bytes] }
    let seed = services.runtime.random.next()
    var database = call.database
    var replies: [Reply] = []
    while true {
      var rest = replies[...]
      do {
        return try script.run(within: .full, seed: seed) {
          guard let reply = rest.popFirst() else { throw Unanswered(arguments: $0) }
          return reply
        }
      } catch let next as Unanswered {
        replies.append(try await reply(to: next.arguments, of: script, in: &database))
      }
    }
  }

  private func reply(to arguments: [Bytes], of script: ScriptCall, in database: inout Int) async throws -> Reply {
    do {
      let call = try script.call(arguments, in: database)
      guard case .session(let command) = call.command.action else {
        return try await transaction.reply(to: call, mode: .atomic)
      }
      if let privileges = command.privileges(for: arguments) {
        try transaction.caller.require(privileges, on: database, services)
      }
      var args = Arguments(arguments)
      switch command {
      case .select:
        database = try args.database()
        return .ok
      case .publish, .spublish:
        let count = try await services.channels.send(nil, on: arguments[1], isShard: command == .spublish)
        _ = try transaction.publish(call)
        return .integer(count)
      case .pubsub: return try await services.channels.describe(&args)
      default: return try command.plainReply(to: arguments, services) ?? .null
      }
    } catch let error as CommandError {
      return error.reply
    }
  }
}
