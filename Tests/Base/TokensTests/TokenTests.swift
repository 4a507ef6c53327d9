import Foundation
import Runtime
import Security
import Synchronization
import TestSupport
import Testing
import Tokens
import Values

private struct AllRoles: TokenRoles {
  let version: UInt64 = 1
  func mayBeNamedByToken(_ role: String) -> Bool { true }
}

private final class SetClock: Clock {
  let seconds = Mutex<UInt64>(1_000)
  func wallMicroseconds() -> UInt64 { seconds.withLock { $0 * 1_000_000 } }
  func monotonicNanoseconds() -> UInt64 { wallMicroseconds() * 1_000 }
}

/// A file of keys, which goes with its test.
private final class KeyFile {
  let path = FileManager.default.temporaryDirectory.path + "/apus-keys-\(UUID())"
  let clock = SetClock()

  init(_ bytes: some Sequence<UInt8>, isPrivate: Bool = true) throws { try write(bytes, isPrivate: isPrivate) }

  deinit { unlink(path) }

  func write(_ bytes: some Sequence<UInt8>, isPrivate: Bool = true) throws {
    try SecretFile.write(Array(bytes), to: path, isPrivate: isPrivate)
  }

  func verifier(issuers: [String] = []) throws -> TokenVerifier {
    var settings = TokenSettings()
    settings.keys = [path]
    settings.issuers = issuers
    settings.audiences = issuers
    return try TokenVerifier(settings, roles: AllRoles(), clock: clock)
  }

  func sign(_ claims: String = #"{"role": "anon", "exp": 2000}"#) throws -> String {
    try Token.sign(JSONValue.parse(claims), withSecretIn: path)
  }
}

private let secret = String(repeating: "s", count: 32)

struct TokenTests {
  @Test("A token that was checked before still expires")
  func expiry() throws {
    let file = try KeyFile(secret.utf8)
    let verifier = try file.verifier()
    #expect(try verifier.verify(file.sign()).role == "anon")
    file.clock.seconds.withLock { $0 = 2_000 }
    #expect(throws: TokenError.expired) { try verifier.verify(file.sign()) }
  }

  @Test("A file gives the same secret however an editor has saved it")
  func savedFiles() throws {
    let token = try KeyFile(secret.utf8).sign()
    for bytes: [UInt8] in [Array("\(secret)\r\n\r\n".utf8), Array("\u{feff}\(secret)\n".utf8)] {
      #expect(try KeyFile(bytes).verifier().verify(token).role == "anon")
    }
  }

