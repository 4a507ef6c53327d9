import PostgresClient
import Runtime
import SessionRegistry
import Values

/// A replication connection, whose errors are those of a subscriber.
struct PublisherLink {
  private let link: ServerLink

  /// libpq's own message would quote the string.
  static func target(of connection: String) throws(SQLError) -> PostgresConnection.Target {
    guard let target = try? PostgresConnection.Target(connectionString: connection) else {
      throw SQLError(
        .syntaxError, "invalid connection string syntax",
        hint: "Write keyword=value pairs or a postgresql:// address, as libpq takes them.")
    }
    return target
  }

  /// - Parameter streams: false for an ordinary session, which takes none of the publisher's senders.
  init(to connection: String, as name: String, streams: Bool = true, _ runtime: Runtime) async throws(SQLError) {
    var target = try Self.target(of: connection)
    let defaults = [
      "fallback_application_name": name, "keepalives_idle": "30", "keepalives_interval": "10", "keepalives_count": "3",
      "connect_timeout": "15",
    ]
    target.parameters.merge(defaults) { given, _ in given }
    target.parameters["replication"] = streams ? "database" : nil
    do {
      link = try await ServerLink(to: target, named: "subscription", runtime)
    } catch { throw SQLError(error, saying: "could not connect to the publisher") }
  }

  /// - Parameter failure: what an error says first.
  func run<T: Sendable>(or failure: String, _ work: @escaping @Sendable (PostgresConnection) throws -> T)
    async throws(SQLError) -> T
  {
    do { return try await link.run(work) } catch { throw SQLError(error, saying: failure) }
  }
}

extension SQLError {
  fileprivate init(_ error: any Error, saying failure: String) {
    switch error {
    case is CancellationError: self = RunningStatement.Reason.userRequest.error
    case let error as PostgresError:
      if let code = error.sqlState {
        self.init(SQLState(code: code), "\(failure): \(error.message)", detail: error.detail, hint: error.hint)
      } else {
        // What libpq says by itself has parts of the connection string. Only superusers see a detail.
        self.init("08006", failure, detail: error.message)
      }
    default: self = error as? SQLError ?? SQLError(.internalError, "\(failure): \(error)")
    }
  }
}
