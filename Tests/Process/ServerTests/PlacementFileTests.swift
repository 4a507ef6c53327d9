import Foundation
import PlacementRules
import Schema
import Server
import Testing

@Suite("Files that say where data lies")
struct PlacementFileTests {
  private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../../cluster")

  @Test(
    "Each file that comes with Apus fits the topology of its name",
    arguments: [
      ("one-zone", "survives the loss of any one node"), ("three-zones", "survives the loss of any one node, zone"),
      ("three-regions", "survives the loss of any one node, zone, region"),
      ("two-clouds", "survives the loss of any one node, zone"),
      ("eu-and-us", "survives the loss of any one node, zone"),
    ])
  func fits(name: String, survival: String) throws {
    func text(_ folder: String) throws -> String {
      try String(contentsOf: Self.folder.appending(path: "\(folder)/\(name).yaml"), encoding: .utf8)
    }
    let file = try PlacementFile(yaml: try text("placement"), named: name)
    let lines = try file.survival(on: try Topology(yaml: try text("topologies"), named: name))
    #expect(!lines.isEmpty && lines.allSatisfy { $0.hasSuffix(survival) }, "\(lines)")
  }

  @Test("A name that SQL would cut is refused", arguments: [63, 64])
  func longName(count: Int) {
    let text = "tablespaces: {\(String(repeating: "x", count: count)): {survive: zone}}"
    #expect(((try? PlacementFile(yaml: text, named: "f")) == nil) == (count == 64))
  }

  @Test("What is written is read as the same")
  func isWrittenAndRead() throws {
    let text = """
      cluster:
        survive: zone
        regions: [eu-west-1, aws.us-east-1]
        read_replica_placement:
          num_replicas: 1
          placement_blocks:
            - {cloud: aws, region: us-east-1, zone: "*", min_num_replicas: 1}
      tablespaces:
        "a b":
          num_replicas: 3
          placement_blocks:
            - {cloud: aws, region: "1", zone: "*", min_num_replicas: 1, max_num_replicas: 3, leader_preference: 1}
        plain:
          num_replicas: 5
          backup_destination: "/backups"
          export_common_shares: "on"
      tables:
        public.t: plain
        "o'k.\\"x\\"": "a b"
        public.u: {"by": "country", "a b": ["DE", "7"], "otherwise": "plain"}
        public.v: {"with": ["a", "b"]}
        public.w: {"by": "writer"}
      databases:
        shop:
          tables:
            public.t: "a b"

      """
    let file = try PlacementFile(yaml: text, named: "f")
    #expect(file.yaml() == text)
    #expect(file.tables.map(\.name) == ["public.t", #"o'k."x""#, "public.t"])
    let named = try PlacementFile(yaml: file.yaml(for: "other"), named: "f", database: "other")
    #expect(named.tables.map(\.database) == [nil, nil, "shop"])
  }

