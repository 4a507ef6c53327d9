/// A script with its keys and arguments, and the rules for the commands that it calls.
struct ScriptCall: Sendable {
  static let commands: [Command] = ["eval", "evalsha", "fcall"].flatMap { name in
    [
      Command(name, -3, .writes, .counted(at: 2), action: .script),
      Command("\(name)_ro", -3, .reads, .counted(at: 2), action: .script),
    ]
  }

  private let script: Script
  private let keys: [Bytes]
  private let arguments: [Bytes]
  private let mayWrite: Bool

  /// - Parameter script: nil where no node knows the call's digest.
  init(_ call: Call, of script: Script?) throws {
    var args = Arguments(call.arguments)
    _ = try args.next()
    let count = try args.integer()
    guard count <= args.remainingCount else {
      throw CommandError("Number of keys can't be greater than number of args")
    }
    guard count >= 0 else { throw CommandError("Number of keys can't be negative") }
    guard let script else { throw CommandError("No matching script. Please use EVAL.", code: "NOSCRIPT") }
    self.script = script
    keys = try args.next(count)
    arguments = args.rest()
    mayWrite = call.command.access == .writes && !script.isReadOnly
  }

  /// With the same seed and the same replies, a script takes the same course.
  func run(within limits: LuaState.Limits, seed: UInt64, host: @escaping LuaState.Host) throws -> Reply {
    try LuaState.run(script, keys: keys, arguments: arguments, seed: seed, within: limits, host: host)
  }

  /// - Throws: where this script may not call the command.
  func call(_ arguments: [Bytes], in database: Int) throws -> Call {
    guard let command = CommandTable.command(named: arguments[0]) else {
      throw CommandError("Unknown Redis command called from script")
    }
    guard command.accepts(count: arguments.count) else {
      throw CommandError("Wrong number of args calling Redis command from script")
    }
    guard arguments.allSatisfy({ $0.count <= RedisLimits.valueBytesMax }) else { throw CommandError.valueTooLong }
    let call = Call(command, arguments, in: database)
    switch command.action {
    case .data where command.awaited == .stream && call.mayBlock:
      throw CommandError("\(arguments[0].quoted) command is not allowed with BLOCK option from scripts")
    case .data where !call.mayBlock || ["blmpop", "bzmpop"].contains(command.name): break
    case .session(let own) where own.runsInScript: break
    default: throw CommandError("This Redis command is not allowed from script")
    }
    guard mayWrite || command.access == .reads && !call.publishes else {
      throw CommandError("Write commands are not allowed from read-only scripts.")
    }
    return call
  }
}
