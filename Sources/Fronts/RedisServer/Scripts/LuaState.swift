import CLua
import Synchronization
import Values

/// A Lua interpreter for one script. After a run its memory is restored, so no run leaves anything for another.
final class LuaState: @unchecked Sendable {
  // `@unchecked`: one thread uses it at a time.

  typealias Host = ([Bytes]) throws -> Reply

  static var briefStepsMax: Int { 200_000 }

  enum Limits {
    case full
    /// For a run on an event loop.
    case brief(milliseconds: Int)

    fileprivate var figures: apus_lua_limits {
      if case .brief(let milliseconds) = self {
        return apus_lua_limits(bytes: 12 << 20, ending_bytes: 4 << 20, steps: briefStepsMax, milliseconds: milliseconds)
      }
      return apus_lua_limits(
        bytes: RedisLimits.scriptBytesMax, ending_bytes: .max, steps: RedisLimits.scriptStepsMax,
        milliseconds: RedisLimits.scriptSecondsMax * 1000)
    }
  }

  private var host: Host?
  private var state: OpaquePointer?
  /// On an event loop, the most bytes of a command and of the result.
  private var briefBytesMax: Int?
  /// Why the host has ended the script.
  private var failure: (any Error)?

  /// Saved states with their scripts' code, the last used at the end. Loading a script takes several times as long as most runs.
  private static let idle = Mutex<[(code: Bytes, state: LuaState)]>([])
  private static var idleCountMax: Int { 32 }

  init() throws {
    state = apus_lua_open(Limits.full.figures, Unmanaged.passUnretained(self).toOpaque())
    if state == nil { throw Self.outOfMemory }
  }

  deinit { if state != nil { apus_lua_close(state) } }

  static func limit(_ what: String) -> SQLError {
    SQLError(.programLimitExceeded, "the script has reached its limit of \(what)")
  }

  private static var outOfMemory: SQLError { limit("\(RedisLimits.scriptBytesMax >> 20) MiB of memory") }

  /// The bytecode of a script. Lua does not check compiled code, so only text is accepted.
  func compile(_ body: Bytes, isLibrary: Bool = false) throws -> Bytes {
    guard body.first != 27 else { throw CommandError("Error compiling script (new function): it is not text") }
    apus_lua_enforce(state, true)
    let status = load(body, as: isLibrary ? "@user_function" : "@user_script")
    apus_lua_enforce(state, false)
    if status == LUA_ERRMEM { throw Self.outOfMemory }
    guard status == 0 else {
      let what = isLibrary ? "function" : "script (new function)"
      throw CommandError("Error compiling \(what): \(LuaStack(state).bytes(at: -1).text)")
    }
    return dumped()
  }

  /// - Parameter host: runs the script's commands. A `CommandError` is the command's reply, and any other error ends the script.
  static func run(
    _ script: Script, keys: [Bytes], arguments: [Bytes], seed: UInt64, within limits: Limits, host: @escaping Host
  ) throws -> Reply {
    let found = idle.withLock { idle in idle.lastIndex { $0.code == script.code }.map { idle.remove(at: $0).state } }
    let own = try found ?? LuaState()
    let isSaved = try found != nil || own.loadAndSave(script)
    own.host = host
    own.briefBytesMax = if case .brief = limits { 512 << 10 } else { nil }
    apus_lua_limit(own.state, limits.figures)
    defer { if isSaved { own.becomeIdle(with: script.code) } }
    return try own.run(script, keys: keys, arguments: arguments, seed: seed)
  }

  private func loadAndSave(_ script: Script) throws -> Bool {
    guard load(try Self.prelude.get(), as: "@redis") == 0 else { throw Self.outOfMemory }
    guard load(script.code, as: "@user_script") == 0 else { throw Self.outOfMemory }
    for function in [Self.command, Self.raising, Self.digest] { lua_pushcclosure(state, function, 0) }
    if script.isLibrary, load(try Self.libraryHost.get(), as: "@redis") != 0 { throw Self.outOfMemory }
    guard lua_pcall(state, lua_gettop(state) - 1, 1, 0) == 0 else { throw Self.outOfMemory }
    return apus_lua_save(state)
  }

