import PostgresClient
import Testing

extension ClusterTests {
  @Suite("A prepared statement by key")
  struct LookupRoundTests {
    @Test(
      "gets the same bytes in one step as message by message, also after its table has changed",
      arguments: [
        ("", "SELECT v FROM looked_up WHERE k = $1"), ("BEGIN", "SELECT v FROM looked_up WHERE k = $1"),
        ("BEGIN", "SELECT FROM looked_up WHERE k >= $1"),
        ("BEGIN", "UPDATE looked_up SET v = v + 1 WHERE k = $1 RETURNING v"),
        ("BEGIN", "INSERT INTO looked_up VALUES ($1)"), ("BEGIN READ ONLY", "DELETE FROM looked_up WHERE k = $1"),
      ])
    func sameBytes(before: String, sql: String) throws {
      let cluster = try SharedCluster.running()
      let other = try PostgresConnection(cluster.targets[0])
      try other.execute("CREATE TABLE looked_up (k int PRIMARY KEY, v int); INSERT INTO looked_up VALUES (1, 7)")
      defer { _ = try? other.execute("DROP TABLE looked_up") }
      // One of the nodes leads the tablet.
      let sockets = try cluster.targets.map { try Wire.Socket(port: $0.port) }
      let parse = Wire.message("P", Array("q\0\(sql)\0\0\0".utf8)) + Wire.message("S", [])
      for socket in sockets {
        for bytes in [Wire.startup(), parse] { _ = answer(to: bytes, socket) }
      }
      for change in ["SELECT", "UPDATE looked_up SET v = 8", "ALTER TABLE looked_up RENAME v TO w"] {
        try other.execute(change)
        for socket in sockets {
          for (key, isPlain) in [("1", true), ("1", false), ("2", true), ("x", true)] {
            // A named portal goes message by message.
            let answers = ["", "p"].map { portal in
              _ = answer(to: Wire.message("Q", Array("\(before)\0".utf8)), socket)
              defer { _ = answer(to: Wire.message("Q", Array("ROLLBACK\0".utf8)), socket) }
              return answer(to: round(portal: portal, key: key, isPlain: isPlain), socket)
            }
            #expect(answers[0] == answers[1] && !answers[0].isEmpty, "\(key) after \(change)")
          }
        }
      }
    }

    private func answer(to bytes: [UInt8], _ socket: Wire.Socket) -> [UInt8] {
      socket.send(bytes)
      return socket.receive(through: "Z")
    }

    /// - Parameter isPlain: with Describe and in text, or without it and in binary.
    private func round(portal: String, key: String, isPlain: Bool) -> [UInt8] {
      let bind = "\(portal)\0q\0\0\0\0\u{1}\0\0\0\u{1}\(key)\0\u{1}\0\(isPlain ? "\0" : "\u{1}")"
      let messages: [(Character, String)] = [
        ("B", bind), ("D", "P\(portal)\0"), ("E", "\(portal)\0\0\0\0\0"), ("S", ""),
      ]
      return messages.filter { isPlain || $0.0 != "D" }.flatMap { Wire.message($0.0, Array($0.1.utf8)) }
    }
  }
}
