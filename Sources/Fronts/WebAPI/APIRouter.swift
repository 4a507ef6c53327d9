import NIOHTTP1
import RestQueries
import Runtime
import Security
import Values

/// Decides whether a request is served at all, and by which endpoint. Each event loop has one.
final class APIRouter: Sendable {
  let loop: NIOLoop
  let services: APIServices
  let pool: SessionPool
  private let realtime: Realtime
  private let rest: RestEndpoint

  init(on loop: NIOLoop, _ services: APIServices, _ realtime: Realtime) {
    self.loop = loop
    self.services = services
    self.realtime = realtime
    pool = SessionPool(on: loop, services)
    rest = RestEndpoint(pool, services)
  }

  func respond(to request: APIRequest) async -> Response {
    services.requestCount.add(1, ordering: .relaxed)
    let origin = request.fields.origin
    let isWelcome = origin.map(welcomes) ?? true
    var response: Response
    do throws(RestError) {
      guard isWelcome else {
        throw RestError(403, "42501", "pages of this origin may not use the API", hint: "See the setting api_origins.")
      }
      response = try await route(request)
    } catch {
      response = Response(error)
    }
    if response.status >= 400 { services.failureCount.add(1, ordering: .relaxed) }
    guard let origin, isWelcome else { return response }
    response.add("Access-Control-Allow-Origin", origin)
    response.add("Access-Control-Expose-Headers", "*")
    response.add("Vary", "Origin")
    return response
  }

  private func welcomes(_ origin: String) -> Bool {
    services.settings.origins.contains { $0 == "*" || $0 == origin.lowercased() }
  }

  private func route(_ request: APIRequest) async throws(RestError) -> Response {
    try requireSafeTransport(request.peer)
    guard services.rates.allows(request.peer.address.host, at: services.now) else {
      throw RestError(
        429, "53400", "more than \(services.settings.requestsPerSecondMax) requests a second come from this address",
        hint: "See the setting api_requests_per_second.")
    }
    if request.head.method == .OPTIONS { return Self.preflight(request) }
    if let path = request.path(below: "/rest/v1/") {
      return try await rest.respond(to: request, at: path, for: try await bearer(of: request))
    }
    if request.path(below: "/realtime/v1/websocket")?.isEmpty == true {
      _ = try await bearer(of: request)
      return try realtime.accept(request, on: loop)
    }
    if let path = request.path(below: "/realtime/v1/api/broadcast") {
      _ = try await bearer(of: request)
      return try realtime.broadcasts.respond(to: request, at: path)
    }
    switch String(decoding: request.path, as: UTF8.self) {
    case "/sql": return await SQLEndpoint(pool: pool, services: services).respond(to: request)
    case "/v1", "/v2": return SocketRelay.accept(request, on: loop, services)
    default:
      throw RestError(
        404, "PGRST125", "Invalid path specified in request URL",
        hint: "This port serves /rest/v1, /realtime/v1, /sql and /v2. Apus has neither Supabase's Auth nor its Storage."
      )
    }
  }

  /// Secrets must not cross a network in plain text.
  private func requireSafeTransport(_ peer: Peer) throws(RestError) {
    if services.logins.gatekeeper.files != nil {
      guard peer.tls != nil else { throw RestError(426, "28000", "this port is served over HTTPS") }
    } else if !peer.address.isLoopback {
      throw RestError(403, "28000", "a node without certificates serves its own machine only")
    }
  }

  private static func preflight(_ request: APIRequest) -> Response {
    var response = Response(status: 204)
    response.add("Access-Control-Allow-Methods", "GET, HEAD, POST, PATCH, DELETE")
    response.add("Access-Control-Max-Age", "3600")
    for names in request.head.headers["Access-Control-Request-Headers"] {
      response.add("Access-Control-Allow-Headers", names)
    }
    return response
  }

  private func bearer(of request: APIRequest) async throws(RestError) -> APICaller {
    guard let token = try request.token else {
      throw RestError(401, "PGRST302", "the request has no token", hint: "Send the header Authorization: Bearer TOKEN.")
    }
    do throws(SQLError) {
      try await services.logins.requireCurrentRoles()
      return try services.logins.bearer(of: token, in: services.settings.database, from: request.peer)
    } catch {
      throw error.state == "28P01" ? RestError(401, "PGRST301", error.message) : RestError(error)
    }
  }
}
