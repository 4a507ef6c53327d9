import Console
import Crypto
import Foundation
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

  /// - Parameter page: gets no visitor for a probe, which needs no login.
  func respond(to request: HTTPRequest, page: (HTTPRequest, Visitor?) async -> HTTPResponse) async -> HTTPResponse {
    guard ["/livez", "/healthz", "/readyz"].contains(request.path) else {
      switch await admit(request) {
      case .success(let visitor): return await page(request, visitor)
      case .failure(let refusal): return HTTPResponse(status: refusal.status, body: refusal.text + "\n")
      }
    }
    var response = await page(request, nil)
    // A probe learns whether the node is ready. Why it is not may name other nodes.
    if request.path == "/readyz", gatekeeper != nil, case .failure = await admit(request) {
      response.body = response.status == 200 ? "ready\n" : "not ready\n"
    }
    return response
  }

  private struct Refusal: Error {
    var status: Int
    var text: String
  }

  private func admit(_ request: HTTPRequest) async -> Result<Visitor, Refusal> {
    guard request.host.map(isOwn) ?? true else {
      return .failure(
        Refusal(status: 421, text: "this node does not answer under that name; see its setting http_names"))
    }
    let login = request.authorization.flatMap(Self.basicLogin)
    guard let gatekeeper else {
      // As on the SQL port, a name needs no password, but has to be that of a role.
      let user = login?.user ?? Gatekeeper.admin
      if user != Gatekeeper.admin {
        guard roles.role(named: user)?.canLogin == true else { return .failure(Self.unauthorized) }
        guard roles.mayMonitor(user) else { return .failure(Self.forbidden) }
      }
      let isLocal = IPAddress(request.address)?.isLoopback == true
      return .success(
        Visitor(role: user) { _ in
          isLocal ? nil : "a node without certificates serves SQL to its own machine only"
        })
    }
    guard let tls = request.tls else { return .failure(Refusal(status: 426, text: "this page is served over HTTPS")) }
    guard let user = login?.user ?? tls.certificate?.commonName else { return .failure(Self.unauthorized) }
    let attempt = LoginAttempt(user: user, database: nil, address: request.address, tls: tls)
    switch gatekeeper.verdict(on: attempt) {
    case .admit: break
    case .refuse, .askToken: return .failure(Self.unauthorized)
    case .ask(let verifier):
      guard let password = login?.password, let passwords else { return .failure(Self.unauthorized) }
      switch await passwords.check(password, of: attempt, against: verifier) {
      case nil: break
      case .tooManyFailures:
        return .failure(Refusal(status: 429, text: "too many logins have failed; try again in a minute"))
      case .some: return .failure(Self.unauthorized)
      }
    }
    guard roles.mayMonitor(user) else { return .failure(Self.forbidden) }
    return .success(
      Visitor(role: user) { database in
        gatekeeper.extends(attempt, to: database) ? nil : "the host rules keep this login from database \"\(database)\""
      })
  }

  private static let unauthorized = Refusal(status: 401, text: "this page needs a login")
  private static let forbidden = Refusal(status: 403, text: "this page needs the role pg_monitor")

  /// A web page of another site can give its own name this node's address, and then read what the browser gets from here.
  private func isOwn(_ header: String) -> Bool {
    let host = (Address(header)?.host ?? Address.host(header)).lowercased()
    return IPAddress(host) != nil || names.contains(host) || gatekeeper?.files?.current.served.names(host) == true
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
