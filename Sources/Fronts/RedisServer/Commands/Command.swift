/// An entry of the table of commands.
final class Command: Sendable {
  typealias Body = @Sendable (inout Arguments, Keyspace) throws -> Reply

  enum Action: Sendable {
    case data(Body)
    /// `EVAL` and its kin.
    case script
    /// It uses no key, and the client's session answers it.
    case session(SessionCommand)
  }

  enum Access: Sendable { case reads, writes }

  /// Which arguments are keys. These choose the tablet, and a transaction locks them first.
  enum Keys: Sendable {
    case none
    /// From the first argument through `last`, where -1 is the command's last argument.
    case leading(last: Int, step: Int = 1)
    /// All arguments from this place on.
    case trailing(from: Int)
    /// A count at this place says how many follow. With `hasTarget` the first argument is one, too.
    /// With a `step` of 2, each is followed by its value.
    case counted(at: Int, hasTarget: Bool = false, step: Int = 1)
    /// The first half of what follows `STREAMS`.
    case streams
    /// The second argument. The first one names a subcommand, which has an arity of its own.
    case afterSubcommand(arities: [String: Int])
    /// The first argument, and the one behind the last `STORE` or `STOREDIST` among the options, which begin at this place.
    case withStore(optionsAt: Int)

    static var one: Keys { .leading(last: 1) }
    static var two: Keys { .leading(last: 2) }
    static var all: Keys { .leading(last: -1) }
  }

  let name: String
  /// The number of arguments with the name; a negative one is a minimum.
  let arity: Int
  let access: Access
  let keys: Keys
  /// Of a blocking command: the kind of key that it waits for.
  let awaited: Head.Kind?
  let action: Action

  init(_ name: String, _ arity: Int, _ access: Access, _ keys: Keys, awaits: Head.Kind? = nil, action: Action) {
    (self.name, self.arity, self.access, self.keys, awaited, self.action) = (name, arity, access, keys, awaits, action)
  }

  static func read(
    _ name: String, _ arity: Int, keys: Keys = .one, awaits: Head.Kind? = nil, _ body: @escaping Body
  ) -> Command {
    Command(name, arity, .reads, keys, awaits: awaits, action: .data(body))
  }

  static func write(
    _ name: String, _ arity: Int, keys: Keys = .one, awaits: Head.Kind? = nil, _ body: @escaping Body
  ) -> Command {
    Command(name, arity, .writes, keys, awaits: awaits, action: .data(body))
  }

  /// Whether it reads all keys of a database.
  var walksKeys: Bool { if case .data = action, case .none = keys { true } else { false } }

  func accepts(count: Int) -> Bool { Self.accepts(count: count, arity: arity) }

  static func accepts(count: Int, arity: Int) -> Bool { arity < 0 ? count >= -arity : count == arity }

  /// None where the arguments are malformed: the command says what is wrong with them.
  func keys(in arguments: [Bytes]) -> ArraySlice<Bytes> {
    switch keys {
    case .none: return []
    case .leading(let last, let step):
      let all = arguments[1..<max(1, last < 0 ? arguments.count + last + 1 : last + 1)]
      return step == 1 ? all : stride(from: 1, to: all.endIndex, by: step).map { all[$0] }[...]
    case .trailing(let first): return arguments[first...]
    case .counted(let place, let hasTarget, let step):
      let rest = arguments[(place + 1)...]
      guard let count = Numbers.integer(arguments[place]), (0...rest.count / step).contains(count) else { return [] }
      let counted = step == 1 ? rest.prefix(count) : (0..<count).map { rest[place + 1 + $0 * step] }[...]
      return hasTarget ? [arguments[1]] + counted : counted
    case .streams: return StreamReadOptions(of: arguments)?.keys[...] ?? []
    case .afterSubcommand: return arguments.dropFirst(2).prefix(1)
    case .withStore(let place):
      var options = arguments[place...]
      var target: Bytes?
      while let word = options.popFirst()?.keyword {
        if word == "store" || word == "storedist" { target = options.popFirst() }
        if word == "by" || word == "get" { options = options.dropFirst() }
      }
      return target.map { [arguments[1], $0] } ?? [arguments[1]]
    }
  }
}

enum CommandTable {
  /// Those that clients may send.
  static let all: [Command] = [
    StringCommands.all, BitCommands.all, KeyCommands.all, DumpCommands.all, ExpiryCommands.all, KeyScans.all,
    HashCommands.all, FieldExpiryCommands.all, StringComparison.all, [BoundedIncrement.command],
    ListCommands.all, ListEdits.all, SetCommands.all, SortedSetCommands.all, SortedSetRanges.all, SetAlgebra.all,
    StreamCommands.all, StreamReads.all, ScriptCall.commands, SessionCommand.commands,
    GroupCommands.all, PendingCommands.all, HyperLogLogCommands.all, Sort.all, GeoCommands.all, GeoSearch.all,
    CommonSubsequence.all, KeyInspection.all,
  ].flatMap { $0 }

  private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

  static func command(named name: Bytes) -> Command? { byName[name.keyword] }

  /// - Throws: where there is no such command, or it takes another number of arguments.
  static func command(for arguments: [Bytes]) throws -> Command {
    guard let command = command(named: arguments[0]) else {
      var shown = ""
      for argument in arguments.dropFirst() where shown.utf8.count < 128 {
        shown += "'\(Bytes(argument.prefix(128 - shown.utf8.count)).quoted)' "
      }
      throw CommandError("unknown command '\(arguments[0].quoted)', with args beginning with: \(shown)")
    }
    guard command.accepts(count: arguments.count) else { throw CommandError.arity(command.name) }
    if case .afterSubcommand(let arities) = command.keys {
      let word = arguments[1].keyword
      guard let arity = arities[word] else { throw CommandError.subcommand(arguments[1], of: command.name) }
      if !Command.accepts(count: arguments.count, arity: arity) { throw CommandError.arity("\(command.name)|\(word)") }
    }
    return command
  }
}
