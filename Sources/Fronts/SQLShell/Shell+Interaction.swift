import Foundation
import PostgresClient

/// The commands that wait for the user: `\e`, `\watch` and `\password`.
extension Shell {
  /// `\e [FILE] [LINE]`. The edited text is read as if it were typed.
  func edit(_ arguments: [String], of source: Source) {
    let line = arguments.last.flatMap { Int($0) }
    guard line ?? 1 > 0, arguments.count <= (line == nil ? 1 : 2) else {
      return fail("error: invalid line number: \(arguments.last ?? "")")
    }
    let file = arguments.dropLast(line == nil ? 0 : 1).first
    let unfinished = source.scanner.rest
    let edited: [UInt8]?
    do throws(PostgresError) {
      if let file {
        edited = try ExternalEditor.edit(file: file, line: line)
      } else {
        edited = try ExternalEditor.edit(unfinished.isEmpty ? lastStatement : unfinished, line: line)
      }
    } catch {
      return report(ofCommand: error)
    }
    if edited != nil || file != nil { _ = source.scanner.takeStatement() }
    guard var text = edited else { return }
    while text.last == UInt8(ascii: "\n") { text.removeLast() }
    if !text.isEmpty { source.editor?.remember(encoding.text(showing: text)) }
    for line in text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      run(line: Array(line), of: source)
    }
    if source.editor != nil, source.scanner.open != .nothing {
      Terminal.write(encoding.text(showing: source.scanner.rest) + "\n", encoding)
    }
  }

  /// `\watch [[i=]SECONDS] [c=COUNT]` repeats the statement until Ctrl-C or an error.
  func watch(_ arguments: [String], of source: Source) {
    lastStatement = source.scanner.takeStatement() ?? lastStatement
    var (seconds, count) = (2.0, Int.max)
    for argument in arguments {
      let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let (name, value) = (parts.count == 2 ? parts[0] : "i", parts[parts.count - 1])
      if name == "i" || name == "interval", let number = Double(value), (0...1e9).contains(number) {
        seconds = number
      } else if name == "c" || name == "count", let number = Int(value), number > 0 {
        count = number
      } else {
        return fail("error: \\watch: incorrect argument \"\(argument)\"")
      }
    }
    guard !lastStatement.isEmpty else { return fail("error: \\watch cannot be used with an empty query") }
    let (failuresBefore, interruptsBefore) = (failures, Interrupt.count)
    var goesOn: Bool { failures == failuresBefore && Interrupt.count == interruptsBefore }
    defer { table.title = nil }
    while goesOn {
      let next = ContinuousClock.now + .seconds(seconds)
      var now = time(nil)
      let date = String(cString: ctime(&now)).dropLast()
      table.title = "\(date) (every \(String(format: "%g", seconds))s)\n"
      runStatement(lastStatement, of: source)
      count -= 1
      if count == 0 { break }
      while goesOn, ContinuousClock.now < next { usleep(10_000) }
    }
    _ = Interrupt.take()
  }

  /// `\password [ROLE]`. The server gets only the password's SCRAM verifier.
  func changePassword(of argument: String?) {
    do throws(PostgresError) {
      let catalog = try catalog()
      var role = argument.map { Quoting.parts(ofName: $0).joined(separator: ".") } ?? ""
      if argument == nil { role = try catalog.values("SELECT current_user")[0] }
      guard let password = secret("Enter new password for user \"\(role)\": "), let again = secret("Enter it again: ")
      else { return fail("The password was not changed.") }
      guard password == again else { return fail("Passwords didn't match.") }
      guard !password.contains(0) else { return fail("error: a password cannot have a NUL byte") }
      let verifier = try catalog.connection.verifier(of: password, for: role)
      _ = try catalog.result("ALTER USER \(Quoting.name(role)) PASSWORD \(Quoting.literal(verifier))")
      reportNotices(catalog.connection)
    } catch {
      report(ofCommand: error)
    }
  }

  /// A line from the terminal, or from standard input where there is none. Nil after Ctrl-C or at the end of the input.
  private func secret(_ prompt: String) -> [UInt8]? {
    let prompt = Data(CellText.visible(prompt).utf8)
    var descriptor = Glibc.open("/dev/tty", O_RDWR | O_CLOEXEC)
    if descriptor < 0, isatty(0) == 1 { descriptor = dup(0) }
    var line: [UInt8]
    if descriptor >= 0 {
      line = Terminal.readHidden(from: FileHandle(fileDescriptor: descriptor, closeOnDealloc: true), prompt: prompt)
      guard line.last == UInt8(ascii: "\n") else { return nil }
    } else {
      FileHandle.standardError.write(prompt + [UInt8(ascii: "\n")])
      guard let next = standardInput.nextLine() else { return nil }
      line = next
    }
    while line.last == UInt8(ascii: "\n") || line.last == UInt8(ascii: "\r") { line.removeLast() }
    return line
  }
}
