import Encodings
import Foundation

extension Shell {
  /// - Returns: whether the file could be read as a script.
  func runScript(_ name: String) -> Bool {
    guard scriptDepth < 16 else {
      fail("\(name): scripts include each other more than 16 deep")
      return false
    }
    guard let source = name == "-" ? standardInput : open(name, holdsStatements: true) else { return false }
    let outer = place
    scriptDepth += 1
    let problem = run(script: source)
    scriptDepth -= 1
    place = outer
    if let problem { fail("\(source.name): \(problem)") }
    return problem == nil
  }

  /// Reports why a file cannot be opened.
  func open(_ name: String, holdsStatements: Bool) -> Source? {
    let descriptor = Glibc.open(name, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      fail("\(name): the file cannot be read: \(String(cString: strerror(errno)))")
      return nil
    }
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    return Source(name: name, file: file, holdsStatements: holdsStatements)
  }

  /// - Returns: why the rest of the file cannot run.
  private func run(script source: Source) -> String? {
    while !wantsToQuit, connection != nil, var line = source.nextLine() {
      place = (source.name, source.lineNumber)
      if source.lineNumber == 1 {
        line = Array(line.droppingByteOrderMark)
        if line.starts(with: "PGDMP".utf8) { return "this is a dump in the custom format; restore it with pg_restore" }
      }
      // A statement would end there, and run without its rest.
      if line.contains(0) { return "line \(source.lineNumber) has a NUL byte, as UTF-16 has; save the script as UTF-8" }
      if line.last == UInt8(ascii: "\n") { line.removeLast() }
      run(line: line, of: source)
    }
    if let failure = source.failure { return "the file cannot be read: \(failure)" }
    guard !wantsToQuit, connection != nil else { return nil }
    if let statement = source.scanner.takeStatement(), source.branches.isActive { runStatement(statement, of: source) }
    if !source.branches.isEmpty { fail("error: reached EOF without finding closing \\endif(s)") }
    return nil
  }

  /// Runs the statements and commands that end in this line.
  func run(line: [UInt8], of source: Source) {
    source.scanner.feed(line)
    while !wantsToQuit, connection != nil || place == nil, let piece = source.scanner.next(variables) {
      switch piece {
      case .statement(let sql):
        guard source.branches.isActive else { continue }
        lastStatement = sql
        runStatement(sql, of: source)
      case .command(let command)
      where ["\\if", "\\elif", "\\else", "\\endif"].contains(command.name) && restrictionKey == nil:
        branch(command, of: source)
      case .command(let command):
        if source.branches.isActive { run(command, of: source) }
      }
    }
  }

  /// A branch may hold a part of a statement: what a skipped one has added is dropped.
  private func branch(_ command: BackslashCommand, of source: Source) {
    if source.branches.isActive {
      source.beforeSkipping = source.scanner
    } else {
      source.scanner.restoreStatement(of: source.beforeSkipping)
    }
    let isInPlace = source.branches.step(command.name) {
      let value = Array(command.arguments.joined(separator: " ".utf8))
      if let isTrue = Variables.boolean(value) { return isTrue }
      fail("error: unrecognized value \"\(encoding.text(showing: value))\" for \"\(command.name)\": Boolean expected")
      return false
    }
    if !isInPlace { fail("error: \(command.name): no matching \\if") }
  }
}
