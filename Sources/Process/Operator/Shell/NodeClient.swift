import Foundation
import HTTPClient
import PostgresClient
import Security

/// Reaches the nodes of a cluster as its superuser: their pages, SQL, and the commands of `apus`.
final class NodeClient {
  /// The node that gets statements and commands.
  var host = ""
  private let directory = NSTemporaryDirectory() + "/apus-operator-\(UUID())"
  private let https: HTTPClient

  /// The entries of a secret that reach a command. Other variables could make it run a program, or read the operator's files.
  private static let storeVariables = [
    "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ENDPOINT_URL", "AWS_REGION",
  ]

  init(_ secrets: Secrets) throws {
    https = HTTPClient(authorities: "\(directory)/ca.crt", identity: "\(directory)/identity")
    let login = try secrets.login()
    _ = try file("ca.crt", login.authorities)
    _ = try file("identity", login.identity)
  }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  /// - Returns: its path.
  func file(_ name: String, _ bytes: [UInt8]) throws -> String {
    try SecretFile.write(bytes, to: "\(directory)/\(name)", isPrivate: true)
    return "\(directory)/\(name)"
  }

  func page(_ name: String, of host: String) throws -> String {
    let answer = try https.answer(to: "GET", "https://\(host):8433/\(name)")
    guard answer.status == 200 else { throw OperatorError("\(host) answers \(answer.status) for /\(name)") }
    return answer.text
  }

  private var target: PostgresConnection.Target {
    var target = PostgresConnection.Target(host: host)
    target.parameters["sslmode"] = "verify-full"
    target.parameters["sslrootcert"] = "\(directory)/ca.crt"
    // Otherwise a restore would wait for hours on a machine that has died.
    for name in ["keepalives_idle", "keepalives_interval"] { target.parameters[name] = "10" }
    for name in ["sslcert", "sslkey"] { target.parameters[name] = "\(directory)/identity" }
    return target
  }

  /// - Returns: false where it has failed with the SQLSTATE that is allowed.
  @discardableResult
  func execute(_ statement: String, allowing state: String = "") throws -> Bool {
    do throws(PostgresError) {
      try PostgresConnection(target).execute(statement, timeout: .seconds(30))
      return true
    } catch {
      if error.sqlState == state { return false }
      throw OperatorError(error.message + (error.detail.map { ". \($0)" } ?? ""))
    }
  }

  /// Runs queries in one session, and returns the rows of each.
  func rows(of queries: [String]) throws -> [[[String?]]] {
    do throws(PostgresError) {
      let connection = try PostgresConnection(target)
      var results: [[[String?]]] = []
      for query in queries { results.append(try connection.execute(query, timeout: .seconds(30)).rows) }
      return results
    } catch {
      throw OperatorError(error.message)
    }
  }

  /// Runs a command of this program.
  /// - Parameters:
  ///   - store: the entries of the secret of a backup's destination.
  ///   - harmless: a part of the error after which the work is done nevertheless.
  func run(_ arguments: [String], store: JSON = .null, allowing harmless: String? = nil) throws {
    var environment = ["APUS_CONNECTION": target.connectionString, "HOME": directory]
    for name in Self.storeVariables {
      environment[name] = store[name].bytes.map { String(decoding: $0.filter { $0 > 32 }, as: UTF8.self) }
    }
    let errors = Pipe()
    defer { try? errors.fileHandleForReading.close() }
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
    process.arguments = try arguments + (store.key.bytes.map { ["--key-file", try file("key", $0)] } ?? [])
    process.environment = environment
    process.standardError = errors
    try process.run()
    let text = String(decoding: try errors.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    process.waitUntilExit()
    guard process.terminationStatus == 0 || harmless.map({ text.contains($0) }) == true else {
      throw OperatorError(text.split(separator: "\n").prefix(2).joined(separator: "; "))
    }
  }
}
