import SQLShell

/// A mistake in a user's files, which no seed can mend.
package struct ScriptError: Error, Equatable, CustomStringConvertible {
  package let description: String

  /// - Parameter place: the file and the line.
  init(_ message: String, at place: String) { description = "\(place): \(message)" }
}

/// A statement of a user's file.
package struct PlacedStatement: Sendable {
  package var sql: String
  /// The file and the line, for messages.
  package var place: String
  /// The rows that follow `COPY … FROM stdin`.
  var input: [UInt8]?

  package init(_ sql: String, at place: String) {
    self.sql = sql
    self.place = place
  }
}

/// A file of SQL and backslash commands.
package struct ScriptFile {
  enum Piece {
    case statement(PlacedStatement)
    /// The name has its backslash.
    case command(String, arguments: [String], place: String)
  }

  let name: String
  private let lines: [[UInt8]]

  private static let backslash = UInt8(ascii: "\\")

  /// The text may have any system's line ends.
  package init(_ text: String, named name: String) throws(ScriptError) {
    let bytes = Array(text.utf8)
    let end: UInt8 = bytes.contains(0x0a) ? 0x0a : 0x0d
    self.name = name
    lines = bytes.split(separator: end, omittingEmptySubsequences: false).map { line in
      Array(line.last == 0x0d ? line.dropLast() : line)
    }
    if let wrong = lines.firstIndex(where: { $0.contains(0) }) {
      throw ScriptError("there is a NUL byte; save the file as UTF-8", at: place(wrong))
    }
  }

  private func place(_ index: Int) -> String { "\(name), line \(index + 1)" }

  /// The statements of a file that psql would run. It may be the output of `pg_dump`.
  package func statements() throws(ScriptError) -> [PlacedStatement] {
    var all: [PlacedStatement] = []
    for piece in try pieces() {
      switch piece {
      case .statement(let statement): all.append(statement)
      case .command("\\restrict", _, _), .command("\\unrestrict", _, _): continue
      case .command(let name, _, let place): throw ScriptError("\(name) is not supported in this file", at: place)
      }
    }
    guard !all.isEmpty else { throw ScriptError("the file has no statement", at: name) }
    return all
  }

  /// A backslash command ends the statement before it, as in pgbench.
  func pieces() throws(ScriptError) -> [Piece] {
    var pieces: [Piece] = []
    var scanner = StatementScanner()
    var next = 0
    var first = 0
    func add(_ bytes: [UInt8]?) {
      guard let bytes else { return }
      var statement = PlacedStatement(String(decoding: bytes, as: UTF8.self), at: place(first))
      if statement.readsInput { statement.input = input(from: &next) }
      pieces.append(.statement(statement))
    }
    while next < lines.count {
      let current = next
      if scanner.open == .nothing { first = current }
      scanner.feed(line(at: &next, mayContinue: scanner.open == .nothing))
      while let piece = scanner.next(Variables()) {
        switch piece {
        case .statement(let bytes): add(bytes)
        case .command(let command):
          if let problem = command.problem { throw ScriptError(problem, at: place(current)) }
          add(scanner.takeStatement())
          let arguments = command.arguments.map { String(decoding: $0, as: UTF8.self) }
          pieces.append(.command(command.name, arguments: arguments, place: place(current)))
        }
        first = current
      }
    }
    guard scanner.open == .nothing || scanner.open == .statement else {
      throw ScriptError("a quote, a parenthesis or a comment of this statement does not end", at: place(first))
    }
    add(scanner.takeStatement())
    return pieces
  }

  /// A backslash at the end of a command's line continues it.
  private func line(at next: inout Int, mayContinue: Bool) -> [UInt8] {
    var line = lines[next]
    next += 1
    guard mayContinue, line.first(where: { $0 != 0x20 && $0 != 0x09 }) == Self.backslash else { return line }
    while line.last == Self.backslash, next < lines.count {
      line[line.count - 1] = 0x20
      line += lines[next]
      next += 1
    }
    return line
  }

  private func input(from next: inout Int) -> [UInt8] {
    let rows = lines[next...].prefix { $0 != Array("\\.".utf8) }
    next = min(rows.endIndex + 1, lines.count)
    return rows.flatMap { $0 + [0x0a] }
  }
}

extension PlacedStatement {
  fileprivate var readsInput: Bool {
    let words = sql.lowercased().split { !$0.isLetter }
    return words.first == "copy" && zip(words, words.dropFirst()).contains { $0 == "from" && $1 == "stdin" }
  }
}
