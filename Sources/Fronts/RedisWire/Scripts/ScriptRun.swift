import Runtime
import Values

/// One `EVAL`, within a transaction. An error of the script keeps its earlier writes, as in Redis; a limit undoes the whole request.
struct ScriptRun {
  private let call: Call
  private let transaction: TransactionRun

  private var services: RedisServices { transaction.services }

  init(_ call: Call, in transaction: TransactionRun) { (self.call, self.transaction) = (call, transaction) }

  func reply(on thread: any BlockingWorker) async throws -> Reply {
    do {
      return try await run(try await script(), on: thread)
    } catch let error as CommandError {
      return error.reply
    }
  }

  private func script() async throws -> ScriptCall {
    if call.command.name.hasPrefix("fcall") {
      return try ScriptCall(call, of: await FunctionStore(services: services, loop: transaction.loop).script(for: call))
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
      case .command(let arguments):
        do {
          link.answer(try await reply(to: try script.call(arguments, in: database), in: &database))
        } catch let error as CommandError {
          link.answer(error.reply)
        }
      }
    }
  }

  private func reply(to call: Call, in database: inout Int) async throws -> Reply {
    let arguments = call.arguments
    switch call.command.action {
    case .data: return try await transaction.reply(to: call, mode: .atomic)
    case .session(.select):
      var args = Arguments(arguments)
      database = try args.database()
      return .ok
    case .session(.publish):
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
