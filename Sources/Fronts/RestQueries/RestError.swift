import Values

/// A refusal as PostgREST's clients expect it.
package struct RestError: Error, Sendable {
  package var status: Int
  /// A SQLSTATE, or one of PostgREST's codes.
  package var code: String
  package var message: String
  package var details: String?
  package var hint: String?
  package var headers: [(name: String, value: String)] = []

  package init(_ status: Int, _ code: String, _ message: String, details: String? = nil, hint: String? = nil) {
    self.status = status
    self.code = code
    self.message = message
    self.details = details
    self.hint = hint
  }

  /// - Parameter isAnonymous: whether a login could give the client a missing privilege.
  package init(_ error: SQLError, isAnonymous: Bool = false) {
    let code = error.state.code
    let status = code == "42501" && isAnonymous ? 401 : Self.status(of: code)
    self.init(status, code, error.message, details: error.detail, hint: error.hint)
    if code == "PGRST" { self = Self.raised(error) }
  }

  /// A function raises the body as its message, and the status and the headers as its detail, both in JSON.
  private static func raised(_ error: SQLError) -> RestError {
    let body = try? JSONValue.parse(error.message, depthMax: 16)
    let head = try? JSONValue.parse(error.detail ?? "", depthMax: 16)
    guard let code = body?["code"]?.textValue, let message = body?["message"]?.textValue,
      let status = head?["status"]?.textValue.flatMap({ Int($0) }), (200...599).contains(status),
      case .object(let headers) = head?["headers"] ?? .object([])
    else {
      return RestError(500, "PGRST121", "Could not parse JSON in the \"RAISE SQLSTATE 'PGRST'\" error")
    }
    var raised = RestError(status, code, message, details: body?["details"]?.textValue, hint: body?["hint"]?.textValue)
    raised.headers = headers.map { ($0.name, $0.value.textValue ?? "") }
    return raised
  }

  private static func status(of code: String) -> Int {
    // A function chooses a status by raising PT404, for example.
    if code.hasPrefix("PT"), let chosen = Int(code.dropFirst(2)), (400...599).contains(chosen) { return chosen }
    return switch (code, code.prefix(2)) {
    case ("23503", _), ("23505", _): 409
    case ("25006", _): 405
    case ("42501", _), (_, "0L"), (_, "0P"), (_, "28"): 403
    case ("42883", _), ("42P01", _): 404
    case ("P0001", _): 400
    case ("53400", _), ("42P17", _): 500
    case ("57P01", _), ("57P03", _), (_, "08"), (_, "53"): 503
    case (_, let group): serverGroups.contains(group) ? 500 : 400
    }
  }

  private static let serverGroups: Set<Substring> = [
    "09", "25", "2D", "38", "39", "3B", "40", "54", "55", "57", "58", "F0", "HV", "P0", "XX",
  ]

  package static func unsupported(_ what: String, hint: String? = nil) -> RestError {
    RestError(400, "PGRST127", "Apus does not support \(what)", hint: hint)
  }

  static func limit(_ message: String) -> RestError { RestError(400, "54000", message) }

  package var json: JSONValue {
    let fields = [("code", code), ("details", details), ("hint", hint), ("message", message)]
    return .object(fields.map { JSONValue.Member(name: $0, value: $1.map { .string($0) } ?? .null) })
  }
}
