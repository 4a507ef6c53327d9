import Foundation
import PostgresClient

/// The data of COPY, which passes unchanged, and `\copy`.
extension Shell {
  func copyIn(from source: Source, isBinary: Bool, _ connection: PostgresConnection) throws(PostgresError) {
    if source.editor != nil {
      Terminal.write("Enter data to be copied followed by a newline.\n")
      Terminal.write("End with a backslash and a period on a line by itself, or an EOF signal.\n")
    }
    let endMarkers = source.holdsStatements && !isBinary ? ["\\.\n", "\\.\r\n", "\\."].map { Array($0.utf8) } : []
    var batch: [UInt8] = []
    var isComplete = false
    while let line = source.nextLine() {
      isComplete = endMarkers.contains(line)
      if isComplete { break }
      batch += line
      guard batch.count >= 1 << 16 else { continue }
      // After an error the rest of the data is still read: it must not run as statements.
      try? connection.sendCopy(batch)
      batch.removeAll(keepingCapacity: true)
    }
    if source.holdsStatements { place?.line = source.lineNumber }
    if !batch.isEmpty { try? connection.sendCopy(batch) }
    try connection.finishCopy(error: isComplete ? nil : source.failure)
  }

  func copyOut(to file: FileHandle, _ connection: PostgresConnection) throws(PostgresError) {
    var batch: [UInt8] = []
    var isWritten = true
    func write() {
      if file === FileHandle.standardOutput, Terminal.showsOutput {
        Terminal.write(encoding.text(showing: batch), encoding)
      } else {
        isWritten = isWritten && (try? file.write(contentsOf: batch)) != nil
      }
      batch.removeAll(keepingCapacity: true)
    }
    while let row = try connection.copyRow() {
      batch += row
      if batch.count >= 1 << 16 { write() }
    }
    write()
    if !isWritten { fail("error: could not write COPY data") }
  }

  /// `\copy TABLE FROM FILE OPTIONS` is `COPY TABLE FROM STDIN OPTIONS` with the file's data, and likewise with `TO`.
  func copy(_ line: [UInt8], of source: Source) {
    let words = Self.words(of: line)
    let plain = words.map { String(decoding: $0, as: UTF8.self).lowercased() }
    guard let index = plain.dropLast().firstIndex(where: { $0 == "from" || $0 == "to" }) else {
      return fail("error: \\copy: FROM or TO and a file are expected")
    }
    var file = words[index + 1]
    if file.last == UInt8(ascii: ";") { file.removeLast() }
    let isFrom = plain[index] == "from"
    var sql = Array("COPY".utf8) + line[..<words[index].endIndex]
    sql += (isFrom ? " STDIN" : " STDOUT").utf8
    sql += line[file.endIndex...]
    var name = encoding.text(showing: file)
    switch name.lowercased() {
    case "stdin", "stdout": return runStatement(sql, of: source)
    case "pstdin", "pstdout": return runStatement(sql, of: standardInput)
    case "program": return fail("error: \\copy: PROGRAM is not supported; use a pipe and pstdin or pstdout")
    default: if name.hasPrefix("'") { name = name.dropFirst().dropLast().replacingOccurrences(of: "''", with: "'") }
    }
    if isFrom {
      if let data = open(name, holdsStatements: false) { runStatement(sql, of: data) }
      return
    }
    let descriptor = Glibc.open(name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      return fail("\(name): the file cannot be written: \(String(cString: strerror(errno)))")
    }
    runStatement(sql, of: source, copyOutput: FileHandle(fileDescriptor: descriptor, closeOnDealloc: true))
  }

  /// Cuts at blanks and behind parentheses, but not inside quotes or parentheses.
  private static func words(of line: [UInt8]) -> [ArraySlice<UInt8>] {
    var words: [ArraySlice<UInt8>] = []
    var (start, depth) = (0, 0)
    var quote: UInt8?
    for (index, byte) in line.enumerated() {
      if let open = quote {
        if byte == open { quote = nil }
        continue
      }
      if "'\"".utf8.contains(byte) { quote = byte }
      if byte == UInt8(ascii: "(") { depth += 1 }
      if byte == UInt8(ascii: ")") { depth -= 1 }
      let endsWord = StatementScanner.isBlank(byte) || byte == UInt8(ascii: "(") || byte == UInt8(ascii: ")")
      guard endsWord, depth == (byte == UInt8(ascii: "(") ? 1 : 0) else { continue }
      words.append(line[start..<index])
      start = byte == UInt8(ascii: "(") ? index : index + 1
    }
    return words.filter { !$0.isEmpty }
  }
}
