import Schema
import Values

/// The statements that do something: assignments, SQL, messages and cursors.
extension ProgramParser {
  /// Whether a name comes next, with fields and subscripts, and `:=` behind it.
  var isAssignment: Bool {
    var probe = text
    guard (try? probe.takeNames()) != nil else { return false }
    while probe.take("[") {
      guard (try? probe.skip(to: ["]"])) != nil, probe.take("]") else { return false }
      if probe.take(".") { _ = try? probe.takeNames() }
    }
    return probe.takeAssignment()
  }

  mutating func assignment() throws(SQLError) -> Program.Action {
    let start = text.place
    let target = try target()
    if text.takeAssignment() { return .assign(target, try expression(before: ";")) }
    let part = start..<(try text.skip(to: [":=", "="]).upperBound)
    guard text.words[part.upperBound - 1] == "]" else {
      throw .unsupported("an assignment to a field of an array's element", hint: "Assign the whole element.")
    }
    text.place += 1
    let value = try text.skip(to: [";"])
    let sql = "SELECT \"\(Fragment.partName)\"(\(text.text(part)), (\(text.text(value))))"
    return .assign(target, try fragment(sql, reading: start..<value.upperBound))
  }

  mutating func command() throws(SQLError) -> Program.Action {
    let word = text.word()
    text.place += 1
    switch word {
    case "perform":
      let range = try text.skip(to: [";"])
      return .perform(try fragment("SELECT " + text.text(range), reading: range))
    case "execute": return try dynamicCommand()
    case "raise": return .raise(try raise())
    case "assert":
      return .assert(try expression(before: ";", ","), message: text.take(",") ? try expression(before: ";") : nil)
    case "get": return try diagnostics()
    case "open": return try open()
    case "fetch", "move": return try fetch(isMove: word == "move")
    case "close": return .close(cursor: try cursorVariable())
    case "commit", "rollback":
      let chains = !text.take("and", "no", "chain") && text.take("and", "chain")
      return .endTransaction(commits: word == "commit", chains: chains)
    default:
      text.place -= 1
      return try sqlCommand()
    }
  }

  // MARK: - SQL

  /// A statement of SQL, without its `INTO`.
  private mutating func sqlCommand() throws(SQLError) -> Program.Action {
    let range = try text.skip(to: [";"])
    let into = range.dropFirst().first {
      text.words[$0] == "into" && !["insert", "merge", "split", ".", "as"].contains(text.words[$0 - 1])
    }
    guard let into else {
      return .execute(.written(try fragment(text.text(range), reading: range)), into: [], isStrict: false)
    }
    text.place = into + 1
    let isStrict = text.take("strict")
    let targets = try targets()
    let sql = text.text(range.lowerBound..<into) + " " + text.text(text.place..<range.upperBound)
    text.place = range.upperBound
    // STRICT has to know of a second row.
    return .execute(
      .written(try fragment(sql, reading: range).limited(to: isStrict ? 2 : 1)), into: targets, isStrict: isStrict)
  }

  private mutating func dynamicCommand() throws(SQLError) -> Program.Action {
    let command = try expression(before: ";", "into", "using")
    var (targets, isStrict, arguments): ([Program.Target], Bool, [Fragment]) = ([], false, [])
    while true {
      if targets.isEmpty, text.take("into") {
        isStrict = text.take("strict")
        targets = try self.targets()
      } else if arguments.isEmpty, text.take("using") {
        repeat { arguments.append(try expression(before: ";", ",", "into")) } while text.take(",")
      } else {
        return .execute(.dynamic(command, using: arguments), into: targets, isStrict: isStrict)
      }
    }
  }

  mutating func query(before end: String) throws(SQLError) -> Program.Query {
    guard text.take("execute") else { return .written(try statement(before: end)) }
    let command = try expression(before: end, "using")
    var arguments: [Fragment] = []
    if text.take("using") { repeat { arguments.append(try expression(before: end, ",")) } while text.take(",") }
    return .dynamic(command, using: arguments)
  }

  // MARK: - Messages

  private static let raiseOptions: Set<String> = [
    "errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table", "schema",
  ]

  private mutating func raise() throws(SQLError) -> Program.Raise {
    var raise = Program.Raise()
    if text.word() == ";" { return raise }
    if ["debug", "log", "info", "notice", "warning", "exception"].contains(text.word()) {
      raise.level = try text.takeName()
    }
    if text.kind == .string {
      raise.format = Self.pieces(ofFormat: try text.takeString())
      while text.take(",") { raise.arguments.append(try expression(before: ";", ",", "using")) }
      guard raise.arguments.count == raise.format.count - 1 else {
        let amount = raise.arguments.count < raise.format.count ? "few" : "many"
        throw SQLError(.syntaxError, "too \(amount) parameters specified for RAISE")
      }
    } else if text.word() != "using" {
      let (name, states) = try condition()
      raise.condition = states.first.map { (name, $0) }
    }
    guard text.take("using") else { return raise }
    repeat {
      guard Self.raiseOptions.contains(text.word()) else { throw text.failure("unrecognized RAISE statement option") }
      let name = try text.takeName()
      guard text.takeAssignment() else { throw text.failure("syntax error, expected \"=\"") }
      raise.options.append((name, try expression(before: ";", ",")))
    } while text.take(",")
    return raise
  }

