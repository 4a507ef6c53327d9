import Foundation
import PostgresClient

/// The backslash commands.
extension Shell {
  private static let help = """
    General
      \\q                     end
      \\? | \\h                this help
      \\timing [on|off]       show how long each statement takes

    Query buffer
      \\e [FILE] [LINE]       edit the unfinished or last statement, or a file, with $EDITOR
      \\p                     show the unfinished statement
      \\r                     drop the unfinished statement
      \\g | \\gx               run it; \\gx shows a record under the other
      \\gset [PREFIX]         run it, and keep its one row in variables
      \\gexec                 run it, and then each value of its result
      \\watch [SEC] [c=N]     run it every SEC seconds, N times or until Ctrl-C

    Variables
      \\set NAME VALUE        for :NAME, :'NAME' and :"NAME"; ON_ERROR_STOP and QUIET act as in psql
      \\unset NAME
      \\if | \\elif | \\else | \\endif

    Input and output
      \\i FILE                run a script; \\ir looks for it beside the current one
      \\copy …                COPY from or to a file of this machine
      \\encoding [NAME]       show or set the client's encoding
      \\echo TEXT             write TEXT

    Layout
      \\x [on|off]            a record under the other
      \\t [on|off]            rows only
      \\pset format csv       or aligned
      \\pset csv_fieldsep C   separate CSV fields by C
      \\pset null TEXT        show null as TEXT

    What there is (S adds the system's objects, + adds details)
      \\d                     tables, views and sequences
      \\d PATTERN             columns, indexes, constraints, policies, triggers, sharding and placement
      \\dt | \\di [PATTERN]    tables; indexes
      \\dv | \\dm | \\ds        views; materialized views; sequences
      \\df [PATTERN [TYPE…]]  functions
      \\du [PATTERN]          roles
      \\dp [PATTERN]          privileges and policies
      \\dn [PATTERN]          schemas
      \\l [PATTERN]           databases
      \\nodes                 the cluster's nodes
      \\tablets [TABLE]       tablets, their leaders and replicas

    Connection
      \\c [HOST:PORT]         connect anew, or to another node
      \\conninfo              where the session is
      \\password [ROLE]       change a password

    """

  /// For completion: the commands that the help names.
  static let commandNames = Set(help.matches(of: /\\[a-z?]+/).map { String($0.output) }).sorted()

  func run(_ command: BackslashCommand, of source: Source) {
    let first = command.name
    if let problem = command.problem { return fail("error: \(first): \(problem)") }
    guard restrictionKey == nil || first == "\\unrestrict" else {
      return fail("error: backslash commands are restricted; only \\unrestrict is allowed")
    }
    let words = command.arguments.map { encoding.text(showing: $0) }
    let arguments = Self.withoutSemicolon(words)
    let argument = arguments.first
    switch first {
    case "\\restrict", "\\unrestrict": restrict(first, key: argument)
    case "\\set", "\\unset": setVariable(command)
    case "\\g", "\\gx", "\\gset", "\\gexec": send(first, arguments, of: source)
    case "\\copy": copy(command.arguments.first ?? [], of: source)
    case "\\encoding": changeEncoding(to: argument, source)
    case "\\q", "\\quit": wantsToQuit = true
    case "\\?", "\\h", "\\help": Terminal.write(Self.help)
    case "\\timing":
      if toggle(&isTiming, argument, first) { say("Timing is \(isTiming ? "on" : "off").") }
    case "\\x", "\\t": setLayout(String(first.dropFirst()), to: argument, by: first)
    case "\\pset":
      // A semicolon may be the value.
      let value = argument == "csv_fieldsep" ? words.dropFirst().first : arguments.dropFirst().first
      setLayout(argument ?? "", to: value, by: first)
    case "\\echo": Terminal.writeUnchanged(words.joined(separator: " ") + "\n", encoding)
    case "\\i", "\\include", "\\ir", "\\include_relative":
      guard let argument else { return fail("\(first): missing required argument") }
      let isBeside = (first == "\\ir" || first == "\\include_relative") && !argument.hasPrefix("/")
      let directory = isBeside ? NSString(string: source.name).deletingLastPathComponent : ""
      _ = runScript(directory.isEmpty ? argument : "\(directory)/\(argument)")
    case "\\e", "\\edit": edit(arguments, of: source)
    case "\\watch": watch(arguments, of: source)
    case "\\password": changePassword(of: argument)
    case "\\r", "\\reset":
      _ = source.scanner.takeStatement()
      say("Query buffer reset (cleared).")
    case "\\p", "\\print":
      say(source.scanner.open == .nothing ? "Query buffer is empty." : encoding.text(showing: source.scanner.rest))
    case "\\c", "\\connect": reconnect(arguments)
    case "\\conninfo":
      say(
        "You are connected to database \"\(target.database)\" as user \"\(target.user)\" on host \"\(target.host)\" "
          + "at port \"\(target.port)\".")
    default:
      if showCatalog(first, arguments) { return }
      fail("invalid command \(first)\nTry \\? for help.")
      source.scanner.skipLine()
    }
  }

