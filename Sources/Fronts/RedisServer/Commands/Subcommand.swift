/// One form of a command whose first argument says what to do, and whose second is a key.
struct Subcommand {
  /// The name and the arguments, as `HELP` shows them.
  private let usage: String
  private let arity: Int
  private let body: Command.Body

  init(_ usage: String, _ arity: Int, _ body: @escaping Command.Body) {
    self.usage = usage
    self.arity = arity
    self.body = body
  }

  static func command(_ name: String, _ access: Command.Access, _ forms: Subcommand...) -> Command {
    let lines = ["\(name.uppercased()) <subcommand> [<arg> ...]. Subcommands are:"] + forms.map(\.usage) + ["HELP"]
    let all = forms + [Subcommand("HELP", 2) { _, _ in .array(lines.map(Reply.status)) }]
    let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.usage.prefix { $0 != " " }.lowercased(), $0) })
    let body: Command.Body = { args, space in
      guard let form = byName[try args.next().keyword] else { throw CommandError.subcommand(args.all[1], of: name) }
      guard Command.accepts(count: args.all.count, arity: form.arity) else { throw CommandError.arity(name) }
      return try form.body(&args, space)
    }
    return Command(name, -2, access, .afterSubcommand(arities: byName.mapValues(\.arity)), action: .data(body))
  }
}