  @Test(
    "A file that cannot be used names the cause",
    arguments: [
      ("short", "32 bytes or more"), (secret + " ", "has a blank"), (secret + "\n" + secret, "one line"),
      (#"{"keys": ["#, "not a key set"),
      (#"{"keys": [{"kty": "RSA", "n": "AQAB", "e": "AQAB"}]}"#, "no key for signatures"),
      (
        #"{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo", "key_ops": ["deriveKey"]}]}"#,
        "no key for signatures"
      ),
      ("-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----", "no PUBLIC KEY"),
    ])
  func badFiles(text: String, cause: String) throws {
    let error = #expect(throws: SecurityError.self) { try KeyFile(text.utf8).verifier() }
    #expect(error?.description.contains(cause) == true, "\(String(describing: error))")
  }

  @Test("A file in UTF-16 is refused")
  func wideFile() throws {
    let wide: [UInt8] = [0xff, 0xfe] + secret.utf8.flatMap { byte -> [UInt8] in [byte, 0] }
    let error = #expect(throws: SecurityError.self) { try KeyFile(wide).verifier() }
    #expect(error?.description.contains("is not UTF-8") == true)
  }

  @Test("Other users must not be able to read a secret")
  func openSecret() throws {
    let error = #expect(throws: SecurityError.self) { try KeyFile(secret.utf8, isPrivate: false).verifier() }
    #expect(error?.description.contains("chmod") == true)
  }

  @Test("A public key needs an issuer and an audience, and serves as no secret")
  func publicKey() throws {
    let body = Data(try Key.generate().publicDER).base64EncodedString()
    let pem = "-----BEGIN PUBLIC KEY-----\r\n\(body)\r\n-----END PUBLIC KEY-----\r\n"
    let file = try KeyFile(pem.utf8, isPrivate: false)
    #expect(throws: SecurityError.self) { try file.verifier() }
    let verifier = try file.verifier(issuers: ["a"])
    #expect(throws: SecurityError.self) { try KeyFile(body.utf8).verifier() }
    let forged = try KeyFile(secret.utf8).sign(#"{"role": "anon", "exp": 2000, "iss": "a", "aud": "a"}"#)
    #expect(throws: TokenError.unknownKey) { try verifier.verify(forged) }
  }

  @Test("What is public is no secret, in whichever encoding")
  func publicTexts() throws {
    let der = Data(try Key.generate().publicDER)
    let body = der.base64EncodedString()
    let pem = Data("-----BEGIN PUBLIC KEY-----\n\(body)\n-----END PUBLIC KEY-----\n".utf8).base64EncodedString()
    let safe = body.replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    for text in [
      pem, safe, "\"\(body)\"", "KEY=\(body)", der.map { String(format: "%02x", $0) }.joined(),
      #"{"kty": "oct", "k": "\#(safe)"}"#, "https://login.example/.well-known/jwks.json",
      try KeyFile(secret.utf8).sign(),
    ] {
      let error = #expect(throws: SecurityError.self, "\(text)") { try KeyFile(text.utf8).verifier() }
      #expect(error?.description.contains("everybody could sign") == true, "\(text)")
    }
  }

  @Test("No block of a file in PEM form is left out")
  func blocks() throws {
    let body = Data(try Key.generate().publicDER).base64EncodedString()
    let pem = "-----BEGIN PUBLIC KEY-----\n\(body)\n-----END PUBLIC KEY-----\n"
    _ = try KeyFile("# today's\n\(pem)The next key\n\(pem)".utf8).verifier(issuers: ["a"])
    for text in [pem + pem.replacing(body, with: "AAAA"), pem + pem.prefix(60), pem + secret] {
      #expect(throws: SecurityError.self, "\(text)") { try KeyFile(text.utf8).verifier(issuers: ["a"]) }
    }
  }

  @Test("An address that its issuer marks as unverified names no role")
  func unverified() throws {
    let file = try KeyFile(secret.utf8)
    func verify(_ role: String, _ mark: String) throws -> String {
      let claims = #"{"role": "\#(role)", "email": "ann@a.example", "email_verified": \#(mark), "exp": 2000}"#
      return try file.verifier().verify(file.sign(claims)).role
    }
    for mark in ["false", "\"false\"", "null"] {
      #expect(throws: TokenError.unverified("ann@a.example")) { try verify("ann@a.example", mark) }
    }
    #expect(try verify("ann@a.example", "true") == "ann@a.example")
    #expect(try verify("authenticated", "false") == "authenticated")
  }

  @Test("A damaged file leaves the earlier key in force, and a new key ends its tokens")
  func rotation() throws {
    let file = try KeyFile(secret.utf8)
    let verifier = try file.verifier()
    let token = try file.sign()
    try file.write("short".utf8)
    #expect(verifier.reloadDue().count == 1)
    #expect(try verifier.verify(token).role == "anon")
    try file.write((secret + "2").utf8)
    #expect(verifier.reloadDue().isEmpty && verifier.problems.isEmpty)
    #expect(throws: TokenError.signature) { try verifier.verify(token) }
  }

  @Test("No damaged token passes", arguments: Seed.sample(4))
  func damage(seed: Seed) throws {
    var random = seed
    let file = try KeyFile(secret.utf8)
    let verifier = try file.verifier()
    let token = Array(try file.sign().utf8)
    for _ in 0..<2_000 {
      var bytes = token
      let start = Int.random(in: 0..<bytes.count, using: &random)
      let end = min(bytes.count, start + Int.random(in: 0...2, using: &random))
      bytes.replaceSubrange(start..<end, with: "AQ.=-_+/ \0é".utf8.shuffled(using: &random).prefix(start % 3))
      if bytes == token { continue }
      #expect(throws: TokenError.self, "\(seed)") { try verifier.verify(String(decoding: bytes, as: UTF8.self)) }
    }
  }
}