  private func say(_ text: String) { Terminal.write(text + "\n", encoding) }

  /// `\pset`.
  private func setLayout(_ option: String, to value: String?, by command: String) {
    switch option {
    case "expanded", "x":
      if toggle(&table.isExpanded, value, command) { say("Expanded display is \(table.isExpanded ? "on" : "off").") }
    case "tuples_only", "t":
      guard toggle(&table.showsRowsOnly, value, command), value == nil else { return }
      inform("Tuples only is \(table.showsRowsOnly ? "on" : "off").")
    case "null":
      table.null = value ?? ""
      say("Null display is \"\(table.null)\".")
    case "format":
      if let name = value?.lowercased() {
        guard !name.isEmpty, "csv".hasPrefix(name) || "aligned".hasPrefix(name) else {
          return fail("error: \\pset: allowed formats are aligned, csv")
        }
        table.isCSV = "csv".hasPrefix(name)
      }
      inform("Output format is \(table.isCSV ? "csv" : "aligned").")
    case "csv_fieldsep":
      if let value {
        guard value.utf8.count == 1, let separator = value.unicodeScalars.first else {
          return fail("error: \\pset: csv_fieldsep must be a single one-byte character")
        }
        guard !"\"\n\r".unicodeScalars.contains(separator) else {
          return fail("error: \\pset: csv_fieldsep cannot be a double quote, a newline, or a carriage return")
        }
        table.csvSeparator = separator
      }
      inform("Field separator for CSV is \"\(table.csvSeparator)\".")
    default: fail("error: \\pset: the options are csv_fieldsep, expanded, format, null and tuples_only")
    }
  }

  /// pg_dump puts its output between these two, so that no name in a dump can turn into a command.
  private func restrict(_ command: String, key: String?) {
    guard let key, !key.isEmpty else { return fail("error: \(command): missing required argument") }
    if command == "\\restrict" {
      restrictionKey = key
    } else if key == restrictionKey {
      restrictionKey = nil
    } else {
      fail("error: \(command): \(restrictionKey == nil ? "not currently in restricted mode" : "wrong key")")
    }
  }

  private func setVariable(_ command: BackslashCommand) {
    guard let name = command.arguments.first.map({ String(decoding: $0, as: UTF8.self) }) else {
      return fail("error: \(command.name): missing required argument")
    }
    let value = command.name == "\\set" ? Array(command.arguments.dropFirst().joined()) : nil
    variables[name] = value
    // The rest of the script would commit what psql would not, or the other way round.
    guard value != nil, variables.isOn(name) ? name == "ON_ERROR_ROLLBACK" : name == "AUTOCOMMIT" else { return }
    fail("error: changing \(name) is not supported; use BEGIN and SAVEPOINT")
    if place != nil { wantsToQuit = true }
  }

