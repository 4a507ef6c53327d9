import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Operators say where data lies, and see that it does.
extension ClusterTests {
  @Test("A placement file is planned, applied, shown, explained and audited")
  func placementFile() throws {
    let cluster = try SharedCluster.running()
    let connection = try PostgresConnection(.init(port: cluster.sqlPort))
    try connection.execute("DROP TABLE IF EXISTS placed; CREATE TABLE placed (id int PRIMARY KEY, v text UNIQUE)")
    try connection.execute("INSERT INTO placed SELECT n, 'v' || n FROM generate_series(1, 100) n")
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("apus-placement-\(UUID().uuidString).yaml")
    defer { try? FileManager.default.removeItem(at: file) }
    func write(_ zone: String) throws {
      let block = "{cloud: local, region: local, zone: \(zone), min_num_replicas: 1}"
      let text = "tablespaces:\n  zone_x: {num_replicas: 1, placement_blocks: [\(block)]}\ntables: {placed: zone_x}\n"
      try Data(text.utf8).write(to: file)
    }

    try write("b")
    let plan = try cluster.apus("placement", "plan", file.path)
    #expect(
      plan.status == 0 && plan.text.contains("ALTER TABLE \"public\".\"placed\" SET TABLESPACE \"zone_x\";"),
      "\(plan.text)")
    // The second time there is nothing to do; then replicas move to another zone.
    for zone in ["b", "b", "c"] {
      try write(zone)
      let applied = try cluster.apus("placement", "apply", file.path)
      #expect(applied.status == 0 && applied.text.contains("everything is where"), "\(applied.text)")
    }
    let places = try connection.execute("SELECT DISTINCT places FROM sys.tablets WHERE table_name LIKE 'placed%'")
    #expect(places.rows == [["local.local.c"]])
    #expect(try connection.execute("SELECT count(*) FROM placed WHERE v > ''").rows == [["100"]])
    let shown = try cluster.apus("placement", "show")
    #expect(shown.text.contains("  public.placed: zone_x\n"), "\(shown.text)")
    let explained = try cluster.apus("placement", "explain", "placed")
    #expect(explained.status == 0 && explained.text.contains("at least 1 in local.local.c"), "\(explained.text)")
    let audit = try cluster.apus("placement", "audit")
    #expect(audit.status == 0, "\(audit.text)")

