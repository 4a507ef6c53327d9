import Foundation
import RedisClient
import Security

/// A running Redis or Valkey, by an address like `rediss://user:password@host:6379/3?cacert=ca.crt`.
package struct RedisSource {
  /// Nil for all databases and the functions.
  let database: Int?
  private let address: URLComponents
  private let host: String
  private let port: Int
  private let usesTLS: Bool

  /// Without the login.
  var name: String { "\(host):\(port)" + (database.map { "/\($0)" } ?? "") }

  package static func isAddress(_ text: String) -> Bool {
    ["redis", "rediss", "valkey", "valkeys"].contains { text.lowercased().hasPrefix($0 + "://") }
  }

  init(_ text: String) throws {
    usesTLS = ["rediss:", "valkeys:"].contains(where: text.lowercased().hasPrefix)
    let options = usesTLS ? ["cacert", "cert", "key"] : []
    guard let address = URLComponents(string: text), let host = address.host, !host.isEmpty, address.fragment == nil,
      (1...65_535).contains(address.port ?? 1), address.path.count < 2 || UInt16(address.path.dropFirst()) != nil,
      (address.queryItems ?? []).allSatisfy({ options.contains($0.name) })
    else {
      throw ImportFailure(
        "the source's address is not valid",
        hint: "Write redis://user:password@host:port/database, or rediss://…?cacert=FILE&cert=FILE&key=FILE. "
          + "Only the host is needed. In a password, write special characters as %40.")
    }
    self.address = address
    self.host = host.filter { $0 != "[" && $0 != "]" }
    port = address.port ?? 6379
    database = Int(address.path.dropFirst())
  }

  func connect() throws -> RedisConnection {
    let connection = try RedisConnection(host: host, port: port, tls: usesTLS ? try session() : nil)
    let words = [address.user, address.password ?? ProcessInfo.processInfo.environment["REDISCLI_AUTH"]]
    // As for redis-cli, a single word before the host is a password.
    let login = words.compactMap { $0 }.filter { !$0.isEmpty }
    if !login.isEmpty, case .error(let text) = try connection.pipeline([["AUTH"] + login])[0] {
      throw RedisConnection.Refusal(description: text)
    }
    return connection
  }

  private func session() throws -> TLSSession {
    func option(_ name: String) -> String? { address.queryItems?.last { $0.name == name }?.value }
    let path = option("cacert") ?? "/etc/ssl/certs/ca-certificates.crt"
    guard let pem = FileManager.default.contents(atPath: path) else { throw ImportFailure("\(path) cannot be read") }
    let trust = try Trust(try Certificate.read(pem: Array(pem), from: path))
    let identity = try option("cert").map { try TLSIdentity(certificate: $0, key: option("key") ?? $0) }
    return TLSSession(try TLSContext(.sql, isServer: false, identity: identity), serverName: host) {
      [host] chain throws(SecurityError) in
      try trust.verify(chain, for: .server)
      guard chain[0].names(host) else { throw SecurityError("its certificate is not for \(host)") }
    }
  }

  /// The end of its stream of changes, and its clock in milliseconds.
  func status() throws -> (end: Position, time: Int) {
    let connection = try connect()
    var facts: [Substring: Substring] = [:]
    for line in (try connection.require("INFO").text ?? "").split(separator: "\r\n") {
      let name = line.prefix { $0 != ":" }
      facts[name] = line.dropFirst(name.count + 1)
    }
    guard facts["cluster_enabled"] != "1" else {
      throw ImportFailure("the source is one shard of a Redis Cluster, which cannot be imported")
    }
    guard facts["master_link_status"] != "down" else {
      throw RedisConnection.Refusal(description: "NOMASTERLINK it is a replica that has lost its master")
    }
    guard facts["apus_version"] == nil, let id = facts["master_replid"],
      let end = Int(facts["master_repl_offset"] ?? "")
    else {
      throw ImportFailure(
        "the source offers no replication", hint: "Name a data server of Redis 4 or later, or import an RDB file.")
    }
    return (Position(history: String(id), offset: end), try connection.time())
  }
}

extension RedisConnection {
  /// The server's clock, in milliseconds.
  func time() throws -> Int {
    let numbers = try require("TIME").items?.compactMap { UInt32($0.text ?? "") } ?? []
    guard numbers.count == 2 else { throw Refusal(description: "its reply to TIME is not a time") }
    return Int(numbers[0]) * 1000 + Int(numbers[1]) / 1000
  }
}

extension Error {
  /// Whether a server is away or busy, so that another attempt may succeed.
  var mayPass: Bool {
    self is RedisConnection.Failure
      || self is RedisConnection.Refusal
        && ["TRYAGAIN ", "UNKNOWN ", "LOADING ", "NOMASTERLINK ", "BUSY "].contains(where: "\(self)".hasPrefix)
  }
}
