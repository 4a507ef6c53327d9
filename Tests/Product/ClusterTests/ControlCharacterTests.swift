import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Test("No command passes the control characters of a user's name or value to a terminal")
  func controlCharacters() throws {
    let cluster = try SharedCluster.running()
    let name = "clear\u{1B}[2J\u{9B}screen"
    let session = try PostgresConnection(cluster.targets[0])
    _ = try session.execute("CREATE TABLE \"\(name)\" (id int PRIMARY KEY) SPLIT AT VALUES ((5))")
    defer { _ = try? session.execute("ROLLBACK; DROP TABLE \"\(name)\"") }
    _ = try session.execute("BEGIN; INSERT INTO \"\(name)\" VALUES (1), (9)")

    func expectEscapes(_ output: Program.Output, _ command: Comment) {
      #expect(output.text.contains(#"clear\x1B[2J\u009Bscreen"#), "\(command): \(output.text.debugDescription)")
      #expect(!output.text.unicodeScalars.contains("\u{1B}"), command)
    }
    expectEscapes(try cluster.apus("status", "--tablets"), "status")
    expectEscapes(try cluster.apus("transactions"), "transactions")
    expectEscapes(try cluster.apus("tablet", "list"), "tablet list")
    expectEscapes(try cluster.apus("placement", "explain", "missing " + name), "an error of a command")
    expectEscapes(try cluster.apus("status", "--" + name), "an error of the argument parser")

    let variables = ["APUS": cluster.binary.path, "APUS_KV_PORT": "\(cluster.redisPort(of: 1))", "NAME": name]
    func run(_ command: String, atTerminal: Bool = false) throws -> Program.Output {
      let line = "\"$APUS\" kv \(command)"
      return atTerminal
        ? try Program.run("/usr/bin/script", ["-qec", line, "/dev/null"], variables)
        : try Program.run("/bin/sh", ["-c", line], variables)
    }
    _ = try run(#"put "$NAME" "$NAME""#)
    defer { _ = try? run(#"delete "$NAME""#) }
    expectEscapes(try run(#"get "$NAME""#, atTerminal: true), "kv get")
    expectEscapes(try run("scan 'clear*'", atTerminal: true), "kv scan")
    #expect(try run(#"get "$NAME""#).text == name, "a program gets the value as it is")
  }
}