  @Test(
    "A list is read as its writer means it, or refused",
    arguments: [
      ("[DE, Österreich, 007, de-AT]", ["DE", "Österreich", "007", "de-AT"]),
      (#"["New York", 'a; b']"#, ["New York", "a; b"]),
      ("DE", ["DE"]), ("[DE,\u{a0}FR]", nil), ("[“DE”, “FR”]", nil), ("[DE; FR]", nil), ("DE FR", nil),
      ("[DE FR, IT]", nil), ("[DE，FR]", nil), ("DE|FR", nil), ("[DE\u{200b}]", nil), ("(DE)", nil),
    ] as [(String, [String]?)])
  func lists(text: String, values: [String]?) {
    let yaml = "tablespaces: {eu: {survive: zone}}\ntables: {t: {by: c, eu: \(text), otherwise: pg_default}}"
    let read = (try? PlacementFile(yaml: yaml, named: "f"))?.regionalTables.first?.placement
    #expect(read == values.map { .column("c", values: ["eu": $0], otherwise: "pg_default") })
  }

  @Test(
    "An error says where it is",
    arguments: [
      ("", "f is empty"),
      (
        "tabels: {}",
        "f, line 1, column 1: there is no field \"tabels\"; it may be cluster, tablespaces, tables, databases"
      ),
      ("cluster: {survive: node}", "f, line 1, column 20: survive must be zone, region or cloud, not \"node\""),
      (
        "cluster: {regions: eu}",
        "f, line 1, column 20: regions needs survive beside it, which is zone, region or cloud"
      ),
      (
        "cluster: {survive: zone, num_replicas: 3}",
        "f, line 1, column 40: a rule has either survive and regions, or num_replicas and placement_blocks"
      ),
      ("cluster: {survive: zone, regions: [a, a]}", "f, line 1, column 35: regions names a twice"),
      ("tables:\n  t:\n    with: a, b", "f, line 3, column 5: with takes several values as a list: [a, b]"),
      (
        "tables: {t: {with: a, by: b}}",
        "f, line 1, column 13: the placement of a table has either by or with, or prefix_of for Redis keys"
      ),
      (
        #"tables: {t: {prefix_of: key, eu: ["cart:*"], otherwise: us}}"#,
        #"f, line 1, column 13: the prefix "cart:*" is a pattern; write only the beginning of the keys"#
      ),
      (
        #"tables: {"shop\u001fpublic.t": pg_default}"#,
        "f, line 1, column 10: a table of another database stands under `databases: {NAME: {tables: …}}`"
      ),
      ("tablespaces:\n  pg_x: {survive: zone}", "f, line 2, column 3: names that begin with pg_ are the system's"),
      (
        "tablespaces:\n  t: {num_replicas: many}",
        "f, line 2, column 21: t.num_replicas must be a whole number above 0, not \"many\""
      ),
      (
        "tablespaces:\n  t:\n    num_replicas: 3\n    placement_blocks:\n      - {cloud: c, region: r, zone: z, min_num_replicas: 0}",
        "f, line 5, column 58: t.placement_blocks[0].min_num_replicas must be a whole number above 0, not 0"
      ),
      (
        "tablespaces:\n  t:\n    num_replicas: 3\n    placement_blocks:\n      - {cloud: c, region: r, min_num_replicas: 1}",
        "f, line 5, column 9: t.placement_blocks[0].zone is missing. Write \"*\" where any zone will do."
      ),
      (
        "tablespaces: {t: {num_replicas: 3}}\ntables: {a: b}",
        "f, line 2, column 13: there is no tablespace \"b\" in this file"
      ),
    ])
  func saysWhere(text: String, message: String) {
    let error = #expect(throws: ConfigurationError.self) { try PlacementFile(yaml: text, named: "f") }
    #expect(error?.description == message)
  }

  @Test(
    "An error of YAML itself has its line and column, and says what an asterisk needs",
    arguments: [
      ("cluster:\n  - {", "f, line 3, column 1: "), ("cluster:\n  zone: *", "f, line 2, column "),
      ("cluster: {}\ncluster: {}", "f, line 1, column 1: cluster is given twice"),
    ])
  func saysWhereNoYAMLIs(text: String, beginning: String) {
    let error = #expect(throws: ConfigurationError.self) { try PlacementFile(yaml: text, named: "f") }
    #expect(error?.description.hasPrefix(beginning) == true, "\(String(describing: error))")
    #expect(!text.contains("*") || error?.description.hasSuffix("an asterisk needs quotes: \"*\"") == true)
  }

  @Test("A rule that a topology cannot keep is refused with its place in the file")
  func refusesTheImpossible() throws {
    let file = try PlacementFile(yaml: "cluster:\n  survive: region", named: "f")
    let topology = try Topology(yaml: "nodes:\n  - {cloud: a, region: b, zone: c}", named: "t")
    let error = #expect(throws: ConfigurationError.self) { try file.survival(on: topology) }
    #expect(
      error?.description
        == "f, line 2, column 3: the rule cannot be kept: 3 replicas need as many nodes, and the cluster has 1 node")
  }
}
