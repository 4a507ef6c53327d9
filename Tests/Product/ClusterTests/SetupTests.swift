import Foundation
import LiveWorkloads
import Testing

/// Machines with the package, as directories on loopback. A script stands in for `systemctl`.
private struct Machines {
  let root = FileManager.default.temporaryDirectory.appendingPathComponent("apus-setup-\(UUID().uuidString)").path
  let firstPort = 19_000 + Int(getpid()) % 900

  init() throws {
    let systemctl = """
      #!/bin/bash
      [ "$1" = enable ] && exit
      if [ -f "$MACHINE/pid" ]; then kill -9 "$(cat "$MACHINE/pid")"; rm "$MACHINE/pid"; fi
      [ "$1" = stop ] && exit
      # A caller waits for all processes that have its descriptors.
      for fd in $(ls /proc/$$/fd); do [ "$fd" -le 2 ] || [ "$fd" = 255 ] || eval "exec $fd>&-"; done
      env -u APUS_JOIN_TOKEN "$APUS" start --config "$MACHINE/etc/apus.yaml" >>"$MACHINE/log" 2>&1 &
      echo $! >"$MACHINE/pid"
      """
    try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    try systemctl.write(toFile: root + "/systemctl", atomically: true, encoding: .utf8)
    try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: root + "/systemctl")
    for number in 1...4 {
      let ports = zip(["sql", "rpc", "http"], [0, 2000, 3000]).map { "\($0)_port: \(firstPort + number + $1)\n" }
      try run(
        "mkdir -p /etc/apus/certs /var/lib/apus; touch /etc/apus/environment; "
          + "echo 'data_directory: /var/lib/apus\n\(ports.joined())' >/etc/apus/apus.yaml", on: number)
    }
  }

  @discardableResult
  func run(_ script: String, on number: Int) throws -> Program.Output {
    let machine = "\(root)/db\(number)"
    let local = script.replacing("/etc/apus", with: machine + "/etc").replacing(
      "/var/lib/apus", with: machine + "/data"
    )
    .replacing(/db\d\.example\.com/, with: "127.0.0.1")
    .replacing("apus setup", with: "apus setup --listen 127.0.0.1 --config \(machine)/etc/apus.yaml")
    let prelude = #"set -e; PATH=$0:$PATH; apus() { "$APUS" "$@"; }; "#
    return try Program.run(
      "/usr/bin/timeout", ["100", "bash", "-c", prelude + local, root],
      ["MACHINE": machine, "APUS": SharedCluster.binary.path])
  }

  /// Runs the first commands under a heading of the manual, and has other machines join by what these print.
  /// - Returns: what runs a statement as the superuser.
  func follow(_ page: String, _ heading: String, on first: Int, joining others: [Int]) throws -> (String) throws ->
    String
  {
    let file = SharedCluster.repository.appendingPathComponent("Sources/apus/apus.docc/\(page)")
    let section = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "# \(heading)\n")[1]
    let said = try run(section.components(separatedBy: "```sh\n")[1].components(separatedBy: "```")[0], on: first)
    try #require(said.status == 0, "\(said.text)")
    let lines = said.text.split(separator: "\n")
    for (number, line) in zip(others, lines.filter { $0.contains("apus setup HOST") }) {
      let joined = try run(
        String(line).replacing("HOST", with: "127.0.0.1").replacing("ZONE", with: "z\(number)"), on: number)
      try #require(joined.status == 0, "\(joined.text)")
    }
    let login = lines.filter { $0.contains("export PG") }.joined(separator: "\n")
    return { try run("\(login)\npsql -XAtwq -c \"\($0)\"", on: first).text }
  }

  func remove() {
    for number in 1...4 { _ = try? run("systemctl stop apus", on: number) }
    try? FileManager.default.removeItem(atPath: root)
  }
}

extension ClusterTests {
  @Test("The manual's commands set up a secure cluster, and recover it from its last node")
  func setupAndRecovery() throws {
    let machines = try Machines()
    defer { machines.remove() }
    var sql = try machines.follow("Installation.md", "With one command on each machine", on: 1, joining: [2, 3])
    try Wait.until("three nodes serve", seconds: 60) {
      try sql("SELECT count(*) FROM sys.nodes WHERE is_live") == "3\n"
    }
    #expect(try sql("CREATE TABLE kept AS SELECT generate_series(1, 100) n").isEmpty)
    try Wait.until("all nodes have the rows", seconds: 60) { try sql("SELECT apus_check('kept')") == "{}\n" }
    let again = try machines.run("apus setup db1.example.com", on: 1)
    #expect(again.status == 1 && again.text.contains("is set up already"), "\(again.text)")
    let tokenless = try machines.run("apus setup db4.example.com --join 127.0.0.1:1", on: 4)
    #expect(tokenless.status == 1 && tokenless.text.contains("not a whole token"), "\(tokenless.text)")

    for number in [1, 2] { try machines.run("systemctl stop apus", on: number) }
    let emptied = try machines.run("rm -r /var/lib/apus/*; apus start --config /etc/apus/apus.yaml", on: 1)
    #expect(emptied.status == 1 && emptied.text.contains("has run in a cluster"), "\(emptied.text)")
    sql = try machines.follow("Recovery.md", "The same with the package and certificates", on: 3, joining: [4])
    try Wait.until("two nodes serve", seconds: 60) { try sql("SELECT count(*) FROM sys.nodes WHERE is_live") == "2\n" }
    #expect(try sql("SELECT count(*) FROM kept") == "100\n")

    // A node of the old cluster does not take the new one for its own.
    let stray = try machines.run(
      "apus start --config /etc/apus/apus.yaml --join 127.0.0.1:\(machines.firstPort + 2003)", on: 2)
    #expect(stray.status == 1 && stray.text.contains("belongs to another cluster"), "\(stray.text)")
  }
}
