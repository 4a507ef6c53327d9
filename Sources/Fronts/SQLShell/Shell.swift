import Encodings
import Foundation
import PostgresClient

/// `apus sql`: statements and backslash commands from a person, a script or the command line, one session at a time.
package final class Shell {
  /// As psql's: 0 good, 1 a command of `-c` failed, 2 no connection, 3 a statement of a script failed.
  package enum ExitStatus {
    package static let good: Int32 = 0
    package static let commandFailed: Int32 = 1
    package static let noConnection: Int32 = 2
    package static let scriptFailed: Int32 = 3
  }

  var target: PostgresConnection.Target
  /// Nil after the server went away, until the next statement.
  var connection: PostgresConnection?
  var table: TableText
  var isTiming = false
  var wantsToQuit = false
  let isInteractive: Bool
  private(set) var failures = 0
  /// File and line of the script that is read, for messages.
  var place: (file: String, line: Int)?
  var scriptDepth = 0
  let standardInput = Source(name: "stdin", file: .standardInput)
  var variables = Variables()
  /// The key of `\restrict`: until `\unrestrict` names it, no other command runs.
  var restrictionKey: String?
  /// What `\g` runs when nothing was typed since.
  var lastStatement: [UInt8] = []

  var encoding: ClientEncoding { connection?.encoding ?? .utf8 }

  package init(_ target: PostgresConnection.Target, table: TableText = TableText()) {
    self.target = target
    self.table = table
    isInteractive = Terminal.isInteractive
  }

  // MARK: The three ways in

  /// Runs each of `-c`, which is a backslash command or statements that go to the server as they are.
  /// - Returns: the process's exit status.
  package func run(commands: [String]) -> Int32 {
    guard connect() else { return ExitStatus.noConnection }
    for command in commands {
      if command.hasPrefix("\\") {
        run(line: Array(command.utf8), of: standardInput)
      } else {
        runStatement(Array(command.utf8), of: standardInput)
      }
      if connection == nil { return ExitStatus.noConnection }
      if failures > 0 { return ExitStatus.commandFailed }
      if wantsToQuit { break }
    }
    return ExitStatus.good
  }

  /// Runs a script, all of it even where a statement fails, unless it sets `ON_ERROR_STOP`. The name `-` is standard input.
  package func run(file: String) -> Int32 {
    guard connect() else { return ExitStatus.noConnection }
    guard runScript(file) else { return ExitStatus.commandFailed }
    return scriptStatus
  }

  /// Reads standard input: with prompts and line editing where a person sits there, else as a script.
  package func run() -> Int32 {
    guard connect() else { return ExitStatus.noConnection }
    guard isInteractive, let editor = LineEditor(historyFile: Self.historyFile) else {
      return runScript("-") ? scriptStatus : ExitStatus.commandFailed
    }
    Interrupt.listen()
    Terminal.write("apus sql; the server is \(connection?.parameter("server_version") ?? "unknown")\n")
    Terminal.write("\\? shows the commands, \\q ends.\n\n")
    converse(editor)
    return ExitStatus.good
  }

  private var scriptStatus: Int32 {
    connection == nil ? ExitStatus.noConnection : failures > 0 ? ExitStatus.scriptFailed : ExitStatus.good
  }

  private static var historyFile: String? {
    let environment = ProcessInfo.processInfo.environment
    if let file = environment["APUS_HISTORY"] { return file }
    return environment["HOME"].map { $0 + "/.apus_history" }
  }

  // MARK: A conversation

  private func converse(_ editor: LineEditor) {
    let source = Source(editor: editor)
    var typed: [String] = []
    while !wantsToQuit {
      let input = editor.readLine(prompt: prompt(source.scanner.open)) { before, after in
        self.complete(before, after, in: source.scanner)
      }
      switch input {
      case .interrupted:
        Terminal.write("^C\n")
        (source.scanner, source.branches, typed) = (StatementScanner(), Branches(), [])
      case .end:
        if source.scanner.open == .nothing {
          Terminal.write("\\q\n")
          return
        }
        Terminal.write("\n")
        (source.scanner, typed) = (StatementScanner(), [])
      case .text(let line):
        _ = Interrupt.take()
        typed.append(line)
        guard let bytes = try? encoding.fromUTF8(line.utf8) else {
          fail("error: the line has characters that \(encoding.name) lacks")
          continue
        }
        run(line: bytes, of: source)
        if source.scanner.open == .nothing {
          let whole = typed.joined(separator: "\n")
          if !whole.allSatisfy(\.isWhitespace) { editor.remember(whole) }
          typed = []
        }
      }
    }
  }

  private func complete(_ before: String, _ after: String, in scanner: StatementScanner) -> LineEditor.Edit {
    // A tab indents a line, and is text in a string or a comment.
    var probe = scanner
    probe.feed(Array(before.utf8))
    while probe.next(Variables()) != nil {}
    let isText = [.string, .dollarString, .comment].contains(probe.open)
    if isText || before.allSatisfy(\.isWhitespace) { return .replace("", with: "\t") }
    let earlier = scanner.open == .nothing ? "" : encoding.text(showing: scanner.rest) + "\n"
    let reader = connection.flatMap { $0.transactionStatus == .failed ? nil : CatalogReader(connection: $0) }
    let context = CompletionContext(before: earlier + before, after: after)
    return Completer(context: context, commands: Self.commandNames, catalog: reader).edit
  }

  private func prompt(_ open: StatementScanner.Open) -> String {
    guard let connection else { return "!?> " }
    let mark =
      switch open {
      case .nothing: "="
      case .statement: "-"
      case .string: "'"
      case .name: "\""
      case .dollarString: "$"
      case .comment: "*"
      case .parenthesis: "("
      }
    let transaction =
      switch connection.transactionStatus {
      case .idle: ""
      case .inTransaction: "*"
      case .failed: "!"
      case .unknown: "?"
      }
    return "\(target.database)\(mark)\(transaction)> "
  }

  // MARK: Statements

  /// Runs statements and prints what they give.
  /// - Parameters:
  ///   - source: has the data of `COPY FROM STDIN`.
  ///   - copyOutput: takes the data of `COPY TO STDOUT`.
  ///   - takeRows: gets the rows of the results, which are then not printed.
  func runStatement(
    _ sql: [UInt8], of source: Source, copyOutput: FileHandle? = nil, takeRows: ((PostgresResult) -> Void)? = nil
  ) {
    guard let connection = connection ?? reconnected() else { return }
    let start = ContinuousClock.now
    do throws(PostgresError) {
      try connection.send(bytes: sql)
    } catch {
      report(error)
    }
    var hidesTag = false
    while true {
      do throws(PostgresError) {
        guard let result = try connection.nextResult() else { break }
        reportNotices(connection)
        switch result.kind {
        case .rows: if let takeRows { takeRows(result) } else { show(result) }
        case .command: if !hidesTag { inform(result.commandTag) }
        case .emptyQuery: break
        case .copyIn: try copyIn(from: source, isBinary: result.isBinary, connection)
        case .copyOut: try copyOut(to: copyOutput ?? .standardOutput, connection)
        }
        // The rows of COPY TO STDOUT stand alone, so that they can go to a file.
        hidesTag = result.kind == .copyOut && copyOutput == nil
      } catch {
        reportNotices(connection)
        report(error)
        if !connection.isUsable { break }
      }
    }
    if isTiming { Terminal.write("Time: \(Self.milliseconds(ContinuousClock.now - start)) ms\n") }
    if !connection.isUsable { connectionWasLost() }
  }

  private func show(_ result: PostgresResult) {
    Terminal.write(table.text(result), encoding)
    if ["INSERT", "UPDATE", "DELETE"].contains(where: result.commandTag.hasPrefix) { inform(result.commandTag) }
  }

  /// Prints a line, unless `QUIET` is set.
  func inform(_ text: String) {
    if !variables.isOn("QUIET") { Terminal.write(text + "\n", encoding) }
  }

  private static func milliseconds(_ duration: Duration) -> String {
    let microseconds = duration / .microseconds(1)
    return String(format: "%.3f", microseconds / 1000)
  }

  // MARK: Messages

  func fail(_ message: String) {
    failures += 1
    Terminal.complain(prefix + message)
    if place != nil, variables.isOn("ON_ERROR_STOP") { wantsToQuit = true }
  }

  private func report(_ error: PostgresError) { fail(error.report) }

  /// For an error in what a backslash command has done.
  func report(ofCommand error: PostgresError) {
    fail(error.sqlState == nil ? error.message : error.report)
    if connection?.isUsable == false { connectionWasLost() }
  }

  func reportNotices(_ connection: PostgresConnection) {
    for notice in connection.takeNotices() { Terminal.complain(prefix + notice.report) }
  }

  private var prefix: String { place.map { "apus:\($0.file):\($0.line): " } ?? "" }

  // MARK: The connection

  func catalog() throws(PostgresError) -> CatalogReader {
    guard let connection else { throw PostgresError(message: "not connected") }
    return CatalogReader(connection: connection)
  }

  /// Connects to the target, or says why not.
  func connect() -> Bool {
    do throws(PostgresError) {
      let connection = try PostgresConnection(
        target, encoding: ProcessInfo.processInfo.environment["PGCLIENTENCODING"] ?? "UTF8")
      connection.isInterrupted = { [isInteractive] in isInteractive && Interrupt.take() }
      self.connection = connection
      return true
    } catch {
      Terminal.complain("apus: error: \(error.message)")
      return false
    }
  }

  private func connectionWasLost() {
    connection = nil
    guard isInteractive else {
      Terminal.complain(prefix + "error: connection to server was lost")
      return
    }
    _ = reconnected()
  }

  private func reconnected() -> PostgresConnection? {
    Terminal.complain("The connection to the server was lost. Attempting reset…")
    guard connect() else { return nil }
    Terminal.complain("Connected to \(target.host):\(target.port) again; settings and open transactions are gone.")
    return connection
  }
}
