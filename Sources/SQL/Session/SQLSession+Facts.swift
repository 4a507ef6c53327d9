import Schema
import Values

/// Functions without arguments about the session, its client and its node (PostgreSQL manual, 9.26.1).
enum SessionFact: String, Sendable {
  case clientAddress = "inet_client_addr"
  case serverAddress = "inet_server_addr"
  case serverPort = "inet_server_port"
  case start = "pg_postmaster_start_time"
  case configurationLoad = "pg_conf_load_time"
  case query = "current_query"
  case encoding = "pg_client_encoding"
  case triggerDepth = "pg_trigger_depth"
  case cursors = "apus_cursors"
  case preparedStatements = "apus_prepared_statements"

  var type: SQLType {
    switch self {
    case .clientAddress, .serverAddress: SQLType(.inet)
    case .serverPort, .triggerDepth: .int4
    case .start, .configurationLoad: .timestampTZ
    case .query: .text
    case .encoding: .name
    case .cursors, .preparedStatements: SQLType(.json)
    }
  }
}

extension SQLSession {
  func value(of fact: SessionFact) -> Datum {
    /// Host and port of this node; nil where it has no number of its own.
    var server: (host: Substring, port: Substring)? {
      guard let address = dataPlane.catalog.nodes[ProcessID.node(of: facts.processID)]?.sqlAddress,
        let colon = address.lastIndex(of: ":")
      else { return nil }
      return (address[..<colon], address[address.index(after: colon)...])
    }
    func address(_ text: String?) -> Datum {
      text.flatMap { try? TextFormat.parse($0, as: SQLType(.inet), settings: settings.format, now: 0) } ?? .null
    }
    switch fact {
    case .clientAddress: return address(activity.status.clientAddress)
    case .serverAddress: return address(server.map { String($0.host) })
    case .serverPort: return server.flatMap { Int32($0.port) }.map { .int4($0) } ?? .null
    case .start, .configurationLoad: return ActivityView.time(facts.nodeStart)
    case .query:
      switch current {
      case .statement(let statement)?: return .text(statement.text)
      case .portal(let portal)?: return .text(portal.statement.text)
      case nil: return .null
      }
    case .encoding: return .text("UTF8")
    case .triggerDepth: return .int4(0)
    case .cursors: return openCursors()
    case .preparedStatements: return preparedStatements()
    }
  }
}
