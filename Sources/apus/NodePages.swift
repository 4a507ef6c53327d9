import ArgumentParser
import Foundation
import HTTPClient
import Operations
import PostgresClient
import Runtime
import Schema
import Security
import Server
import Synchronization

/// How a command reaches the HTTP pages of a node. It logs in there as it would over SQL.
struct NodePages: ParsableArguments {
  @Option(
    name: .long,
    help: "The HTTP address of any node. (default: port 8433 of the host; with another SQL port than 5433, that node's)"
  )
  var http: String?

  @OptionGroup var connection: ConnectionOptions

  func address() throws -> Address {
    guard let http else {
      let target = try connection.target()
      // Port 8433 may belong to another cluster then, or to a host that is down.
      if target.port != 5433 || target.parameters["host"]?.contains(",") == true, let asked = try askForAddress() {
        return asked
      }
      return Address(host: target.host.isEmpty ? target.resolved.host : target.host, port: 8433)
    }
    guard let address = Address(http.trimmingPrefix(/https?:\/\//).prefix { $0 != "/" }) else {
      throw ValidationError("--http \(http): host:port is expected")
    }
    return address
  }

  private static let askedAddress = Mutex<Address?>(nil)
  /// Why the SQL port that the environment names gave no address.
  private static let askingFailure = Mutex<String?>(nil)

  /// The HTTP address of the node that the options reach over SQL.
  /// - Returns: nil where no node answers and only the environment has named it: PGPORT may be meant for a PostgreSQL.
  private func askForAddress() throws -> Address? {
    if let known = Self.askedAddress.withLock({ $0 }) { return known }
    let target = try connection.targetWithPassword()
    let found: Address?
    do throws(PostgresError) {
      let node = try PostgresConnection(target)
      let own = "pg_backend_pid() >> \(ProcessID.connectionBits)"
      let rows = try node.execute("SELECT http_address FROM sys.nodes WHERE node = \(own)").rows
      found = rows.first?[0].flatMap { Address($0) }.map { Address(host: node.host, port: $0.port) }
    } catch {
      if connection.port == nil, connection.database == nil {
        Self.askingFailure.withLock { $0 = error.message }
        return nil
      }
      throw CleanExit.failure("error: \(error.message)\nhint: start the cluster, or name a node with --http")
    }
    Self.askedAddress.withLock { $0 = found }
    return found
  }

  func get(_ page: String) throws -> Data {
    let address = try address()
    do {
      return try fetch(page, from: address)
    } catch let error as SecurityError {
      throw CleanExit.failure("error: \(address): \(error)")
    } catch let error as ExitCode {
      throw error
    } catch {
      let silence = "no node answers on \(address)"
      let cause = Self.askingFailure.withLock { $0 }.map {
        "\($0)\ndetail: \(silence), the default HTTP address, either"
      }
      throw CleanExit.failure("error: \(cause ?? silence)\nhint: start the cluster, or name another node with --http")
    }
  }

  func document<Document: Decodable>(in bytes: Data) throws -> Document {
    guard let document = try? JSONDecoder().decode(Document.self, from: bytes) else {
      throw CleanExit.failure("error: what answers on \(try address()) is not a node of this version")
    }
    return document
  }

  /// The one that the options name; nil for the cluster's own.
  func database() throws -> String? {
    let target = try connection.target()
    return PlacementFile.database(named: target.parameters["dbname"] ?? target.resolved.database)
  }

  func status() throws -> StatusDocument { try document(in: try get("status")) }

  /// For one page of several: nil where the node does not answer.
  func find<Document: Decodable>(_ page: String, of node: String) -> Document? {
    guard let address = Address(node), let bytes = try? fetch(page, from: address) else { return nil }
    return try? JSONDecoder().decode(Document.self, from: bytes)
  }

  /// Runs a statement on the node that a status is from, unless the options name a SQL port.
  /// - Parameter database: nil for that of the options.
  /// - Parameter hint: for the user, where it fails.
  func execute(_ statement: String, in database: String? = nil, at status: StatusDocument, hint: String) throws {
    var target = try connection.target()
    if let database { target.database = database }
    if connection.port == nil {
      let own = status.nodes.first { $0.id == status.node } ?? status.nodes.first(where: \.live)
      guard let sql = own.flatMap({ Address($0.sql) }) else {
        throw CleanExit.failure("error: no node serves SQL\nhint: apus status shows the nodes")
      }
      (target.host, target.port) = (sql.isWildcard ? try address().host : sql.host, sql.port)
    }
    do throws(PostgresError) {
      try PostgresConnection(target).execute(statement)
    } catch {
      throw CleanExit.failure("\(error.report)\nhint: \(hint)")
    }
  }

  private func fetch(_ page: String, from address: Address) throws -> Data {
    let needsTLS = try connection.requiresTLS() || http?.hasPrefix("https://") == true
    var answer = try Self.request(page, from: address, as: needsTLS ? try connection.login() : nil)
    if answer.status == 426 { answer = try Self.request(page, from: address, as: try connection.login()) }
    if answer.status == 401, try connection.askForPassword() {
      answer = try Self.request(page, from: address, as: try connection.login())
    }
    guard [401, 403, 421, 429].contains(answer.status) else { return Data(answer.body) }
    let hint = answer.status == 401 ? "\nhint: set PGUSER, and PGPASSWORD or PGSSLCERT and PGSSLKEY" : ""
    throw SecurityError(String(decoding: answer.body.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self) + hint)
  }

  private struct NoHostName: Error {}

  /// - Throws: `SecurityError` where TLS fails; anything else where no node answers.
  private static func request(_ page: String, from address: Address, as login: NodeLogin?) throws -> HTTPClient.Response
  {
    // PGHOST may be the directory of a socket. In a URL, a part of it would count as the host.
    guard !address.host.contains(where: "/@?#".contains) else { throw NoHostName() }
    var options = HTTPClient.Options(deadline: .stall(seconds: 60), bodyBytesMax: 1 << 30)
    options.connectSeconds = 10
    login?.secure(&options)
    let response = HTTPClient(options).send(
      "GET", "\(login == nil ? "http" : "https")://\(address)/\(page)",
      as: login.flatMap { login in login.password.map { .basic(user: login.user, password: $0) } })
    guard let failure = response.failure else { return response }
    guard failure.isOfTLS else { throw failure }
    throw SecurityError(failure.detail.isEmpty ? failure.description : failure.detail)
  }
}
