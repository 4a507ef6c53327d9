/// The subcommands of `FUNCTION`.
struct FunctionCommands {
  let store: FunctionStore
  let client: ClientIdentity

  func reply(to args: inout Arguments) async throws -> Reply {
    let word = try args.next()
    switch (word.keyword, args.remainingCount) {
    case ("load", 1...):
      let replaces = args.take("replace", before: 1)
      let source = try args.next()
      guard args.isAtEnd else { throw CommandError("Unknown option given: \(source.quoted)") }
      let library = try await compile([source])[0]
      try await store.change(as: client.caller) { try Self.add(library, to: &$0, replaces: replaces, quote: "'") }
      return .text(library.name)
    case ("restore", 1...2):
      let policy = args.all.dropFirst(3).first?.keyword ?? "append"
      guard ["append", "replace", "flush"].contains(policy) else {
        throw CommandError("Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
      }
      let libraries = try await compile(try FunctionStore.sources(inPayload: try args.next()))
      try await store.change(as: client.caller) { all in
        if policy == "flush" { all = [] }
        for library in libraries { try Self.add(library, to: &all, replaces: policy == "replace", quote: "") }
      }
    case ("delete", 1):
      let name = try args.next().text
      try await store.change(as: client.caller) { all in
        guard let place = all.firstIndex(where: { $0.name == name }) else { throw CommandError("Library not found") }
        all.remove(at: place)
      }
    case ("flush", 0...1):
      guard args.isAtEnd || args.take("sync") || args.take("async") else {
        throw CommandError("FUNCTION FLUSH only supports SYNC|ASYNC option")
      }
      try await store.change(as: client.caller) { $0 = [] }
    case ("list", _): return try await list(&args)
    case ("dump", 0): return .bulk(try await contents().payload)
    case ("stats", 0):
      let all = try await contents()
      let counts = Reply.map([
        .text("libraries_count"), .integer(all.libraries.count), .text("functions_count"),
        .integer(all.functions.count),
      ])
      return .map([.text("running_script"), .null, .text("engines"), .map([.text("LUA"), counts])])
    case ("kill", _): throw CommandError.unsupported("FUNCTION KILL")
    case ("flush", _), ("restore", 3...):
      throw CommandError("unknown subcommand or wrong number of arguments for '\(word.quoted)'. Try FUNCTION HELP.")
    case ("load", _), ("restore", _), ("delete", _), ("dump", _), ("stats", _):
      throw CommandError.arity("function|\(word.keyword)")
    default: throw CommandError.subcommand(word, of: "function")
    }
    return .ok
  }

  private func compile(_ sources: [Bytes]) async throws -> [Library] {
    try store.services.databases.require(
      Databases.writePrivileges, onDatabase: RedisLimits.functionDatabase, of: client.role)
    return try await store.compile(sources)
  }

  private func contents() async throws -> FunctionStore.Contents {
    let all = try await store.current()
    if !all.libraries.isEmpty {
      try store.services.databases.require(.select, onDatabase: client.database, of: client.role)
    }
    return all
  }

  private static func add(_ library: Library, to all: inout [Library], replaces: Bool, quote: String) throws {
    guard replaces || !all.contains(where: { $0.name == library.name }) else {
      throw CommandError("Library \(quote)\(library.name)\(quote) already exists")
    }
    all = all.filter { $0.name != library.name } + [library]
  }

  private func list(_ args: inout Arguments) async throws -> Reply {
    var withCode = false
    var pattern: Glob?
    while !args.isAtEnd {
      if !withCode, args.take("withcode") {
        withCode = true
      } else if pattern == nil, args.take("libraryname") {
        if args.isAtEnd { throw CommandError("library name argument was not given") }
        pattern = try Glob(Bytes(text: try args.next().text.lowercased()))
      } else {
        throw CommandError("Unknown argument \(try args.next().quoted)")
      }
    }
    let libraries = try await contents().libraries.filter {
      pattern?.matches(Bytes(text: $0.name.lowercased())) ?? true
    }
    return .array(
      libraries.map { library in
        var items = ["library_name", library.name, "engine", "LUA", "functions"].map(Reply.text)
        items.append(.array(library.functions.map(\.listing)))
        if withCode { items += [.text("library_code"), .bulk(library.source)] }
        return .map(items)
      })
  }
}