  private func becomeIdle(with code: Bytes) {
    apus_lua_restore(state)
    host = nil
    failure = nil
    Self.idle.withLock { idle in
      if idle.count == Self.idleCountMax { idle.removeFirst() }
      idle.append((code, self))
    }
  }

  private func run(_ script: Script, keys: [Bytes], arguments: [Bytes], seed: UInt64) throws -> Reply {
    let stack = LuaStack(state)
    let name = script.isLibrary ? script.function : script.digest
    for reply in [.bulks(keys), .bulks(arguments), name.map(Reply.text) ?? .null, Reply.integer(Int(seed >> 34))] {
      stack.push(reply, isRESP3: false)
    }
    apus_lua_enforce(state, true)
    let status = lua_pcall(state, lua_gettop(state) - 1, 1, 0)
    apus_lua_enforce(state, false)
    if let failure { throw failure }
    if apus_lua_is_out_of_steps(state) { throw Self.limit("\(RedisLimits.scriptStepsMax) steps") }
    var room = briefBytesMax ?? RedisLimits.scriptBytesMax
    guard status == 0, let reply = stack.popReply(room: &room) else { throw Self.outOfMemory }
    return reply
  }

  /// Compiled once, which would else take longer than most scripts.
  private static let prelude = Result { try LuaState().compiled(LuaPrelude.source) }
  private static let libraryHost = Result { try LuaState().compiled(LuaLibraryHost.source) }

  private func compiled(_ source: Bytes) throws -> Bytes {
    guard load(source, as: "@redis") == 0 else { throw SQLError(.internalError, LuaStack(state).bytes(at: -1).text) }
    return dumped()
  }

  private func dumped() -> Bytes {
    let append: lua_Writer = { _, start, count, code in
      code?.assumingMemoryBound(to: Bytes.self).pointee += UnsafeRawBufferPointer(start: start, count: count)
      return 0
    }
    var code = Bytes()
    _ = withUnsafeMutablePointer(to: &code) { lua_dump(state, append, $0) }
    return code
  }

  private func load(_ text: Bytes, as name: String) -> Int32 {
    text.withUnsafeBytes { luaL_loadbuffer(state, $0.baseAddress?.assumingMemoryBound(to: CChar.self), $0.count, name) }
  }

  // MARK: What a script calls
  // None raises an error, which would jump over Swift's frames. The prelude raises them.

  /// Takes the version of the protocol and a command.
  private static let command: lua_CFunction = { state in
    apus_lua_enforce(state, false)
    defer { apus_lua_enforce(state, true) }
    let own = Unmanaged<LuaState>.fromOpaque(apus_lua_context(state)).takeUnretainedValue()
    let stack = LuaStack(state)
    var reply: Reply
    do {
      if let failure = own.failure { throw failure }
      if let room = own.briefBytesMax, stack.stringBytes > room { throw outOfMemory }
      reply = try own.host?(try stack.arguments(from: 2)) ?? .null
      let bytesLeft = RedisLimits.scriptBytesMax - Int(lua_gc(state, LUA_GCCOUNT, 0)) << 10
      if reply.byteCount > bytesLeft { throw CommandError("the reply is too large for a script's memory") }
    } catch let error as CommandError {
      reply = error.reply
    } catch {
      own.failure = error
      apus_lua_stop(state)
      reply = CommandError("the script was given up").reply
    }
    stack.push(reply, isRESP3: lua_tonumber(state, 1) == 3)
    return 1
  }

  /// Makes `redis.call` of `redis.pcall`, before the script runs.
  private static let raising: lua_CFunction = { state in
    lua_pushcclosure(state, apus_lua_call_or_raise, 1)
    return 1
  }

  private static let digest: lua_CFunction = { state in
    apus_lua_enforce(state, false)
    defer { apus_lua_enforce(state, true) }
    let stack = LuaStack(state)
    stack.push(.text(Script.digest(of: stack.bytes(at: 1))), isRESP3: false)
    return 1
  }
}
