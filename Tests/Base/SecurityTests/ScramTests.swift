import Crypto
import TestSupport
import Testing

@Suite("SCRAM")
struct ScramTests {
  private static let salt = [UInt8](1...16)
  private static let verifier = ScramVerifier(password: "pencil", salt: salt)
  private static let nonce = [UInt8](repeating: 7, count: 18)
  private static let first = Array("n,,n=,r=abc".utf8)
  /// These two were computed with Python's hashlib.
  private static let last = Array(
    "c=biws,r=abcBwcHBwcHBwcHBwcHBwcHBwcH,p=J8TeYP5ywaWpaPT7bP04yEI/NxTLkvyqkn/GbDIJe+w=".utf8)
  private static let outcome = Array("v=ExtBgCKZGU+RczBzFq5JWMZ2jFRQncoAOydcF4N9mP4=".utf8)

  private static func exchange(_ verifier: ScramVerifier = verifier, binding: [UInt8]? = nil) -> ScramExchange {
    ScramExchange(verifier: verifier, channelBinding: binding, nonce: nonce)
  }

  @Test("The right proof gets the server's, and no damaged message does", arguments: Seed.sample(3))
  func proofs(seed: Seed) throws {
    var (seed, good) = (seed, Self.exchange())
    _ = try good.begin(mechanism: "SCRAM-SHA-256", message: Self.first)
    #expect(try good.finish(message: Self.last) == Self.outcome)
    for _ in 0..<2000 {
      let (first, last) = (seed.damaged(Self.first), seed.damaged(Self.last))
      #expect(last == Self.last || (try? good.finish(message: last)) == nil, "\(seed)")
      var other = Self.exchange()
      _ = try? other.begin(mechanism: "SCRAM-SHA-256", message: first)
      #expect(first == Self.first || (try? other.finish(message: Self.last)) == nil, "\(seed)")
    }
  }

  @Test("A proof does not serve for another nonce, nor for a mock verifier")
  func replay() throws {
    let mock = ScramVerifier(mockFor: "ghost", secret: [1])
    #expect(
      mock == ScramVerifier(mockFor: "ghost", secret: [1]) && mock != ScramVerifier(mockFor: "ghost", secret: [2]))
    #expect(mock.salt.count == Self.verifier.salt.count && mock.iterations == Self.verifier.iterations)
    for var exchange in [
      Self.exchange(mock), ScramExchange(verifier: Self.verifier, channelBinding: nil, nonce: Self.salt + [0, 0]),
    ] {
      _ = try exchange.begin(mechanism: "SCRAM-SHA-256", message: Self.first)
      #expect(throws: ScramExchange.Failure.self) { try exchange.finish(message: Self.last) }
    }
  }

  @Test(
    "The header must fit the mechanism and the connection",
    arguments: [
      ("y,,", "", false, true), ("y,,", "", true, false), ("n,,", "", true, true), ("n,,", "-PLUS", true, false),
      ("p=tls-server-end-point,,", "-PLUS", true, true), ("p=tls-server-end-point,,", "-PLUS", false, false),
      ("p=tls-unique,,", "-PLUS", true, false), ("n,a=admin,", "", false, false), ("n,,m=x,", "", false, false),
    ])
  func headers(header: String, suffix: String, hasTLS: Bool, isGood: Bool) {
    var exchange = Self.exchange(binding: hasTLS ? [1] : nil)
    let challenge = try? exchange.begin(mechanism: "SCRAM-SHA-256" + suffix, message: Array("\(header)n=,r=abc".utf8))
    #expect((challenge != nil) == isGood)
  }

  @Test("Passwords are normalized unless RFC 4013 prohibits them")
  func normalForms() {
    func matches(_ stored: String, _ typed: String) -> Bool {
      ScramVerifier(password: stored, salt: Self.salt).matches(typed)
    }
    #expect(
      matches("I\u{ad}X", "IX") && matches("\u{2168}", "IX") && matches("a\u{a0}b", "a b")
        && matches("e\u{301}", "\u{e9}"))
    #expect(!matches("\u{2168}\u{7}", "IX\u{7}") && !matches("\u{2168}\u{1f426}", "IX\u{1f426}") && !matches("a", "A"))
    #expect(ScramVerifier(Self.verifier.text) == Self.verifier && ScramVerifier("SCRAM-SHA-256$0:AA==$:") == nil)
  }
}
