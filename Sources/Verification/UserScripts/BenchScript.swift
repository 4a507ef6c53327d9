/// A script of pgbench: what a client does for one request.
package struct BenchScript: Sendable {
  /// `\gset` or `\aset`.
  struct Capture: Sendable {
    var prefix: String
    /// `\gset` takes exactly one row, of the last statement.
    var needsRow: Bool
  }

  indirect enum Command: Sendable {
    case statement(PlacedStatement, Capture?)
    case set(String, BenchExpression, place: String)
    case sleep(BenchExpression, unitNanoseconds: UInt64, place: String)
    case choice(BenchExpression, then: [Command], otherwise: [Command], place: String)
  }

  let name: String
  /// How often it runs, relative to the others.
  let weight: UInt64
  let commands: [Command]

  private static let depthMax = 100

  package init(_ file: ScriptFile, weight: UInt64 = 1) throws(ScriptError) {
    var pieces = try file.pieces()[...]
    name = file.name
    self.weight = weight
    commands = try Self.commands(from: &pieces, depth: 0)
    if case .command(let name, _, let place)? = pieces.first { throw ScriptError("\(name) has no \\if", at: place) }
    guard !commands.isEmpty else { throw ScriptError("the file has no statement", at: name) }
  }

  /// Reads up to the end of the file, or of a branch.
  private static func commands(from pieces: inout ArraySlice<ScriptFile.Piece>, depth: Int) throws(ScriptError)
    -> [Command]
  {
    var commands: [Command] = []
    while let piece = pieces.first {
      if case .command(let name, _, _) = piece, ["\\elif", "\\else", "\\endif"].contains(name) { break }
      pieces.removeFirst()
      switch piece {
      case .statement(let statement): commands.append(.statement(statement, nil))
      case .command("\\if", let arguments, let place):
        commands.append(try choice(arguments, at: place, from: &pieces, depth: depth + 1))
      case .command(let name, let arguments, let place) where name == "\\gset" || name == "\\aset":
        guard case .statement(let statement, nil)? = commands.popLast(), arguments.count <= 1 else {
          throw ScriptError("\(name) has to end a statement, and takes only a prefix", at: place)
        }
        commands.append(.statement(statement, Capture(prefix: arguments.first ?? "", needsRow: name == "\\gset")))
      case .command(let name, let arguments, let place): commands.append(try command(name, arguments, at: place))
      }
    }
    return commands
  }

  private static func command(_ name: String, _ arguments: [String], at place: String) throws(ScriptError) -> Command {
    switch name {
    case "\\set":
      guard let variable = arguments.first, variable.allSatisfy(\.isPartOfVariable) else {
        throw ScriptError("\\set needs a name and an expression", at: place)
      }
      return .set(variable, try expression(Array(arguments.dropFirst()), at: place), place: place)
    case "\\sleep":
      let units: [String: UInt64] = ["": 1_000_000_000, "s": 1_000_000_000, "ms": 1_000_000, "us": 1_000]
      guard let match = arguments.joined(separator: " ").wholeMatch(of: /(\d+|:\w+) ?(\w*)/),
        let unit = units[match.2.lowercased()]
      else { throw ScriptError("\\sleep needs a number, and us, ms or s", at: place) }
      return .sleep(try expression([String(match.1)], at: place), unitNanoseconds: unit, place: place)
    default: throw ScriptError("\(name) is not supported", at: place)
    }
  }

  private static func choice(
    _ condition: [String], at place: String, from pieces: inout ArraySlice<ScriptFile.Piece>, depth: Int
  ) throws(ScriptError) -> Command {
    guard depth <= depthMax else { throw ScriptError("there are more than \(depthMax) nested branches", at: place) }
    let test = try expression(condition, at: place)
    let then = try commands(from: &pieces, depth: depth)
    var otherwise: [Command] = []
    var end = pieces.popFirst()
    if case .command("\\elif", let arguments, let own)? = end {
      let rest = try choice(arguments, at: own, from: &pieces, depth: depth + 1)
      return .choice(test, then: then, otherwise: [rest], place: place)
    }
    if case .command("\\else", [], _)? = end {
      otherwise = try commands(from: &pieces, depth: depth)
      end = pieces.popFirst()
    }
    guard case .command("\\endif", [], _)? = end else { throw ScriptError("this branch has no \\endif", at: place) }
    return .choice(test, then: then, otherwise: otherwise, place: place)
  }

  private static func expression(_ words: [String], at place: String) throws(ScriptError) -> BenchExpression {
    do { return try BenchExpression(parsing: words.joined(separator: " ")) } catch {
      throw ScriptError(error.message, at: place)
    }
  }
}

extension PlacedStatement {
  /// As pgbench does, it also replaces variables within quotes, and leaves other names alone.
  func sql(with variables: [String: BenchValue]) -> String {
    sql.replacing(/(:+)(\w+)/) { match in
      match.1.count == 1 ? variables[String(match.2)]?.sql ?? String(match.0) : String(match.0)
    }
  }
}

extension Character {
  fileprivate var isPartOfVariable: Bool { isLetter || isNumber || self == "_" }
}
