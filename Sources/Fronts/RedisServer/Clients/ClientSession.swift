import Runtime
import Schema

/// One client, from its first command to its last. It runs in one task on the socket's loop.
final class ClientSession: @unchecked Sendable {
  // `@unchecked`: confined to that loop.

  private let socket: RedisSocket
  private let server: ServerState
  private let dispatcher: Dispatcher
  private let identity: ClientIdentity
  private let subscriber: Subscriber
  private let tracking: ClientTracking
  private var pipeline = Pipeline()
  private var multi = Multi()
  private var exportOptions = Export.Options()
  private var isLeaving = false
  /// A command may or may not have taken effect. The client learns that from the end of its connection, so no later command may run.
  private var isInDoubt = false
  /// By `CLIENT REPLY`: so many commands get no reply, the running one included; `.max` for all. Messages still arrive.
  private var mutedCount = 0

  private var services: RedisServices { server.services }
  private var isOver: Bool { isInDoubt || socket.isAborted }

  init(_ socket: RedisSocket, _ identity: ClientIdentity, _ server: ServerState, _ dispatcher: Dispatcher) {
    (self.socket, self.identity, self.server, self.dispatcher) = (socket, identity, server, dispatcher)
    subscriber = Subscriber(socket, server.services)
    tracking = ClientTracking(socket, identity, server.services)
  }

  func run() async {
    do throws(RequestDecoder.Failure) {
      while !isLeaving, !isOver {
        if let arguments = try socket.nextCommand() {
          await take(arguments)
          if mutedCount > 0, mutedCount < .max {
            await drain()
            mutedCount -= 1
          }
          try requireMemory()
          if pipeline.isFull || socket.isOutputLarge { await drain() }
          continue
        }
        await drain()
        if isInDoubt { break }
        socket.flush()
        try requireMemory()
        let timer = startIdleTimer()
        defer { timer?.cancel() }
        guard await socket.awaitInput() else { break }
      }
    } catch {
      services.counters.add(.protocolViolations)
      await drain()
      if case .malformed(let reason) = error { write(CommandError("Protocol error: \(reason)").reply) }
    }
    subscriber.leaveAll()
    identity.cache = nil
    identity.monitor?.leave()
    socket.close()
  }

  private func startIdleTimer() -> (any ScheduledWork)? {
    let timeout = multi.isOpen ? identity.caller.idleInMultiTimeout : identity.caller.idleTimeout
    guard timeout > 0, !subscriber.isSubscribed else { return nil }
    return socket.loop.schedule(after: timeout * 1_000_000) { [socket] in socket.abort() }
  }

  private func requireMemory() throws(RequestDecoder.Failure) {
    socket.keptBytes = multi.byteCount + subscriber.byteCount + pipeline.byteCount + (identity.cache?.byteCount ?? 0)
    if socket.hasMemory { return }
    throw .malformed("the node has no memory for what this client has sent")
  }

  /// Runs the requests that have gathered, and writes their replies.
  private nonisolated(nonsending) func drain() async {
    repeat {
      if !pipeline.isEmpty, !isOver {
        // A client of a long pipeline takes silence for a dead server.
        socket.flush()
        for reply in await pipeline.next(by: dispatcher, as: identity.caller, services, identity.monitor) {
          write(reply, isMuted: mutedCount > 0)
        }
        identity.cache?.settle()
      }
      if socket.isOutputLarge { await socket.awaitRoom() }
    } while !pipeline.isEmpty && !isOver
  }

  private func send(_ reply: Reply) {
    if pipeline.isEmpty || mutedCount > 0 { write(reply, isMuted: mutedCount > 0) } else { pipeline.add(reply) }
  }

  private func write(_ reply: Reply, isMuted: Bool = false) {
    if reply.isUnknownOutcome { isInDoubt = true }
    if !isInDoubt, !isMuted { socket.write(reply) }
  }

  // MARK: One command

  private nonisolated(nonsending) func take(_ arguments: [Bytes]) async {
    services.counters.add(.commands)
    let call: Call
    do {
      call = Call(try CommandTable.command(for: arguments), arguments, in: identity.database)
      try server.mode.require(call.command)
      var own: SessionCommand?
      if case .session(let command) = call.command.action { own = command }
      if !identity.isServed, own?.runsBeforeLogin != true { try await identity.requireLogin() }
      if subscriber.isSubscribed, !socket.isRESP3, own?.runsWhileSubscribed != true {
        throw CommandError(
          "Can't execute '\(call.command.name)': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
            + "in this context")
      }
      if multi.isOpen, own?.runsInMulti != true {
        try multi.queue(call)
        return send(.status("QUEUED"))
      }
    } catch {
      multi.noteFailure()
      if !multi.isOpen { tracking.endException() }
      return send(services.reply(for: error))
    }
    do { try await run(call) } catch { send(services.reply(for: error)) }
    guard let cache = identity.cache else { return }
    cache.settle()
    if !multi.isOpen, call.command.name != "client" { tracking.endException() }
  }

