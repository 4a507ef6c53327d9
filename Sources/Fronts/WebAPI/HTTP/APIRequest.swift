import NIOHTTP1
import RestQueries
import Values

/// A request that has arrived whole.
struct APIRequest: Sendable {
  let head: HTTPRequestHead
  let fields: HeaderFields
  let path: ArraySlice<UInt8>
  /// What follows the `?`.
  let query: ArraySlice<UInt8>
  let body: [UInt8]
  let peer: Peer
  let cancellation: Cancellation
  let memory: ConnectionMemory

  init(
    _ head: HTTPRequestHead, _ fields: HeaderFields, body: [UInt8], from peer: Peer, _ cancellation: Cancellation,
    _ memory: ConnectionMemory
  ) {
    self.memory = memory
    self.head = head
    self.fields = fields
    self.body = body
    self.peer = peer
    self.cancellation = cancellation
    let address = Array(head.uri.utf8)
    let mark = address.firstIndex(of: UInt8(ascii: "?")) ?? address.count
    path = address[..<mark]
    query = address[mark...].dropFirst()
  }

  /// The rest of the path; nil where it has another beginning.
  func path(below prefix: StaticString) -> ArraySlice<UInt8>? {
    prefix.withUTF8Buffer { path.starts(with: $0) ? path.dropFirst($0.count) : nil }
  }

  func parameter(_ name: String) throws(RestError) -> String? {
    try QueryString.parameters(in: query).last { $0.name.elementsEqual(name.utf8) }.map {
      String(decoding: $0.value, as: UTF8.self)
    }
  }

  /// Call it whenever the answer has grown.
  func admit(answerBytes count: Int) throws(SQLError) {
    guard count <= Limits.answerBytes else { throw .answerTooLarge }
    try memory.require(Limits.outputCopies * count, for: .output)
  }

  /// A browser cannot give a WebSocket headers, so its address may have the token.
  var token: String? {
    get throws(RestError) {
      if let token = fields.bearer ?? fields.apiKey { return token }
      return try parameter("apikey")
    }
  }
}

/// The headers that the endpoints read. A client repeats its headers, so a connection keeps them from one request to the next.
final class HeaderFields: Sendable {
  private let all: HTTPHeaders
  private let byName: [String: String]
  /// What follows `Bearer` in `Authorization`. Another kind of login gives an empty token.
  let bearer: String?
  let apiKey: String?
  let origin: String?
  let range: String?
  /// The schemas of a read and of a write.
  let acceptProfile: String?
  let contentProfile: String?
  let contentLength: Int?
  let expectsContinue: Bool
  let wantsUpgrade: Bool
  let media: Result<MediaType, RestError>
  let preferences: Result<Preferences, RestError>
  /// For the setting `request.headers`. Functions need no token, and the claims are in a setting of their own.
  let json: String
  let byteCount: Int

  init(_ headers: HTTPHeaders) {
    all = headers
    byteCount = headers.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count }
    let byName = Dictionary(grouping: headers) { $0.name.lowercased() }.mapValues {
      $0.map(\.value).joined(separator: ", ")
    }
    self.byName = byName
    bearer = byName["authorization"].map { $0.lowercased().hasPrefix("bearer ") ? String($0.dropFirst(7)) : "" }
    apiKey = byName["apikey"]
    origin = byName["origin"]
    range = byName["range"]
    acceptProfile = byName["accept-profile"]
    contentProfile = byName["content-profile"]
    contentLength = byName["content-length"].flatMap { Int($0) }
    expectsContinue = byName["expect"]?.lowercased() == "100-continue"
    wantsUpgrade = byName["upgrade"] != nil
    media = Result { () throws(RestError) in try MediaType(accepting: byName["accept"]) }
    preferences = Result { () throws(RestError) in try Preferences(byName["prefer"].map { [$0] } ?? []) }
    let shown = byName.filter { $0.key != "authorization" && $0.key != "apikey" }.sorted(by: <)
    json = JSONValue.object(shown.map { JSONValue.Member(name: $0, value: .string($1)) }).description
  }

  /// - Parameter name: in lower case.
  subscript(name: String) -> String? { byName[name] }

  /// Whether an idle connection may keep them, without counting them.
  var areSmall: Bool { byteCount <= 20_000 }

  func areThose(of headers: HTTPHeaders) -> Bool {
    all.elementsEqual(headers) { $0.name == $1.name && $0.value == $1.value }
  }
}
