import Security
import Synchronization
import Values

/// A JSON Web Token (RFC 7519) whose signature, issuer and audience are right.
package final class Token: Sendable {
  package let role: String
  /// Its claim `sub`; empty without one.
  package let subject: String
  /// A JSON object.
  package let claims: String
  /// In seconds since the Unix epoch.
  package let expiry: Double
  private let start: Double
  /// The last version of the roles that has allowed it.
  let allowingVersion = Atomic<UInt64>(.max)

  package static let byteCountMax = 16_000
  /// The clock of an issuer may be so far ahead.
  private static let leewaySeconds = 30.0

  init(_ text: String, keys: [TokenKey], _ settings: TokenSettings) throws(TokenError) {
    let parts = text.utf8.split(separator: UInt8(ascii: "."), maxSplits: 3, omittingEmptySubsequences: false)
    guard text.utf8.count <= Self.byteCountMax, parts.count == 3, let header = Self.object(parts[0]),
      let signature = Base64URL.decode(parts[2]), header["crit"] == nil
    else { throw .malformed }
    let id = header["kid"]?.textValue
    let fitting = keys.filter { $0.algorithm == header["alg"]?.textValue && ($0.id == nil || id == nil || $0.id == id) }
    guard !fitting.isEmpty else { throw .unknownKey }
    let message = Array(text.utf8[..<parts[1].endIndex])
    guard fitting.contains(where: { $0.hasSigned(message, with: signature) }) else { throw .signature }

    guard let payload = Self.object(parts[1]) else { throw .malformed }
    guard case .number(let end)? = payload["exp"], let expiry = Double(end), expiry.isFinite else {
      throw .claim("exp")
    }
    guard let start = Double(payload["nbf"]?.description ?? "0") else { throw .claim("nbf") }
    guard Self.names(payload["iss"], oneOf: settings.issuers) else { throw .claim("iss") }
    guard Self.names(payload["aud"], oneOf: settings.audiences) else { throw .claim("aud") }
    guard case .string(let role)? = payload[settings.roleClaim] else { throw .claim(settings.roleClaim) }
    guard Self.isVerified(role, in: payload, claim: settings.roleClaim) else { throw .unverified(role) }
    self.role = role
    self.expiry = expiry
    self.start = start
    subject = payload["sub"]?.textValue ?? ""
    claims = payload.description
  }

  /// - Parameter now: in seconds since the Unix epoch.
  package func requireValid(at now: Double) throws(TokenError) {
    guard now < expiry else { throw .expired }
    guard now + Self.leewaySeconds >= start else { throw .early }
  }

  /// Makes a token with the first shared secret of a file.
  package static func sign(_ claims: JSONValue, withSecretIn path: String) throws(SecurityError) -> String {
    let source = TokenKeySource(location: path)
    guard !source.isRemote, let key = try source.keys(in: source.read(authorities: nil)).first(where: \.isSecret) else {
      throw SecurityError("\(path) is no file with a shared secret")
    }
    let header = [("alg", key.algorithm), ("typ", "JWT"), ("kid", key.id)].compactMap { name, value in
      value.map { JSONValue.Member(name: name, value: .string($0)) }
    }
    let message = [.object(header), claims].map { Base64URL.encode($0.description.utf8) }.joined(separator: ".")
    return message + "." + Base64URL.encode(key.signature(of: Array(message.utf8)) ?? [])
  }

  private static func object(_ part: some Sequence<UInt8>) -> JSONValue? {
    guard let bytes = Base64URL.decode(part), let value = try? JSONValue.parse(utf8: bytes, depthMax: 32),
      case .object = value
    else { return nil }
    return value
  }

  /// Many providers let a user type any address or number, and mark it as unverified (OpenID Connect Core, sections 5.1 and 5.7).
  /// Such a provider may also repeat it in another claim. Some write the mark as a string.
  private static func isVerified(_ role: String, in payload: JSONValue, claim: String) -> Bool {
    [claim, "email", "phone_number"].allSatisfy { name in
      guard payload[name]?.textValue?.lowercased() == role.lowercased(), let mark = payload[name + "_verified"] else {
        return true
      }
      return mark.textValue?.lowercased() == "true"
    }
  }

  private static func names(_ claim: JSONValue?, oneOf wanted: [String]) -> Bool {
    if wanted.isEmpty { return true }
    return switch claim {
    case .string(let name)?: wanted.contains { $0.utf8.elementsEqual(name.utf8) }
    case .array(let all)?: all.contains { names($0, oneOf: wanted) }
    default: false
    }
  }
}

/// Why a token gets nothing. Its bearer may hear the description.
package enum TokenError: Error, Equatable, CustomStringConvertible {
  case noKeys, malformed, unknownKey, signature, expired, early
  case claim(String)
  case role(String)
  case unverified(String)
  case otherRole(String)

  package var description: String {
    switch self {
    case .noKeys: "this node takes no tokens; see its setting jwt_keys"
    case .malformed: "the token is not a JWT"
    case .unknownKey: "no key has the token's algorithm and id"
    case .signature: "the token's signature is wrong"
    // Supabase's clients look for these words.
    case .expired: "JWT expired"
    case .early: "JWT not yet valid"
    case .claim(let name): "the token's claim \"\(name)\" is missing or not accepted"
    case .unverified(let name): "the token's issuer has not verified that its bearer is \"\(name)\""
    case .otherRole(let name): "the token is for role \"\(name)\""
    case .role(let name):
      "no token may name role \"\(name)\": that takes a role that is granted to \(TokenSettings.grantee), and is no superuser"
    }
  }
}