  private nonisolated(nonsending) func run(_ call: Call) async throws {
    guard case .session(let command) = call.command.action else {
      guard call.mayBlock else { return pipeline.add(Request([call], scope: tracking.scope)) }
      await drain()
      guard socket.isOpen, !isInDoubt else { return isLeaving = true }
      let reply = await monitored(call) {
        await services.blocked.run(call, scope: tracking.scope, as: identity.caller, for: socket, dispatcher, services)
      }
      guard var reply else { return isLeaving = true }
      let receipt = Receipt(from: &reply, to: call)
      send(reply)
      if let receipt { await socket.whenSent { [dispatcher] in receipt.confirm(by: dispatcher) } }
      return
    }
    switch command {
    case .multi:
      try multi.open()
      send(.ok)
    case .exec:
      var plan = try multi.take(database: identity.database)
      plan.request?.scope = tracking.scope
      await execute(plan)
    // It comes before each cached read, and must not end the pipeline.
    case .client where call.arguments[1].isKeyword("caching"):
      var args = Arguments(call.arguments)
      send(try tracking.reply(to: &args))
    case .watch:
      await drain()
      if isOver { return }
      send(try await watch(call.arguments.dropFirst()))
    default:
      await drain()
      if isOver { return }
      socket.flushSoon()
      if let reply = await monitored(call, { try await self.reply(to: command, call.arguments) }) { send(reply) }
    }
  }

  private nonisolated(nonsending) func monitored(
    _ call: Call, _ work: nonisolated(nonsending) () async throws -> Reply?
  ) async -> Reply? {
    let request = Request([call])
    let monitor = identity.monitor
    monitor?.begin(request)
    var reply: Reply?
    do { reply = try await work() } catch { reply = services.reply(for: error) }
    monitor?.end([request], with: [reply ?? .ok])
    return reply
  }

  private func execute(_ plan: Multi.Plan) async {
    if let request = plan.request, plan.isRequestAlone { return pipeline.add(request) }
    await drain()
    if isOver { return }
    var found: ArraySlice<Reply> = []
    var audiences: [Int] = []
    if let request = plan.request {
      let outcome = await outcome(of: request)
      guard case .aggregate(.array, let all) = outcome.replies[0] else { return send(outcome.replies[0]) }
      audiences = outcome.audiences
      found = all[...]
    }
    var replies: [Reply] = []
    for part in plan.parts {
      guard case .afterwards(let command, let arguments) = part else {
        var reply = found.removeFirst()
        if case .audience = part, case .integer(let place) = reply { reply = .integer(audiences[place]) }
        replies.append(reply)
        continue
      }
      do { replies.append(try await reply(to: command, arguments) ?? .ok) } catch {
        replies.append(services.reply(for: error))
      }
    }
    send(replies.first(where: \.isUnknownOutcome) ?? .array(replies))
  }

  private func outcome(of request: Request) async -> Outcome {
    let outcome = await dispatcher.admitAndRun([request], as: identity.caller, rank: .new, identity.monitor)
    await services.announce(outcome)
    return outcome
  }

  /// - Returns: nil where the command has written its replies itself.
  private func reply(to command: SessionCommand, _ arguments: [Bytes]) async throws -> Reply? {
    if let privileges = command.privileges(for: arguments) {
      try identity.caller.require(privileges, on: identity.database, services)
    }
    var args = Arguments(arguments)
    switch command {
    case .auth: try await identity.authenticate(&args)
    case .hello: return try await identity.hello(&args)
    case .client where arguments.count == 3 && args.take("reply"):
      mutedCount = try args.take("skip") ? max(2, mutedCount) : args.either("on", or: "off") ? 0 : .max
    case .client where ClientTracking.answers(arguments[1]): return try tracking.reply(to: &args)
    case .client: return try await identity.client(&args, connection: connectionFacts)
    case .select: identity.database = try args.database()
    case .quit: isLeaving = true
    case .replconf: try exportOptions.read(&args)
    case .sync:
      isLeaving = true
      try await Export(to: socket, services).run(exportOptions, as: identity.role)
      return nil
    case .reset:
      subscriber.leaveAll()
      showSubscriptions()
      identity.reset()
      mutedCount = 0
      multi = Multi()
      return .status("RESET")
    case .discard where !multi.isOpen: throw CommandError("DISCARD without MULTI")
    case .discard, .unwatch: multi = Multi()
    case .subscribe, .psubscribe, .ssubscribe:
      server.sentinel.startWatching(for: arguments.dropFirst())
      try await subscriber.subscribe(
        to: arguments.dropFirst(), of: command.topicKind ?? .channel, as: identity.role, in: identity.database)
      showSubscriptions()
      return nil
    case .unsubscribe, .punsubscribe, .sunsubscribe:
      try subscriber.unsubscribe(from: arguments.dropFirst(), of: command.topicKind ?? .channel)
      showSubscriptions()
      return nil
    case .ping where subscriber.isSubscribed && !socket.isRESP3 && arguments.count <= 2:
      return .array([.text("pong"), .bulk(args.rest().first ?? [])])
    default:
      return try await ServerCommands(server: server, client: identity, dispatcher: dispatcher).reply(
        to: command, &args)
    }
    return .ok
  }

  private func showSubscriptions() { identity.subscriptions = [.channel, .pattern, .shard].map(subscriber.count) }

  /// For `CLIENT INFO`, as Redis names them. A node has one buffer for input and one for output.
  private var connectionFacts: String {
    let (input, output) = (socket.decoder.byteCount, socket.outputBytes)
    return
      "multi=-1 qbuf=\(input) "
      + "qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=\(output) tot-mem=\(input + output + socket.keptBytes)"
  }

  private func watch(_ given: ArraySlice<Bytes>) async throws -> Reply {
    let keys = try multi.unwatched(among: given, in: identity.database)
    if keys.isEmpty { return .ok }
    let reply = await outcome(of: Request([Call(internal: InternalCommands.watch, keys, in: identity.database)]))
      .replies[0]
    guard case .aggregate(.array, let versions) = reply else {
      // An `EXEC` that follows in the same pipeline must not run unguarded.
      for key in keys { multi.watch(key, in: identity.database, at: -1) }
      return reply
    }
    for case (let key, .integer(let version)) in zip(keys, versions) {
      multi.watch(key, in: identity.database, at: version)
    }
    return .ok
  }
}
