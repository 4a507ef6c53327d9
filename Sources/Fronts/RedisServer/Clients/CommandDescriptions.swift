/// `COMMAND`: which commands there are, and where their keys stand.
enum CommandDescriptions {
  static func reply(to args: inout Arguments) throws -> Reply {
    let all = CommandTable.all
    if args.isAtEnd { return .array(all.map(description)) }
    let word = try args.next()
    switch (word.keyword, args.remainingCount) {
    case ("count", 0): return .integer(all.count)
    case ("list", 0): return .array(all.map { .text($0.name) })
    case ("list", 3) where args.take("filterby") && args.take("pattern"):
      let pattern = try Glob(Bytes(text: try args.next().keyword))
      return .bulks(all.map { Bytes(text: $0.name) }.filter { pattern.matches($0) })
    case ("info", 0): return .array(all.map(description))
    case ("info", _): return .array(args.rest().map { CommandTable.command(named: $0).map(description) ?? .null })
    case ("getkeys", 1...):
      let arguments = args.rest()
      let keys = try CommandTable.command(for: arguments).keys(in: arguments)
      if keys.isEmpty { throw CommandError("The command has no key arguments") }
      return .bulks(Array(keys))
    default: throw CommandError.subcommand(word, of: "command")
    }
  }

  private static func description(of command: Command) -> Reply {
    var flags: [String] = []
    if case .data = command.action { flags.append(command.access == .writes ? "write" : "readonly") }
    if command.awaited != nil { flags.append("blocking") }
    var places = [0, 0, 0]
    switch command.keys {
    case .trailing(let first): places = [first, -1, 1]
    case .none: break
    case .leading(let last, let step): places = [1, last, step]
    case .afterSubcommand: places = [2, 2, 1]
    case .withStore:
      places = [1, 1, 1]
      flags.append("movablekeys")
    case .counted, .streams: flags.append("movablekeys")
    }
    let start: [Reply] = [.text(command.name), .integer(command.arity), .aggregate(.set, flags.map(Reply.status))]
    // Categories, tips, key specifications and subcommands.
    return .array(start + places.map(Reply.integer) + Array(repeating: .aggregate(.set, []), count: 4))
  }
}
