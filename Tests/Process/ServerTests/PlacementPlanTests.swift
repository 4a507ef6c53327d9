import Foundation
import Keys
import PlacementRules
import Server
import Testing

@Suite("What a placement file would change")
struct PlacementPlanTests {
  private static func plan(_ yaml: String, _ status: StatusDocument) throws -> PlacementPlan {
    try PlacementPlan(try PlacementFile(yaml: yaml, named: "f"), for: status)
  }

  @Test("A table moves with its replicas, and what it survives meanwhile is what both places survive")
  func movesTables() throws {
    let status = try SampleStatus.document(
      SampleStatus.euAndUS, tablespaces: [("eu", ["survive": "zone", "regions": "eu"])],
      tables: [("users", "eu", [1, 2, 3]), ("notes", "pg_default", [])])
    let plan = try Self.plan(
      """
      tablespaces:
        eu: {survive: zone, regions: eu}
        us: {survive: zone, regions: us}
      tables: {users: us, orders: eu}
      """, status)
    #expect(
      plan.changes.flatMap(\.statements) == [
        "CREATE TABLESPACE \"us\" WITH (survive = 'zone', regions = 'us')",
        "ALTER TABLE \"public\".\"users\" SET TABLESPACE \"us\"",
      ])
    let move = try #require(plan.moves.first { $0.tablet == TabletID(3) })
    #expect(move.bytesToCopy == 3000)
    #expect(move.added.map(\.rawValue) == [4, 5, 6] && move.removed.map(\.rawValue) == [1, 2, 3])
    let users = try #require(plan.tables.first { $0.table == "public.users" })
    #expect(users.tablespace == "us" && users.meanwhile == [.node, .zone] && users.afterwards == [.node, .zone])
    #expect(plan.absentTables.map(\.name) == ["orders"] && plan.separations.isEmpty)
    #expect(plan.rules == ["us": "3 replicas, at least 1 in *.us.*; survives the loss of any one zone"])
  }

  @Test("A table that shares its tablet is split from it")
  func separatesTables() throws {
    let status = try SampleStatus.document(SampleStatus.euAndUS, tables: [("notes", "pg_default", [])])
    let plan = try Self.plan("tablespaces: {us: {survive: zone, regions: us}}\ntables: {notes: us}", status)
    let copy = try #require(plan.separations.first)
    #expect(copy.table == "public.notes" && copy.bytesMax == 3000)
    #expect(copy.nodes == [[NodeID(4), NodeID(5), NodeID(6)]])
  }

  @Test("A global table gets its tablespace", arguments: ["", "tablespaces: {pg_reference: {survive: zone}}\n"])
  func declaresGlobalTables(rule: String) throws {
    let status = try SampleStatus.document(SampleStatus.euAndUS, tables: [("notes", "pg_default", [])])
    let statements = try Self.plan(rule + "tables: {notes: pg_reference}", status).changes.flatMap(\.statements)
    try #require(statements.count == 2)
    #expect(statements[0].hasSuffix(#"read_replica_placement = '{"num_replicas": "all"}')"#))
    #expect(statements[1] == #"ALTER TABLE "public"."notes" SET TABLESPACE "pg_reference""#)
  }

  @Test("Applied, a file changes nothing")
  func isIdempotent() throws {
    let status = try SampleStatus.document(
      SampleStatus.euAndUS,
      tablespaces: [
        (
          "eu",
          [
            "replica_placement":
              #"{"num_replicas":1,"placement_blocks":[{"cloud":"aws","region":"eu","zone":"*","min_num_replicas":1}]}"#
          ]
        )
      ], tables: [("users", "eu", [2])], shared: [4, 5, 1])
    #expect(try PlacementPlan(status.file, for: status).isDone)
    let plan = try Self.plan(status.file.yaml(), status)
    #expect(plan.isDone && plan.tables.first?.now == [], "\(status.file.yaml())")
  }

  @Test("A rule in words takes the place of one in blocks, and regions go before the rest is set")
  func changesTablespaces() throws {
    let status = try SampleStatus.document(
      ["c.x.a", "c.y.a", "c.z.a"], tablespaces: [("t", ["survive": "zone", "regions": "x, y, z"])], tables: [])
    #expect(
      try Self.plan("tablespaces: {t: {survive: region}}", status).changes.flatMap(\.statements) == [
        "ALTER TABLESPACE \"t\" RESET (regions)", "ALTER TABLESPACE \"t\" SET (survive = 'region')",
      ])
    #expect(
      try Self.plan("tablespaces: {t: {num_replicas: 1}}\ncluster: {num_replicas: 1}", status).changes.flatMap(
        \.statements) == [
          #"ALTER TABLESPACE "pg_default" SET (replica_placement = '{"num_replicas": 1}')"#,
          #"ALTER TABLESPACE "t" SET (replica_placement = '{"num_replicas": 1}')"#,
        ])
  }

  @Test("A rule that the nodes cannot keep is refused before anything is changed")
  func refusesTheImpossible() throws {
    let status = try SampleStatus.document(["c.x.a", "c.x.b", "c.x.c"], tables: [])
    let error = #expect(throws: ConfigurationError.self) {
      try Self.plan("cluster: {survive: zone}\ntablespaces:\n  t: {survive: region}", status)
    }
    #expect(error?.description.hasPrefix("f, line 3, column 6: the rule of tablespace \"t\" cannot be kept: ") == true)
  }

  @Test("An explanation names the rule for each replica")
  func explains() throws {
    let status = try SampleStatus.document(
      SampleStatus.euAndUS, tablespaces: [("eu", ["survive": "zone", "regions": "eu"])],
      tables: [("users", "eu", [1, 2, 4])])
    let explanation = try #require(
      status.relation(named: "users", in: nil).flatMap { PlacementExplanation(of: $0, in: status) })
    #expect(explanation.rule == "3 replicas, at least 1 in *.eu.*; survives the loss of any one zone")
    #expect(explanation.replicas.map(\.role) == ["leader", "follower", "follower"])
    #expect(
      explanation.replicas.map(\.reason) == [
        "at least 1 in *.eu.*", "at least 1 in *.eu.*", "its rule allows no replica here; moves to node 3",
      ])
    #expect(status.relation(named: "users", in: "other") == nil)
  }

  // MARK: The audit

  private static func folder(_ node: Int, _ place: String, _ tablets: [Int: Bool], spilled: [Int] = []) throws
    -> FolderDocument
  {
    let names = place.split(separator: ".").map(String.init)
    let document: [String: Any] = [
      "node": node, "cloud": names[0], "region": names[1], "zone": names[2],
      "untrimmed": [Int](), "spillFiles": spilled.map { ["name": "1", "bytes": 7, "tablets": [$0]] as [String: Any] },
      "tablets": tablets.map { id, hasStore -> [String: Any] in
        ["id": id, "logSegments": 1, "stores": hasStore ? [["name": "store-1", "bytes": 7] as [String: Any]] : []]
      },
    ]
    return try JSONDecoder().decode(FolderDocument.self, from: JSONSerialization.data(withJSONObject: document))
  }

  @Test("Rows that a table had in a shared tablet are found where its new rule forbids them")
  func auditsFormerRows() throws {
    let places = ["c.eu.a", "c.eu.b", "c.us.a"]
    let status = try SampleStatus.document(
      places, tablespaces: [("eu", ["replica_placement": Self.oneInEurope])], tables: [("users", "eu", [1])],
      former: ["users"])
    let folders = try (1...3).map { try Self.folder($0, places[$0 - 1], $0 == 1 ? [2: true, 3: true] : [2: true]) }
    let audit = PlacementAudit(status, folders: folders)
    #expect(audit.isGood && audit.findings.map { "\($0.node) \($0.kind)" } == ["3 leftOver"], "\(audit.findings)")
  }

  @Test("An audit finds spill files, and tables in shared tablets, where their rule forbids their rows")
  func auditsOtherRows() throws {
    let places = ["c.eu.a", "c.eu.b", "c.us.a"]
    let status = try SampleStatus.document(
      places, tablespaces: [("eu", ["replica_placement": Self.oneInEurope])],
      tables: [("users", "eu", [1]), ("notes", "eu", [])])
    let folders = try (1...3).map {
      try Self.folder($0, places[$0 - 1], $0 == 1 ? [2: true, 3: true] : [2: true], spilled: [3])
    }
    let audit = PlacementAudit(status, folders: folders)
    #expect(audit.findings.map { "\($0.node) \($0.kind) \($0.tablet ?? 0)" } == ["3 forbidden 2", "3 forbidden 3"])
    #expect(try audit.spillFileCount == 3 && !PlacementPlan(nil, for: status).isDone)
  }

  private static let oneInEurope =
    #"{"num_replicas":1,"placement_blocks":[{"cloud":"c","region":"eu","zone":"*","min_num_replicas":1}]}"#

  @Test("An audit finds what is where it must not be, is not where it should be, or was left")
  func audits() throws {
    let places = SampleStatus.euAndUS
    let status = try SampleStatus.document(
      places, tablespaces: [("eu", ["survive": "zone", "regions": "eu"])], tables: [("users", "eu", [1, 2, 3])])
    var folders = try (1...6).map { node in
      try Self.folder(node, places[node - 1], node <= 3 ? [1: true, 2: true, 3: true] : [1: true])
    }
    let good = PlacementAudit(status, folders: folders)
    #expect(good.isGood && good.goodCount == 6 && good.findings.isEmpty, "\(good.findings)")
    // Its log still has what it had of a tablet that went.
    folders[3] = try Self.folder(4, places[3], [3: false])
    let left = PlacementAudit(status, folders: folders)
    #expect(left.isGood && left.findings.map(\.kind) == [.leftOver])
    folders[1] = try Self.folder(2, places[1], [2: true])
    folders[3] = try Self.folder(4, places[3], [3: true])
    folders.removeLast()
    let bad = PlacementAudit(status, folders: folders)
    #expect(!bad.isGood)
    #expect(bad.findings.map { "\($0.node) \($0.kind)" } == ["2 missing", "4 forbidden", "6 notAudited"])
  }
}