    try write("nowhere")
    let refused = try cluster.apus("placement", "apply", file.path)
    #expect(
      refused.status == 1 && refused.text.contains("line 2, column 11: the rule of tablespace"), "\(refused.text)")
    try connection.execute("DROP TABLE placed")
    try connection.execute("DROP TABLESPACE zone_x")
  }

  @Test("`placement apply` places the tables of the database that it is given, and fails where it leaves rows behind")
  func placementInDatabase() throws {
    let cluster = try SharedCluster.running()
    let first = try PostgresConnection(.init(port: cluster.sqlPort))
    try first.execute("CREATE DATABASE placed_shop")
    var target = PostgresConnection.Target(port: cluster.sqlPort)
    target.database = "placed_shop"
    let shop = try PostgresConnection(target)
    try shop.execute(
      "CREATE TABLE a (); CREATE TABLE b (); CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT"
    )
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("apus-placement-\(UUID().uuidString).yaml")
    defer { try? FileManager.default.removeItem(at: file) }
    for (text, database, status, said) in [
      ("tables: {a: shop_x}", "apus", 1, "there is no table a in database apus"),
      ("tables: {a: shop_x}", "placed_shop", 0, #"ALTER TABLE "public"."a""#),
      ("databases: {placed_shop: {tables: {b: shop_x}}}", "apus", 0, #"ALTER TABLE "public"."b""#),
      ("tables: {p: shop_x}", "placed_shop", 1, "name public.p1 too"),
      ("tables: {a: shop_x, public.a: pg_default}", "placed_shop", 1, "is given twice"),
    ] {
      try Data("tablespaces: {shop_x: {survive: zone}}\n\(text)".utf8).write(to: file)
      let applied = try cluster.apus("placement", "apply", "--no-wait", file.path, "-d", database)
      #expect(applied.status == status && applied.text.contains(said), "\(text): \(applied.text)")
    }
    #expect(
      try shop.execute("SELECT tablename FROM pg_tables WHERE tablespace = 'shop_x' ORDER BY 1").rows == [["a"], ["b"]])
    #expect(
      try cluster.apus("placement", "explain", "b", "-d", "placed_shop").text.contains("placed_shop.public.b lies in"))
    try first.execute("DROP DATABASE placed_shop WITH (FORCE)")
    try first.execute("DROP TABLESPACE shop_x")
  }

  @Test("What `placement show` writes brings tables of any name back to their tablespaces")
  func placementOfOddNames() throws {
    let cluster = try SharedCluster.running()
    let connection = try PostgresConnection(.init(port: cluster.sqlPort))
    func quoted(_ name: String) -> String {
      "U&\"" + name.unicodeScalars.map { String(format: "\\+%06X", $0.value) }.joined() + "\""
    }
    let space = quoted("s'\u{301}\"\u{301}\r\n\u{85} #")
    let schemas = ["odd", "odd.x", "\"odd"].map(quoted)
    let names = ["\"\u{301}; --", "a\r\nb\\", "\u{7f}\u{2028}\u{feff}", "x.t", "t", "<<", "e\u{301}"]
    let tables = names.map { "\(schemas[0]).\(quoted($0))" } + schemas.dropFirst().map { "\($0).t" }
    // It differs from one of the others only in its bytes, and stays where it is.
    let twin = "\(schemas[0]).\(quoted("\u{e9}"))"
    func create(_ tablespace: String) throws {
      for schema in schemas { try connection.execute("CREATE SCHEMA \(schema)") }
      try connection.execute("CREATE TABLE \(twin) (k int)")
      for table in tables { try connection.execute("CREATE TABLE \(table) (k int) TABLESPACE \(tablespace)") }
    }
    func drop() throws {
      try connection.execute("DROP SCHEMA \(schemas.joined(separator: ", ")) CASCADE")
      try connection.execute("DROP TABLESPACE \(space)")
    }
    try connection.execute("CREATE TABLESPACE \(space) WITH (survive = 'zone')")
    try create(space)
    let shown = try cluster.apus("placement", "show").text
    try drop()

    try create("pg_default")
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("apus-placement-\(UUID().uuidString).yaml")
    defer { try? FileManager.default.removeItem(at: file) }
    try Data(shown.utf8).write(to: file)
    let applied = try cluster.apus("placement", "apply", "--no-wait", file.path)
    #expect(applied.status == 0, "\(applied.text)")
    #expect(Array(try cluster.apus("placement", "show").text.utf8) == Array(shown.utf8))
    let count = try connection.execute("SELECT relations FROM sys.tablespaces WHERE tablespace_name LIKE 's''%'")
    #expect(count.rows == [["\(tables.count)"]])
    try drop()
  }

  @Test("The cluster's page shows what its JSON says, and takes nothing from elsewhere")
  func clusterPage() throws {
    let cluster = try SharedCluster.running()
    /// The body of an answer.
    func get(_ path: String) throws -> String {
      let answer = try Wire.http(cluster.sqlPort + 3001, path)
      return try #require(answer.range(of: "\r\n\r\n").map { String(answer[$0.upperBound...]) })
    }
    let page = try get("")
    #expect(page.hasPrefix("<!DOCTYPE html>") && page.contains(#"src="console/main.js""#) && !page.contains("//"))
    #expect(try Wire.http(cluster.sqlPort + 3001, "").lowercased().contains("content-security-policy: default-src"))
    let json = try JSONSerialization.jsonObject(with: Data(try get("cluster").utf8)) as? [String: Any]
    let figures = try #require(json)
    let regions = try #require(figures["regions"] as? [[String: Any]])
    #expect(regions.count == 1 && (regions[0]["zones"] as? [Any])?.count == 3)
    for name in ["alarms", "moves", "tablespaces", "tables", "tablets", "bytes"] {
      #expect(figures[name] != nil, "\(name)")
    }
  }
}
