/// What the server keeps of a password (RFC 5802, RFC 7677). It proves a password, and does not give it away.
package struct ScramVerifier: Hashable, Sendable {
  package let iterations: Int
  package let salt: [UInt8]
  let storedKey: [UInt8]
  let serverKey: [UInt8]

  package static let saltByteCount = 16
  static let defaultIterations = 4096
  /// HTTP logins cost the server this many rounds.
  private static let iterationsMax = 1_000_000

  /// Takes about two milliseconds.
  package init(password: String, salt: [UInt8]) {
    self.init(password: password, salt: salt, iterations: Self.defaultIterations)
  }

  private init(password: String, salt: [UInt8], iterations: Int) {
    let salted = Digest.pbkdf2(password: SASLprep.prepare(password), salt: salt, iterations: iterations)
    self.iterations = iterations
    self.salt = salt
    storedKey = Digest.sha256(Digest.hmac(key: salted, "Client Key".utf8))
    serverKey = Digest.hmac(key: salted, "Server Key".utf8)
  }

  /// For a role without a password, or a name without a role. It looks like any other to the client, has the same salt at each
  /// attempt, and matches no password.
  package init(mockFor user: String, secret: [UInt8]) {
    iterations = Self.defaultIterations
    salt = Array(Digest.hmac(key: secret, user.utf8).prefix(Self.saltByteCount))
    storedKey = [UInt8](repeating: 0, count: Digest.byteCount)
    serverKey = storedKey
  }

  /// Reads PostgreSQL's form, `SCRAM-SHA-256$iterations:salt$stored key:server key`.
  package init?(_ text: String) {
    let parts = Array(text.utf8).split(separator: UInt8(ascii: "$"), omittingEmptySubsequences: false)
    guard parts.count == 3, parts[0].elementsEqual("SCRAM-SHA-256".utf8) else { return nil }
    let fields = parts[1...].map { $0.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false) }
    guard fields.allSatisfy({ $0.count == 2 }), let iterations = Int(String(decoding: fields[0][0], as: UTF8.self)),
      (1...Self.iterationsMax).contains(iterations), let salt = Base64.decode(fields[0][1]), !salt.isEmpty,
      let storedKey = Base64.decode(fields[1][0]), storedKey.count == Digest.byteCount,
      let serverKey = Base64.decode(fields[1][1]), serverKey.count == Digest.byteCount
    else { return nil }
    self.iterations = iterations
    self.salt = salt
    self.storedKey = storedKey
    self.serverKey = serverKey
  }

  /// PostgreSQL's form.
  package var text: String {
    "SCRAM-SHA-256$\(iterations):\(Base64.encode(salt))$\(Base64.encode(storedKey)):\(Base64.encode(serverKey))"
  }

  /// Takes as long as making the verifier did.
  package func matches(_ password: String) -> Bool {
    Digest.areEqual(ScramVerifier(password: password, salt: salt, iterations: iterations).storedKey, storedKey)
  }
}
