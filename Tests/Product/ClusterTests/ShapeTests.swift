import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// One node with the extension `postgis`.
private struct ShapeNode {
  let cluster: LocalCluster
  let sql: PostgresConnection
  let process: Int32

  static let memoryMebibytes = 96

  static func with(_ name: String, _ body: (ShapeNode) throws -> Void) throws {
    var cluster = try SharedCluster.scratch(name)
    cluster.nodes = 1
    cluster.environment["APUS_MEMORY_MIB"] = "\(memoryMebibytes)"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let sql = try PostgresConnection(cluster.targets[0])
    try sql.execute("CREATE EXTENSION postgis", timeout: .seconds(300))
    try body(ShapeNode(cluster: cluster, sql: sql, process: try #require(cluster.processID(of: 1))))
  }

  /// The first value, or the SQLSTATE.
  static func answer(_ query: String, at target: PostgresConnection.Target) -> String? {
    do throws(PostgresError) {
      return try PostgresConnection(target).execute(query, timeout: .seconds(120)).rows.first?.first ?? nil
    } catch {
      return error.sqlState
    }
  }

  func answer(_ query: String) -> String? { Self.answer(query, at: cluster.targets[0]) }

  static func status(of process: Int32) -> String {
    (try? String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8)) ?? ""
  }

  static func helpers(of node: Int32) throws -> [Int32] {
    try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap { Int32($0) }.filter {
      let status = status(of: $0)
      return status.contains("\tapus-shapes\n") && status.contains("\nPPid:\t\(node)\n")
    }
  }

  func peakMebibytes() throws -> Int {
    let kibibytes = Self.status(of: process).firstMatch(of: /VmHWM:\s*(\d+)/).flatMap { Int($0.1) }
    return try #require(kibibytes) >> 10
  }

  /// Runs a query, and calls `interrupt` with the helper that is started for it.
  func answer(_ query: String, interrupt: @escaping @Sendable (Int32) -> Void) throws -> String? {
    try Wait.until("earlier helpers have ended") { try Self.helpers(of: process).isEmpty }
    return try onThreads([true, false]) { [target = cluster.targets[0], process] asks -> String? in
      if asks { return Self.answer(query, at: target) }
      try Wait.until("a helper runs", seconds: 120) { try !Self.helpers(of: process).isEmpty }
      try Self.helpers(of: process).forEach(interrupt)
      return nil
    }[0]
  }
}

extension ClusterTests {
  @Test("A helper that constructs shapes fails only its statement, has nothing of its node, and ends with it")
  func shapeHelper() throws {
    try ShapeNode.with("shape-helper") { node in
      // GEOS 3.11 never finishes the first one, and crashes on the second.
      let endless = "MULTIPOINT(1 1e-09,1 2,1e-15 3,1e-15 3.000000001,0 3.000000000000001)"
      let fatal = "MULTIPOINT(1000 1000000,0.2 1000,0 1,0.2 10,3 1000000)"
      try node.sql.execute("CREATE TABLE places (k int PRIMARY KEY, g geometry)")
      try node.sql.execute("INSERT INTO places VALUES (1, '\(endless)'), (2, '\(fatal)')")
      let slow = [
        "SELECT ST_ConcaveHull('\(endless)', 0)",
        "SELECT k FROM places WHERE k = 1 AND ST_Area(ST_ConcaveHull(g, 0)) > 0",
        "UPDATE places SET g = ST_ConcaveHull(g, 0) WHERE k = 1",
      ]
      for query in slow {
        #expect(node.answer("SET statement_timeout = '300ms'; \(query)") == "57014", "\(query)")
        #expect(try node.answer(query) { kill($0, SIGKILL) } == "38000", "\(query)")
      }
      #expect(node.answer("SELECT k FROM places WHERE k = 2 AND ST_Area(ST_ConcaveHull(g, 0)) > 0") == "38000")

      for _ in 0..<2 {
        #expect(node.answer("SELECT ST_AsText(ST_Centroid('LINESTRING(0 0,2 4)'::geometry))") == "POINT(1 2)")
        let idle = try #require(ShapeNode.helpers(of: node.process).first)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "/proc/\(idle)/fd").sorted() == ["0", "1", "2"])
        #expect(try !String(contentsOfFile: "/proc/\(idle)/environ", encoding: .utf8).contains("APUS_"))
        kill(idle, SIGKILL)
      }

      _ = try node.answer(slow[0]) { [process = node.process] helper in
        kill(process, SIGKILL)
        #expect(throws: Never.self) {
          try Wait.until("the helper has ended") { !ShapeNode.status(of: helper).contains("VmRSS") }
        }
      }
    }
  }

  @Test("Shapes stay within the node's memory, and a redefined reference system is refused")
  func shapeLimits() throws {
    try ShapeNode.with("shape-limits") { node in
      let line = "ST_Segmentize('LINESTRING(0 0,1 0)'::geometry, 1e-5)"
      let zigzag = "(SELECT ST_MakeLine(ST_Point(n, n % 2 * 2000)) AS g FROM generate_series(1, 2000) n) s"
      let cap = try node.peakMebibytes() + 2 * ShapeNode.memoryMebibytes
      for query in [
        "DO $$ DECLARE g geometry := \(line); BEGIN FOR i IN 1..9 LOOP g := ST_Collect(g, g); END LOOP; END $$",
        "SELECT ST_SRID(ST_GeomFromText('MULTIPOINT(' || repeat('0 0,', 4000000) || '0 0)'))",
        #"SELECT ST_SRID(ST_GeomFromGeoJSON('{"type":"MultiPoint","coordinates":[' || repeat('[0,0],', 2000000) || '[0,0]]}'))"#,
        "SELECT length(ST_AsGML(2, ST_Points(\(line)), 15, 0, repeat('x', 1000)))",
        "SELECT npoints((repeat('0,0,', 4000000) || '0,0')::polygon)",
        // Four million crossings, which only the helper holds.
        "SELECT ST_NPoints(ST_Union(g, ST_FlipCoordinates(g))) FROM \(zigzag)",
      ] {
        #expect(node.answer(query) == "53200", "\(query)")
        let peak = try node.peakMebibytes()
        try #require(peak <= cap, "\(query)")
      }

      let rows =
        "FROM (SELECT ST_Segmentize(ST_MakeEnvelope(0, 0, 9, 1 + n % 2), 0.1) AS g FROM generate_series(1, 600) n) s"
      for (value, answer) in [
        ("ST_Extent(g)", "BOX(0 0,9 2)"), ("ST_3DExtent(g)", "BOX3D(0 0 0,9 2 0)"), ("ST_Area(ST_MemUnion(g))", "18"),
      ] {
        try node.sql.execute("SET work_mem = '256kB'")
        #expect(try node.sql.execute("SELECT \(value) \(rows)", timeout: .seconds(120)).rows == [[answer]])
      }

      for change in ["auth_name = NULL", "auth_srid = 3857"] {
        #expect(node.answer("UPDATE spatial_ref_sys SET \(change) WHERE srid = 32632") == "23514")
      }
      #expect(node.answer("UPDATE spatial_ref_sys SET srtext = '' WHERE srid = 32632 RETURNING srid") == "32632")
      #expect(node.answer("INSERT INTO spatial_ref_sys (srid) VALUES (990000) RETURNING srid") == "990000")
    }
  }
}
