import NIOCore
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
  /// Nil without a body.
  var type: String?
  var body: [UInt8] = []
  var upgrade: Upgrade?
  /// The lines of the other headers.
  private var headers: [UInt8] = []

  init(status: Int) { self.status = status }

  init(status: Int, body: [UInt8], type: String = "application/json; charset=utf-8") {
    self.status = status
    self.body = body
    self.type = type
  }

  init(_ error: RestError) {
    self.init(status: error.status, body: Array(error.json.description.utf8))
    // The answer to HEAD has no body, so clients look for the code here.
    add("Proxy-Status", "PostgREST; error=" + error.code.filter { $0.isLetter || $0.isNumber })
    if status == 401 { add("WWW-Authenticate", "Bearer") }
    if status == 429 || status == 503 { add("Retry-After", "1") }
    for (name, value) in error.headers where !addChosen(name, value) { self = Response(Self.badHeader) }
    if status == 204 || status == 304 { body = [] }
  }

  init(_ upgrade: Upgrade) {
    status = 101
    self.upgrade = upgrade
  }

  /// Leaves out control characters, so that no value can begin another header.
  mutating func add(_ name: String, _ value: String) {
    headers.reserveCapacity(64)
    headers += name.utf8
    headers += ": ".utf8
    for byte in value.utf8 where byte >= 0x20 { headers.append(byte) }
    headers += "\r\n".utf8
  }

  static let badHeader = RestError(500, "PGRST111", "a function has chosen headers that it may not set")

  /// These frame the message, or keep other origins out.
  private static let reservedHeaders = [
    "content-length", "transfer-encoding", "connection", "upgrade", "access-control-",
  ]

  /// Adds a header that a function has chosen.
  /// - Returns: false for one that it may not set.
  mutating func addChosen(_ name: String, _ value: String) -> Bool {
    guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }),
      !Self.reservedHeaders.contains(where: name.lowercased().hasPrefix),
      value.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f })
    else { return false }
    if name.lowercased() == "content-type" { type = value } else { add(name, value) }
    return true
  }

  /// In one buffer, which the socket takes with one call.
  func encoded(withBody: Bool = true) -> ByteBuffer {
    var bytes = ByteBufferAllocator().buffer(capacity: 256 + headers.count + (withBody ? body.count : 0))
    for text in ["HTTP/1.1 ", String(status), " ", HTTPResponseStatus(statusCode: status).reasonPhrase, "\r\n"] {
      bytes.writeString(text)
    }
    bytes.writeBytes(headers)
    if let type { for text in ["Content-Type: ", type, "\r\n"] { bytes.writeString(text) } }
    if status >= 200, status != 204 {
      for text in ["Content-Length: ", String(body.count), "\r\nCache-Control: no-store\r\n"] {
        bytes.writeString(text)
      }
    }
    bytes.writeStaticString("\r\n")
    if withBody { bytes.writeBytes(body) }
    return bytes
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
  /// Supabase also takes the strings `true` and `false`.
  var truth: Bool? { textValue.flatMap { Bool($0.lowercased()) } }
  var elements: [JSONValue]? { if case .array(let all) = self { all } else { nil } }
  /// Nil for JSON's null.
  var given: JSONValue? { if case .null = self { nil } else { self } }
}
