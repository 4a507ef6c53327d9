import Foundation
import Passwords
import Runtime
import Security

/// Decides which HTTP requests get a page.
final class HTTPGuard: Sendable {
  private let names: Set<String>
  private let gatekeeper: Gatekeeper?
  private let roles: CatalogRoles
  private let passwords: PasswordChecker?

  init(_ configuration: NodeConfiguration, gatekeeper: Gatekeeper?, passwords: PasswordChecker?, roles: CatalogRoles) {
    let (sql, rpc, http) = configuration.advertisedAddresses(listedAs: roles.node.configuration.advertise)
    let own = ["localhost", ProcessInfo.processInfo.hostName, configuration.httpHost, sql.host, rpc.host, http.host]
    names = Set((own + configuration.httpNames).map { $0.lowercased() })
    self.gatekeeper = gatekeeper
    self.roles = roles
    self.passwords = passwords
  }

  func respond(to request: HTTPRequest, page: (HTTPRequest) async -> HTTPResponse) async -> HTTPResponse {
    guard ["/livez", "/healthz", "/readyz"].contains(request.path) else {
      if let refusal = await refusal(of: request) { return refusal }
      return await page(request)
    }
    var response = await page(request)
    // A probe learns whether the node is ready. Why it is not may name other nodes.
    if request.path == "/readyz", gatekeeper != nil, await refusal(of: request) != nil {
      response.body = response.status == 200 ? "ready\n" : "not ready\n"
    }
    return response
  }

  private func refusal(of request: HTTPRequest) async -> HTTPResponse? {
    guard request.host.map(isOwn) ?? true else {
      return HTTPResponse(status: 421, body: "this node does not answer under that name; see its setting http_names\n")
    }
    guard let gatekeeper else { return nil }
    guard let tls = request.tls else { return HTTPResponse(status: 426, body: "this page is served over HTTPS\n") }
    let login = request.authorization.flatMap(Self.basicLogin)
    guard let user = login?.user ?? tls.certificate?.commonName else { return Self.unauthorized }
    let attempt = LoginAttempt(user: user, database: nil, address: request.address, tls: tls)
    switch gatekeeper.verdict(on: attempt) {
    case .admit: break
    case .refuse: return Self.unauthorized
    case .ask(let verifier):
      guard let password = login?.password, let passwords else { return Self.unauthorized }
      switch await passwords.check(password, of: attempt, against: verifier) {
      case nil: break
      case .tooManyFailures:
        return HTTPResponse(status: 429, body: "too many logins have failed; try again in a minute\n")
      case .some: return Self.unauthorized
      }
    }
    return roles.mayMonitor(user) ? nil : HTTPResponse(status: 403, body: "this page needs the role pg_monitor\n")
  }

  private static let unauthorized = HTTPResponse(status: 401, body: "this page needs a login\n")

  /// A web page of another site can give its own name this node's address, and then read what the browser gets from here.
  private func isOwn(_ header: String) -> Bool {
    let host = (Address(header)?.host ?? Address.host(header)).lowercased()
    return IPAddress(host) != nil || names.contains(host) || gatekeeper?.files.current.served.names(host) == true
  }

  private static func basicLogin(_ header: String) -> (user: String, password: String)? {
    guard header.lowercased().hasPrefix("basic "), let bytes = Base64.decode(header.utf8.dropFirst(6)),
      let colon = bytes.firstIndex(of: UInt8(ascii: ":")),
      let user = String(validating: bytes[..<colon], as: UTF8.self),
      let password = String(validating: bytes[(colon + 1)...], as: UTF8.self)
    else { return nil }
    return (user, password)
  }
}
