import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension BranchTests {
  @Test("Placed rows go to their tablespace's destination, and a branch links them and undoes their drop")
  func placedRows() throws {
    let cluster = try SharedCluster.scratch("placed-backups")
    try cluster.start()
    defer { _ = try? cluster.destroy() }
    let (main, apart) = (cluster.directory.path + "/main", cluster.directory.path + "/apart")
    func run(_ sql: String, in database: String = "apus") throws -> [[String?]] {
      var target = cluster.targets[0]
      target.database = database
      return try PostgresConnection(target).execute(sql, timeout: .seconds(120)).rows
    }
    @discardableResult
    func apus(_ arguments: String..., status: Int32 = 0) throws -> String {
      let output = try Program.run(cluster.binary.path, arguments + ["--port", "\(cluster.sqlPort)"])
      #expect(output.status == status, "\(arguments): \(output.text)")
      return output.text
    }
    func files(_ directory: String) throws -> [String] {
      try FileManager.default.contentsOfDirectory(atPath: directory).sorted()
    }
    func find(_ directory: String, _ conditions: String...) throws -> String {
      try Program.run("/usr/bin/find", [directory, "-ignore_readdir_race"] + conditions).text
    }
    let rule =
      #"{"num_replicas": 3, "placement_blocks": [{"cloud": "local", "region": "local", "zone": "*", "min_num_replicas": 3}]}"#
    _ = try run("CREATE TABLESPACE here WITH (replica_placement = '\(rule)', backup_destination = '\(apart)')")
    for sql in [
      "CREATE EXTENSION pgcrypto", "CREATE TABLE plain AS SELECT 1 id, 'pg_class'::regclass relation",
      "CREATE TABLE placed (id int PRIMARY KEY, noise bytea) TABLESPACE here SPLIT AT VALUES ((3000))",
      "INSERT INTO placed SELECT i, gen_random_bytes(1000) FROM generate_series(1, 6000) i",
      "CREATE TABLE sharing (id int PRIMARY KEY, noise bytea) TABLESPACE here", "INSERT INTO sharing TABLE placed",
    ] { _ = try run(sql) }
    let digest = "SELECT count(*), md5(string_agg(md5(noise), '' ORDER BY id)) FROM placed"
    let rows = try run(digest)

    // A backup without its manifest was interrupted. The destination also has a file of another cluster.
    try apus("backup", "create", "--to", main)
    let interrupted = try files(main + "/manifests")[0]
    try FileManager.default.removeItem(atPath: "\(main)/manifests/\(interrupted)")
    let foreign = "19700101T000000Z-1000-full-n1.0.0"
    #expect(FileManager.default.createFile(atPath: "\(apart)/placed/\(foreign)", contents: Data()))
    try apus("backup", "create", "--to", main)
    #expect(try (files(main + "/data") + files(apart + "/placed")).allSatisfy { !$0.hasPrefix(interrupted) })
    #expect(try files(apart + "/placed").contains(foreign))
    #expect(try find(main, "-size", "+500k").isEmpty && !find(apart, "-size", "+500k").isEmpty)
    // The destination serves as a repository, too. A backup whose chain lacks a file is full.
    try apus("backup", "create", "--to", apart)
    let damaged = try files(apart + "/data").last ?? ""
    try FileManager.default.removeItem(atPath: "\(apart)/data/\(damaged)")
    #expect(try apus("backup", "create", "--to", apart).contains("lack data/\(damaged), so this one is full"))
    #expect(throws: (any Error).self) {
      try run("ALTER TABLESPACE here SET (backup_destination = 's3://key:secret@bucket')")
    }
    #expect(try !apus("restore", "--from", main, "--only", "apus", "--as", "restored").contains("keeps the OIDs"))
    let warning = try apus("restore", "--from", main, "--table", "plain", "--as", "alone")
    #expect(warning.contains("column \"relation\" of \"alone\" keeps the OIDs of objects that were not restored"))
    #expect(try run(digest, in: "restored") == rows)

    // The audit waits until the catalog has erased what the new rule asks for.
    try apus("placement", "audit")
    let time = try #require(try run("SELECT clock_timestamp()")[0][0])
    _ = try run("DROP TABLE placed")
    #expect(try !apus("placement", "audit").contains("not in the catalog"))
    for name in ["first", "before"] {
      try apus("branch", "create", name, "--time", time)
      try apus("placement", "audit")
    }
    #expect(try run(digest, in: "before") == rows)
    let linkedCount = try find(cluster.directory.path, "-name", "linked").split(separator: "\n").count
    #expect(linkedCount == 18, "two branches have three tablets on each of three nodes")

    #expect(try apus("branch", "diff", "before", "--from", "first") == "no differences\n")
    for sql in [
      "ALTER TABLE plain ENABLE ROW LEVEL SECURITY", "GRANT SELECT ON plain TO public",
      "COMMENT ON COLUMN plain.id IS 'one'",
      "CREATE EXTENSION citext", "CREATE SEQUENCE s INCREMENT 7",
    ] { _ = try run(sql, in: "before") }
    let differences = try apus("branch", "diff", "before", "--from", "first", status: 1)
    for text in [
      "ROW LEVEL SECURITY", "=r/apus", "comment on public.plain.id 'one'", "extension citext", "INCREMENT 7",
    ] {
      #expect(differences.contains(text), "\(differences)")
    }

    // Linked files of the tablespace may have the rows of its other tables, so they do not leave it.
    _ = try run("ALTER TABLE sharing SET TABLESPACE pg_default", in: "before")
    try Wait.until("the linked stores are erased", seconds: 60) {
      try find(cluster.directory.path, "-name", "linked").split(separator: "\n").count == linkedCount - 3
    }
    #expect(try run(digest.replacing("placed", with: "sharing"), in: "before") == rows)
  }
}