  /// The commands that run the unfinished statement.
  private func send(_ command: String, _ arguments: [String], of source: Source) {
    lastStatement = source.scanner.takeStatement() ?? lastStatement
    guard arguments.isEmpty || command == "\\gset" else {
      return fail("error: \(command): arguments are not supported")
    }
    guard command == "\\gset" || command == "\\gexec" else {
      let before = table
      if command == "\\gx" { table.isExpanded = true }
      runStatement(lastStatement, of: source)
      table = before
      return
    }
    var last: PostgresResult?
    runStatement(lastStatement, of: source, takeRows: { last = $0 })
    guard let result = last else { return }
    let rows = result.rows.map { $0.map { $0.map(encoding.bytes(showing:)) } }
    if command == "\\gexec" {
      for case let sql? in rows.joined() where !wantsToQuit { runStatement(sql, of: source) }
    } else if rows.count == 1 {
      for (column, value) in zip(result.columns, rows[0]) { variables[(arguments.first ?? "") + column.name] = value }
    } else {
      fail("error: \(rows.isEmpty ? "no rows" : "more than one row") returned for \\gset")
    }
  }

  private func changeEncoding(to name: String?, _ source: Source) {
    guard let name else { return say(encoding.name) }
    let sql =
      Array("SELECT set_config('client_encoding', ".utf8) + Variables.literal(Array(name.utf8)) + ", false)".utf8
    runStatement(sql, of: source, takeRows: { _ in })
  }

  private func toggle(_ flag: inout Bool, _ argument: String?, _ command: String) -> Bool {
    switch argument?.lowercased() {
    case nil: flag.toggle()
    case "on", "true", "1", "yes": flag = true
    case "off", "false", "0", "no": flag = false
    case .some(let other):
      fail("unrecognized value \"\(other)\" for \"\(command)\": Boolean expected")
      return false
    }
    return true
  }

  /// People end commands like statements.
  private static func withoutSemicolon(_ words: [String]) -> [String] {
    guard let last = words.last, last.hasSuffix(";") else { return words }
    return words.dropLast() + (last == ";" ? [] : [String(last.dropLast())])
  }

  /// A name out of its double quotes, and a database out of pg_dump's `dbname='…'`.
  private static func unquoted(_ argument: String) -> String {
    let name = argument.wholeMatch(of: /"(.*)"/).map { $0.1.replacingOccurrences(of: "\"\"", with: "\"") } ?? argument
    return name.wholeMatch(of: /dbname='(.*)'/).map { String($0.1).replacing(/\\(.)/) { $0.1 } } ?? name
  }

  /// `\c`, `\c HOST:PORT`, `\c PORT`, or psql's `\c DATABASE USER HOST PORT` with `-` for what stays.
  private func reconnect(_ arguments: [String]) {
    var wanted = target
    let arguments = arguments.filter { $0 != "-reuse-previous=on" }.map(Self.unquoted)
    if arguments.count == 1, let place = arguments.first, let port = Int(place) {
      wanted.port = port
    } else if arguments.count == 1, let place = arguments.first, let colon = place.lastIndex(of: ":"),
      let port = Int(place[place.index(after: colon)...])
    {
      wanted.host = String(place[..<colon])
      wanted.port = port
    } else {
      for (index, argument) in arguments.enumerated() where argument != "-" {
        switch index {
        case 0: wanted.database = argument
        case 1: wanted.user = argument
        case 2: wanted.host = argument
        default:
          guard let port = Int(argument) else { return fail("invalid port number \"\(argument)\"") }
          wanted.port = port
        }
      }
    }
    let (old, oldTarget) = (connection, target)
    target = wanted
    guard connect() else {
      // The rest of a script is meant for the other database.
      if place != nil { return connection = nil }
      (connection, target) = (old, oldTarget)
      return fail(old == nil ? "not connected" : "Previous connection kept")
    }
    inform(
      "You are now connected to database \"\(target.database)\" as user \"\(target.user)\" on host \"\(target.host)\" "
        + "at port \"\(target.port)\".")
  }
}
