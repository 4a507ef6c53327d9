import NIOHTTP1
import RestQueries
import Values

struct Response: Sendable {
  /// Goes on with the connection as a WebSocket.
  struct Upgrade: Sendable {
    var messageBytesMax: Int
    /// Nil closes the connection.
    var makeReceiver: @Sendable (WebSocket) -> (any WebSocketReceiver)?
  }

  var status: Int
  var headers = HTTPHeaders()
  var body: [UInt8] = []
  var upgrade: Upgrade?

  init(status: Int) { self.status = status }

  init(status: Int, body: [UInt8], type: String = "application/json; charset=utf-8") {
    self.status = status
    self.body = body
    headers.reserveCapacity(8)
    headers.add(name: "Content-Type", value: type)
  }

  init(_ error: RestError) {
    self.init(status: error.status, body: Array(error.json.description.utf8))
    // The answer to HEAD has no body, so clients look for the code here.
    headers.add(name: "Proxy-Status", value: "PostgREST; error=" + error.code.filter { $0.isLetter || $0.isNumber })
    if status == 401 { headers.add(name: "WWW-Authenticate", value: "Bearer") }
    if status == 429 || status == 503 { headers.add(name: "Retry-After", value: "1") }
  }

  init(_ upgrade: Upgrade) {
    status = 101
    self.upgrade = upgrade
  }
}

extension JSONValue {
  /// An object without the members that are nil.
  init(_ members: KeyValuePairs<String, JSONValue?>) {
    self = .object(members.compactMap { name, value in value.map { Member(name: name, value: $0) } })
  }

  init(_ number: some BinaryInteger) { self = .number("\(number)") }

  var string: String? { if case .string(let text) = self { text } else { nil } }
  var isTrue: Bool { if case .bool(true) = self { true } else { false } }
  var elements: [JSONValue]? { if case .array(let all) = self { all } else { nil } }
  /// Nil for JSON's null.
  var given: JSONValue? { if case .null = self { nil } else { self } }
}
