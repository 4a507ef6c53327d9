import Foundation
import Security
import TestSupport
import Testing

@Suite("Host rules and the throttle")
struct HostRulesTests {
  private static let text = """
    local all all peer  # there is no such socket
    host replication all all trust
    host all "all" 10.0.0.0/8 reject
    hostssl shop, "other db" +staff,ann 10.1.0.0 255.255.0.0 cert
    hostnossl sameuser all \\
      127.0.0.1/32 trust
    hostssl all all 2001:db8::/33 md5 clientcert=verify-ca
    host all all 10.128.0.0/9 scram-sha-256
    host apus cy all reject
    """

  private static func rules(_ bytes: some Sequence<UInt8>) throws -> HostRules {
    try HostRules(lines: try SecretFile.lines(of: Array(bytes), from: "f"), from: "f")
  }

  @Test("The first rule that matches decides, however the file is saved")
  func matching() throws {
    let windows = Self.text.replacing("\n", with: "\r\n")
    let files = [Data(Self.text.utf8), Data(("\u{feff}" + windows).utf8)]
    let cases: [(String, String?, String, Bool, Int?)] = [
      ("all", "x", "10.1.2.3", true, 3), ("ann", "other db", "10.1.2.3", true, 4),
      ("clerk", "shop", "::ffff:10.1.0.9", true, 4),
      ("ann", "shop", "10.1.2.3", false, nil), ("ann", nil, "10.1.2.3", true, nil), ("bo", "bo", "127.0.0.1", false, 6),
      ("bo", "bo", "127.0.0.2", false, nil), ("bo", "x", "2001:db8:7fff::1", true, 7),
      ("bo", "x", "2001:db8:8000::1", true, nil),
      ("bo", nil, "10.200.0.1", false, 8), ("cy", "postgres", "::1", true, 9),
      ("bo", "replication", "10.127.0.1", false, nil),
    ]
    for file in files {
      for (user, database, address, hasTLS, line) in cases {
        let rule = try Self.rules(file).rule(
          user: user, database: database, address: IPAddress(address), hasTLS: hasTLS
        ) {
          user == "clerk" && $0 == "staff"
        }
        #expect(rule?.line == line, "\(user) from \(address)")
      }
    }
  }

  @Test(
    "A rule that cannot be kept is refused with its line",
    arguments: [
      "host all all", "hots all all all trust", "host all all 10.0.0.0/33 trust", "host all all db.test trust",
      "host all all all password", "host all all all cert", "host all @admins all trust", "host \"all all all trust",
      "hostssl all all all cert map=x", "host all all 10.0.0.1 trust", "host all all samehost trust",
      "host all all samenet trust",
    ])
  func mistakes(line: String) {
    let error = #expect(throws: SecurityError.self) { try Self.rules("\n\(line)".utf8) }
    #expect(error?.description.hasPrefix("f, line 2: ") == true)
  }

  @Test("A damaged file is read or refused with its name", arguments: Seed.sample(2))
  func damage(seed: Seed) {
    var seed = seed
    for _ in 0..<300 {
      do { _ = try Self.rules(seed.damaged(Array(Self.text.utf8))) } catch {
        #expect("\(error)".hasPrefix("f"), "\(seed)")
      }
    }
  }

  @Test("A guesser gets few attempts, and locks no other client out")
  func guessing() {
    var throttle = Throttle()
    let (guesser, other) = (IPAddress("10.0.0.1"), IPAddress("10.0.0.2"))
    throttle.succeeded("neighbour", from: guesser)
    func attempts(_ name: (Int) -> String) -> Int {
      (0..<1000).count { step in
        let now = UInt64(step) * 60_000_000
        guard throttle.allows(name(step), from: guesser, now: now) else { return false }
        throttle.failed(name(step), from: guesser, now: now)
        return true
      }
    }
    #expect(attempts { _ in "ann" } == 10)
    #expect((40...50).contains(attempts { "user\($0)" }))
    let now: UInt64 = 60_000_000_000
    #expect(throttle.allows("ann", from: other, now: now) && throttle.allows("neighbour", from: guesser, now: now))
    #expect(!throttle.allows("ann", from: guesser, now: now) && throttle.allows("ann", from: guesser, now: 3 * now))
  }
}