  /// The texts between the signs `%`. Two of them stand for one.
  private static func pieces(ofFormat format: String) -> [String] {
    var (pieces, rest): ([[UInt8]], ArraySlice<UInt8>) = ([[]], ArraySlice(format.utf8))
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "%") {
        guard rest.first == byte else {
          pieces.append([])
          continue
        }
        rest.removeFirst()
      }
      pieces[pieces.count - 1].append(byte)
    }
    return pieces.map { String(decoding: $0, as: UTF8.self) }
  }

  private static let errorItems: Set<String> = [
    "returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint", "pg_exception_context",
    "column_name", "constraint_name", "pg_datatype_name", "table_name", "schema_name",
  ]

  private mutating func diagnostics() throws(SQLError) -> Program.Action {
    let isStacked = !text.take("current") && text.take("stacked")
    try text.expect("diagnostics")
    var items: [(target: Program.Target, item: String)] = []
    repeat {
      let target = try target()
      guard text.takeAssignment() else { throw text.failure() }
      let item = text.word()
      let isOfError = Self.errorItems.contains(item)
      guard isOfError || item == "row_count" || item == "pg_context" else {
        throw text.failure("unrecognized GET DIAGNOSTICS item")
      }
      guard isOfError == isStacked || item == "pg_context" else {
        throw SQLError(
          .syntaxError,
          "diagnostics item \(item.uppercased()) is not allowed in GET \(isStacked ? "STACKED" : "CURRENT") DIAGNOSTICS"
        )
      }
      text.place += 1
      items.append((target, item))
    } while text.take(",")
    return .diagnostics(isStacked: isStacked, items)
  }

  // MARK: - Cursors

  private mutating func cursorVariable() throws(SQLError) -> Int {
    let written = try text.takeNames()
    guard let target = names.target(written, hasFields: { _ in false }) else {
      throw SQLError(.syntaxError, "\"\(written.joined(separator: "."))\" is not a known variable")
    }
    return target.variable
  }

  private mutating func open() throws(SQLError) -> Program.Action {
    let cursor = try cursorVariable()
    if let declared = program.variables[cursor].cursor {
      return .open(cursor: cursor, nil, isScrolled: declared.isScrolled, arguments: try arguments(ofCursor: cursor))
    }
    let isScrolled = scrollOption()
    try text.expect("for")
    return .open(cursor: cursor, try query(before: ";"), isScrolled: isScrolled, arguments: [])
  }

  /// In the order of the cursor's parameters.
  mutating func arguments(ofCursor cursor: Int) throws(SQLError) -> [Fragment] {
    let shown = "cursor \"\(program.variables[cursor].name)\""
    let parameters = (program.variables[cursor].cursor?.parameters ?? []).map { program.variables[$0].name }
    guard text.take("(") != parameters.isEmpty else {
      throw SQLError(.syntaxError, "\(shown) has \(parameters.isEmpty ? "no " : "")arguments")
    }
    var arguments: [Int: Fragment] = [:]
    for (number, name) in parameters.enumerated() {
      var place = number
      if text.word(1) == ":=" {
        let given = try text.takeName()
        guard let found = parameters.firstIndex(of: given) else {
          throw SQLError(.syntaxError, "\(shown) has no argument named \"\(given)\"")
        }
        (place, text.place) = (found, text.place + 1)
      }
      guard arguments.updateValue(try expression(before: ")", ","), forKey: place) == nil else {
        throw SQLError(
          .syntaxError, "value for parameter \"\(parameters[place])\" of \(shown) specified more than once")
      }
      let isLast = name == parameters.last
      guard text.take(isLast ? ")" : ",") else {
        throw SQLError(.syntaxError, "\(isLast ? "too many" : "not enough") arguments for \(shown)")
      }
    }
    return parameters.indices.compactMap { arguments[$0] }
  }

  private mutating func fetch(isMove: Bool) throws(SQLError) -> Program.Action {
    var (motion, count, isOneRow): (CursorMotion, Fragment?, Bool) = (.forward(1), nil, true)
    let word = text.word()
    if let known = Self.motions[word], !["into", ";"].contains(text.word(1)) {
      (motion, text.place) = (known, text.place + 1)
      if word == "absolute" || word == "relative" { count = try expression(before: "from", "in") }
      isOneRow = word != "all" && (word != "forward" && word != "backward" || ["from", "in"].contains(text.word()))
    } else {
      isOneRow = ["from", "in"].contains(word) || ["into", ";"].contains(text.word(1))
    }
    if !isOneRow, word != "all" {
      if text.take("all") {
        motion = word == "backward" ? .backward(nil) : .forward(nil)
      } else if !["into", ";"].contains(text.word(1)) {
        count = try expression(before: "from", "in")
      } else {
        isOneRow = true
      }
    }
    _ = text.take("from") || text.take("in")
    let cursor = try cursorVariable()
    if isMove { return .fetch(cursor: cursor, motion, count: count, into: []) }
    guard isOneRow else { throw SQLError(.featureNotSupported, "FETCH statement cannot return multiple rows") }
    try text.expect("into")
    return .fetch(cursor: cursor, motion, count: count, into: try targets())
  }

  private static let motions: [String: CursorMotion] = [
    "next": .forward(1), "prior": .backward(1), "first": .absolute(1), "last": .absolute(-1), "absolute": .absolute(0),
    "relative": .relative(0), "all": .forward(nil), "forward": .forward(1), "backward": .backward(1),
  ]
}
