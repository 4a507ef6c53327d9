import Foundation
import PostgresClient
import SQLShell

/// Reads the definitions of an import's source with `pg_dump`.
struct SourceDump {
  var program: String

  func statements(of source: ImportSource) throws -> [String] {
    let advice =
      "Install release \(source.release) or a later one (Debian: postgresql-client-\(source.release)), or name it with --pg-dump."
    let version = try run(["--version"], environment: [:])
    guard version.status == 0, let word = version.output.split(separator: " ").dropFirst(2).first,
      let release = Int(word.prefix(while: \.isNumber))
    else { throw PostgresError("the program \(program), which reads the definitions, is missing", hint: advice) }
    guard release >= source.release else {
      throw PostgresError(
        "\(program) of release \(release) is too old for a source of release \(source.release)", hint: advice)
    }
    // Other users can see a program's arguments.
    var target = source.target
    let password = target.parameters.removeValue(forKey: "password")
    let dump = try run(
      ["--schema-only", "--no-subscriptions", "--no-tablespaces", "--encoding=UTF8", "--no-password"]
        + ["--dbname", target.connectionString], environment: password.map { ["PGPASSWORD": $0] } ?? [:])
    guard dump.status == 0 else { throw PostgresError("\(program) has failed", hint: nil) }
    var (scanner, statements) = (StatementScanner(), [String]())
    for line in dump.output.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      scanner.feed(Array(line))
      // Its only commands for psql are \restrict and \unrestrict.
      while let piece = scanner.next(Variables()) {
        if case .statement(let bytes) = piece { statements.append(String(decoding: bytes, as: UTF8.self)) }
      }
    }
    // The publications of another import of the same source.
    return statements.filter { !$0.starts(with: /(CREATE|ALTER|COMMENT ON) PUBLICATION apus_import_/) }
  }

  private func run(_ arguments: [String], environment: [String: String]) throws -> (status: Int32, output: String) {
    let (process, pipe) = (Process(), Pipe())
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = [program] + arguments
    process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
    process.standardOutput = pipe
    if arguments == ["--version"] { process.standardError = FileHandle.nullDevice }
    try process.run()
    let output = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    return (process.terminationStatus, String(decoding: output, as: UTF8.self))
  }
}
