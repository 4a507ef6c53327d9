import Values

/// A compiled library of functions. Its text begins with a line like `#!lua name=shop`.
struct Library: Sendable {
  struct Function: Sendable {
    let name: String
    let script: Script
    /// As `FUNCTION LIST` has it.
    let listing: Reply
  }

  let name: String
  let source: Bytes
  private(set) var functions: [Function] = []

  static var nameRule: String {
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long"
  }

  /// It runs the library's code, which can call no command.
  init(_ source: Bytes) throws {
    guard source.starts(with: "#!".utf8) else { throw CommandError("Missing library metadata") }
    guard let end = source.firstIndex(of: 10) else { throw CommandError("Invalid library metadata") }
    name = try Self.name(in: Bytes(source[..<end]).text)
    self.source = source
    let code = try LuaState().compile(Bytes(source[end...]), isLibrary: true)
    let reply: Reply
    do {
      reply = try LuaState.run(Script(library: code, calling: nil), keys: [], arguments: [], seed: 0, within: .full) {
        _ in .null
      }
    } catch is SQLError {
      reply = .error("FUNCTION LOAD timeout: it needs over \(RedisLimits.libraryStepsMax) steps, or too much memory")
    }
    if case .error(let text) = reply { throw CommandError("Error registering functions: \(text)") }
    guard case .aggregate(_, let all) = reply, !all.isEmpty else { throw CommandError("No functions registered") }
    for case .aggregate(_, let facts) in all {
      guard facts.count == 3, case .bulk(let name) = facts[0], case .aggregate(_, let flags) = facts[2] else {
        continue
      }
      let script = Script(library: code, calling: name.text, isReadOnly: flags.contains(.status("no-writes")))
      let listing = [.text("name"), facts[0], .text("description"), facts[1], .text("flags"), .aggregate(.set, flags)]
      functions.append(Function(name: name.text, script: script, listing: .map(listing)))
    }
  }

  private static func name(in line: String) throws -> String {
    let words = line.split(whereSeparator: \.isWhitespace)
    if let other = words.dropFirst().first(where: { !$0.lowercased().hasPrefix("name=") }) {
      throw CommandError("Invalid metadata value given: \(other)")
    }
    guard words.count > 1 else { throw CommandError("Library name was not given") }
    guard words.count == 2 else { throw CommandError("Invalid metadata value, name argument was given multiple times") }
    var name = words[1].dropFirst(5)
    if let quote = name.first, "\"'".contains(quote), name.last == quote { name = name.dropFirst().dropLast() }
    guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }) else {
      throw CommandError(nameRule)
    }
    guard words[0].lowercased() == "#!lua" else { throw CommandError("Engine '\(words[0].dropFirst(2))' not found") }
    return String(name)
  }
}
