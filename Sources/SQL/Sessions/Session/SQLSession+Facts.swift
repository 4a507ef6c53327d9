import Binder
import Keys
import Operations
import Plan
import Schema
import SystemCatalog
import Values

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
    case .clientPort: return activity.status.clientPort.map { .int4(Int32($0)) } ?? .null
    case .schema: return bindingContext().currentSchema
    case .cluster: return .int8(limits.systemID())
    case .processID: return .int4(facts.processID)
    case .serverAddress: return address(server.map { String($0.host) })
    case .serverPort: return server.flatMap { Int32($0.port) }.map { .int4($0) } ?? .null
    case .start, .configurationLoad: return ActivityView.time(facts.nodeStart)
    case .query: return runningPortal.map { .text($0.clientText) } ?? .null
    // The time at which the transaction began, by a clock that gives no time twice.
    case .transaction:
      defer { transaction?.noteShownID() }
      return (try? beginData()).map { .int8(Int64(clamping: $0.id.start.transactionNumber)) } ?? .null
    case .assignedTransaction:
      return transaction?.hasID == true ? value(of: .transaction) : .null
    case .encoding: return .text(settings.clientEncoding.name)
    case .triggerDepth: return .int4(Int32(clamping: routines.triggerDepth))
    case .callingRole: return callingRole.flatMap(catalog.roleObject).map { .text($0.name) } ?? .null
    case .channels:
      let channels = registry.channels(of: facts.processID).sorted()
      return .array(ArrayValue(channels.map { .text($0) }, of: .text))
    case .cursors: return openCursors()
    case .preparedStatements: return preparedStatements()
    }
  }
}
