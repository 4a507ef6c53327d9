import Executor
import NIOHTTP1
import RestQueries
import Sessions
import Values

/// Serves `/rest/v1` on one event loop: each request is one statement, in a transaction of its own.
final class RestEndpoint: @unchecked Sendable {
  // `@unchecked`: only the pool's loop uses it.

  private let pool: SessionPool
  private let services: APIServices
  private var statements: [Shape: RestStatement] = [:]
  private var statementBytes = 0
  private var watch = CatalogWatch()

  private static let statementBytesMax = 4 << 20
  /// A larger body is read on another thread.
  private static let smallBodyBytes = 32 << 10

  init(_ pool: SessionPool, _ services: APIServices) {
    self.pool = pool
    self.services = services
  }

  /// - Parameter path: what follows `/rest/v1/`.
  func respond(to request: APIRequest, at path: ArraySlice<UInt8>, for caller: APICaller) async throws(RestError)
    -> Response
  {
    let method = try Self.method(of: request)
    let schema = try schema(named: method == .get ? request.fields.acceptProfile : request.fields.contentProfile)
    let target = try Self.target(at: path, in: services.settings.schemas[schema])
    let preferences = try request.fields.preferences.get()
    let media = try request.fields.media.get()
    guard request.memory.holds(Self.shapeBytes(of: request), for: .parsed) else {
      throw RestError(ConnectionMemory.shortage)
    }
    let parsed = try await parse(request, method, target, preferences)
    var mayRetry = true
    while true {
      let run = RestRun(
        request: request, parsed: parsed, statement: try statement(for: parsed.shape, of: request),
        preferences: preferences,
        media: media)
      let use = SessionPool.Key.Use.rest(
        schema: schema, isReadOnly: run.statement.isReadOnly, timeZone: preferences.timeZone,
        ofFunction: run.statement.settings)
      do throws(SQLError) {
        let session = try await pool.take(use, for: caller, from: request.peer, request.cancellation)
        let result = await run.result(in: session)
        await pool.giveBack(session)
        return try result.get()
      } catch {
        // A table has changed between the building of the statement and its start.
        if error == .changedResult, exchange(&mayRetry, with: false) { continue }
        throw RestError(error, isAnonymous: caller.role == "anon")
      }
    }
  }

  /// Two bytes of an address can name a column, which takes a hundred in the shape.
  private static func shapeBytes(of request: APIRequest) -> Int { 50 * request.query.count }

  private static func method(of request: APIRequest) throws(RestError) -> RestRequest.Method {
    switch request.head.method {
    case .GET, .HEAD: return .get
    case .DELETE: return .delete
    case .POST, .PATCH:
      let type = request.fields["content-type"]?.prefix { $0 != ";" }.lowercased() ?? "application/json"
      guard type == "application/json" || request.body.isEmpty else {
        throw RestError(415, "PGRST102", "the body must be application/json")
      }
      return request.head.method == .POST ? .post : .patch
    default:
      throw RestError(
        405, "PGRST117", "Unsupported HTTP method: \(request.head.method.rawValue)",
        hint: "For an upsert, use POST with Prefer: resolution=merge-duplicates.")
    }
  }

  private func schema(named name: String?) throws(RestError) -> Int {
    guard let name else { return 0 }
    if let place = services.settings.schemas.firstIndex(of: name) { return place }
    throw RestError(
      406, "PGRST106", "Invalid schema: \(name)",
      hint: "Only the following schemas are exposed: \(services.settings.schemas.joined(separator: ", "))")
  }

  private static func target(at path: ArraySlice<UInt8>, in schema: String) throws(RestError) -> Target {
    let isFunction = path.starts(with: "rpc/".utf8)
    let name = isFunction ? path.dropFirst(4) : path
    guard !name.isEmpty else { throw RestError(404, "PGRST126", "Apus has no OpenAPI description") }
    guard !name.contains(UInt8(ascii: "/")) else {
      throw RestError(404, "PGRST125", "Invalid path specified in request URL")
    }
    return Target(
      schema: schema, name: String(decoding: try QueryString.decoded(name), as: UTF8.self), isFunction: isFunction)
  }

  private func parse(_ request: APIRequest, _ method: RestRequest.Method, _ target: Target, _ preferences: Preferences)
    async throws(RestError) -> RestRequest
  {
    @Sendable func read() throws(RestError) -> RestRequest {
      try RestRequest(
        method, target, query: request.query, range: request.fields.range, body: request.body, preferences: preferences)
    }
    if request.body.count <= Self.smallBodyBytes { return try read() }
    return try await Task(executorPreference: services.queryLoop) {
      request.memory.heap.charging { Result(catching: read) }
    }.value.get()
  }

  private func statement(for shape: Shape, of request: APIRequest) throws(RestError) -> RestStatement {
    let catalog = services.catalog
    if watch.sees(changeIn: catalog) || statementBytes > Self.statementBytesMax {
      statements = [:]
      statementBytes = 0
    }
    if let known = statements[shape] { return known }
    let statement = try RestStatement(
      shape, in: APICatalog(catalog, facts: services.facts, exposing: services.settings.schemas))
    statements[shape] = statement
    statementBytes += 1_000 + statement.byteCount + Self.shapeBytes(of: request)
    return statement
  }
}
