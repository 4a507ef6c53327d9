import Foundation
import PostgresClient
import SQLShell
import Values

/// Reads the definitions of an import's source with `pg_dump`.
struct SourceDump {
  /// The statements under one of the dump's headings.
  struct Entry {
    var kind = "SETTINGS"
    var schema = "-"
    /// That of a table's part begins with the table's, and that of a function ends with its parameters.
    var name = "the dump"
    var statements: [String] = []

    var isOfDatabase: Bool { kind.hasPrefix("DATABASE") || isAttachment && name.hasPrefix("DATABASE ") }
    /// Whether it only says something about another object.
    var isAttachment: Bool { ["ACL", "COMMENT", "SECURITY LABEL", "SETTINGS"].contains(kind) }

    /// Its plain name, after that of its table.
    var words: [String] {
      let isOfTable = kind.hasSuffix("CONSTRAINT") || ["TRIGGER", "POLICY", "RULE", "DEFAULT"].contains(kind)
      return isOfTable ? name.split(separator: " ", maxSplits: 1).map(String.init) : [String(name.prefix { $0 != "(" })]
    }

    var object: String {
      if isAttachment { return "\(kind == "ACL" ? "privileges" : kind.lowercased()) of \(name)" }
      let prefix = schema == "-" ? "" : schema + "."
      let noun = kind.hasSuffix("CONSTRAINT") ? "constraint" : kind.lowercased()
      return words.count == 2 ? "\(noun) \(words[1]) of \(prefix)\(words[0])" : "\(noun) \(prefix)\(name)"
    }

    /// One of its statements, for a database of another name.
    func addressing(_ statement: String, to database: String) -> String {
      guard isOfDatabase, let found = statement.prefixMatch(of: /((?:"[^"]*"|[^"])*? DATABASE )(?:(?:"[^"]*")+|\w+)/)
      else { return statement }
      return found.1 + SQLText.quotedIdentifier(database) + statement[found.range.upperBound...]
    }
  }

  var program: String

  /// With the database's owner, privileges and settings.
  func entries(of source: ImportSource) throws -> [Entry] {
    var scanner = StatementScanner()
    var entries = [Entry()]
    for line in try text(of: source).utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      if scanner.open == .nothing, line.starts(with: "-- Name: ".utf8),
        let heading = Substring(line).prefixMatch(of: /-- Name: (.*?); Type: (.*?); Schema: (.*?); Owner/)
      {
        entries.append(Entry(kind: String(heading.2), schema: String(heading.3), name: String(heading.1)))
      }
      scanner.feed(Array(line))
      // Its only commands for psql are \connect, \encoding, \restrict and \unrestrict.
      while let piece = scanner.next(Variables()) {
        guard case .statement(let bytes) = piece else { continue }
        entries[entries.count - 1].statements += Self.adapted(
          String(decoding: bytes, as: UTF8.self), from: source.release)
      }
    }
    // Before release 15 everybody could create in this schema, which the dumps of that time take for granted.
    let rights = """
      SELECT format('ALTER SCHEMA public OWNER TO %s; GRANT ALL ON SCHEMA public TO PUBLIC;', nspowner::regrole)
        || CASE WHEN has_schema_privilege('public', oid, 'CREATE') THEN '' ELSE 'REVOKE CREATE ON SCHEMA public FROM PUBLIC;' END
        || CASE WHEN has_schema_privilege('public', oid, 'USAGE') THEN '' ELSE 'REVOKE USAGE ON SCHEMA public FROM PUBLIC;' END
      FROM pg_namespace WHERE nspname = 'public'
      """
    if source.release < 15 {
      entries.append(Entry(kind: "ACL", name: "SCHEMA public", statements: try source.server.values(rights)))
    }
    // A dump takes its usual comment for granted, too.
    let comment = """
      SELECT format('COMMENT ON SCHEMA public IS %L;', obj_description(oid, 'pg_namespace')) FROM pg_namespace WHERE nspname = 'public'
      """
    return entries + [Entry(kind: "COMMENT", name: "SCHEMA public", statements: try source.server.values(comment))]
  }

  /// The statements that mean the same to Apus.
  private static func adapted(_ statement: String, from release: Int) -> [String] {
    let isOfImport = ["CREATE", "ALTER", "COMMENT ON"].contains {
      statement.hasPrefix("\($0) PUBLICATION apus_import_")
    }
    if isOfImport || statement.hasPrefix("CREATE DATABASE ") { return [] }
    let all = "GRANT ALL ON TABLE"
    guard release >= 17,
      statement.hasPrefix(all) || statement.hasPrefix("ALTER DEFAULT PRIVILEGES ") && statement.contains(all)
    else { return [statement] }
    return [statement, statement.replacing(all, with: "GRANT MAINTAIN ON TABLE", maxReplacements: 1)]
  }

  private func text(of source: ImportSource) throws -> String {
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
      [
        "--schema-only", "--create", "--lock-wait-timeout=10000", "--no-subscriptions", "--no-tablespaces",
        "--encoding=UTF8", "--no-password",
      ]
        + ["--dbname", target.connectionString], environment: password.map { ["PGPASSWORD": $0] } ?? [:])
    guard dump.status == 0 else {
      throw PostgresError(
        "\(program) has failed", hint: "If it has waited for a table's lock, run apus import again later.")
    }
    return dump.output
  }

  private func run(_ arguments: [String], environment: [String: String]) throws -> (status: Int32, output: String) {
    let (process, pipe) = (Process(), Pipe())
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = [program] + arguments
    process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
    process.standardOutput = pipe
    // Its messages quote the source's names. A file takes any amount of them while this process reads the pipe.
    guard let file = tmpfile() else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
    defer { fclose(file) }
    let messages = FileHandle(fileDescriptor: fileno(file))
    process.standardError = messages
    try process.run()
    let output = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    try messages.seek(toOffset: 0)
    if arguments != ["--version"], let text = try messages.readToEnd() {
      Output.complain(String(decoding: text, as: UTF8.self).trimmingCharacters(in: .newlines))
    }
    return (process.terminationStatus, String(decoding: output, as: UTF8.self))
  }
}
