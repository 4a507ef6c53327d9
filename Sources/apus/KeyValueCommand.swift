import ArgumentParser
import Foundation
import RedisClient
import Security
import Server

/// `apus kv`: strings by their keys, without another program.
struct KeyValueCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "kv", abstract: "Get, put, delete, list and export keys over the Redis port.",
    discussion: """
      It logs in as the other commands do, by libpq's environment and files. Any Redis client can use the same port for all \
      other commands.
      """,
    subcommands: [Get.self, Put.self, Delete.self, Scan.self, Export.self])

  struct Get: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Print a key's value; the exit status is 1 without one.")

    @OptionGroup var port: RedisPort
    @Argument var key: String

    func run() throws {
      guard case .bulk(let value) = try port.connect().reply(to: ["GET", key]) else { throw ExitCode.failure }
      // A file or a pipe gets the bytes as they are.
      try Output.write(Data(value + (Output.isTerminal ? [10] : [])))
    }
  }

  struct Put: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Set a key's value.")

    @OptionGroup var port: RedisPort
    @Option(help: "Seconds after which the key expires.") var ttl: Int?
    @Argument var key: String
    @Argument(help: "Standard input where it is left out. Put -- before a value that begins with a dash.") var value:
      String?

    func run() throws {
      let bytes = value.map { Array($0.utf8) } ?? Array(FileHandle.standardInput.readDataToEndOfFile())
      let expiry = ttl.map { ["EX", "\($0)"] } ?? []
      _ = try port.connect().reply(to: ["SET", key].map { Array($0.utf8) } + [bytes] + expiry.map { Array($0.utf8) })
    }
  }

  struct Delete: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Delete keys, and print how many there were.")

    @OptionGroup var port: RedisPort
    @Argument var keys: [String]

    func run() throws {
      if case .integer(let count) = try port.connect().reply(to: ["DEL"] + keys) { say("\(count)") }
    }
  }

  struct Scan: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Print the keys that match a pattern, in no order.")

    @OptionGroup var port: RedisPort
    @Argument(help: "With *, ? and [a-z].") var pattern = "*"

    func run() throws {
      let connection = try port.connect()
      var cursor = "0"
      repeat {
        let page = try connection.reply(to: ["SCAN", cursor, "MATCH", pattern, "COUNT", "1000"]).items ?? []
        for case .bulk(let key) in page.last?.items ?? [] { try Output.write(Data(key + [10])) }
        cursor = page.first?.text ?? "0"
      } while cursor != "0"
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Write one snapshot of all keys and functions, or of the keys of --db, as an RDB file.")

    @OptionGroup var port: RedisPort
    @Argument(help: "It is replaced once the export is whole. Standard output for a dash.") var file: String

    func run() throws {
      let connection = try port.connect()
      if file == "-" { return try export(from: connection, to: Output.write) }
      var facts = stat()
      guard lstat(file, &facts) != 0 || facts.st_mode & S_IFMT == S_IFREG else {
        throw CleanExit.failure("error: \(file) is not a regular file\nhint: a dash writes to standard output")
      }
      var partial = Array("\(file).partial-XXXXXX".utf8CString)
      let descriptor = mkstemp(&partial)
      guard descriptor >= 0 else { throw systemFailure }
      defer { unlink(partial) }
      let output = FileHandle(fileDescriptor: descriptor)
      try export(from: connection) { try output.write(contentsOf: $0) }
      guard fsync(descriptor) == 0, rename(partial, file) == 0 else { throw systemFailure }
      say("Wrote \(try output.offset()) bytes to \(file).")
    }

    private var systemFailure: ExitCode { CleanExit.failure("error: \(file): \(String(cString: strerror(errno)))") }

    private func export(from connection: RedisConnection, to write: (Data) throws -> Void) throws {
      do {
        try connection.export(databases: port.db.map { [$0] }) { try write(Data($0)) }
      } catch {
        throw CleanExit.failure(
          "error: the export has failed: \((error as? CocoaError)?.localizedDescription ?? "\(error)")")
      }
    }
  }
}

/// How `apus kv` reaches a node.
struct RedisPort: ParsableArguments {
  @Option(name: [.long, .customShort("H")], help: "The host of any node. (default: PGHOST, or 127.0.0.1)")
  var host: String?
  @Option(name: .shortAndLong, help: "Its kv_port; also APUS_KV_PORT.")
  var port = Int(ProcessInfo.processInfo.environment["APUS_KV_PORT"] ?? "") ?? 6433
  @Option(name: [.long, .customShort("U")], help: "The role. (default: PGUSER, or apus)") var user: String?
  @Option(name: [.long, .customShort("n")], help: "The number of the database. (default: 0)") var db: Int?

  func connect() throws -> RedisConnection {
    var options = try ConnectionOptions.parse([])
    (options.host, options.user) = (host, user)
    do {
      let connection = try open(options)
      _ = try connection.reply(to: ["SELECT", "\(db ?? 0)"])
      return connection
    } catch let error as RedisConnection.Failure {
      throw CleanExit.failure("error: \(error)\nhint: start the cluster, or name a node's kv_port with --port")
    } catch  where error is SecurityError || error is RedisConnection.Refusal {
      throw CleanExit.failure("error: \(error)")
    }
  }

  /// A password leaves only over TLS, after the node's certificate was verified.
  func open(_ options: ConnectionOptions) throws -> RedisConnection {
    let target = try options.target()
    let host = target.host.isEmpty ? target.resolved.host : target.host
    if try !options.requiresTLS() {
      let plain = try RedisConnection(host: host, port: port)
      if try plain.call("PING").errorCode != "NOAUTH" {
        try plain.require("AUTH", target.resolved.user, "")
        return plain
      }
    }
    var login = try options.login()
    let secure = try RedisConnection(host: host, port: port, tls: try login.session(with: host))
    if login.password == nil, try secure.call("PING").errorCode != "NOAUTH" { return secure }
    if login.password == nil, try options.askForPassword() { login = try options.login() }
    try secure.require("AUTH", login.user, login.password ?? "")
    return secure
  }
}

extension RedisConnection {
  fileprivate func reply(to words: [String]) throws -> RedisValue { try reply(to: words.map { Array($0.utf8) }) }

  /// An error ends the program with its text.
  fileprivate func reply(to arguments: [[UInt8]]) throws -> RedisValue {
    let reply: RedisValue
    do {
      try send([arguments])
      reply = try receive()
    } catch {
      throw CleanExit.failure("error: \(error)\nhint: the command may or may not have taken effect")
    }
    if case .error(let text) = reply { throw CleanExit.failure("error: \(text)") }
    return reply
  }
}
