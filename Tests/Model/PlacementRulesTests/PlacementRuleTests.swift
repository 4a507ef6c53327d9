import PlacementRules
import Testing
import Values

@Suite("A placement rule as JSON")
struct PlacementRuleTests {
  @Test("A rule in YugabyteDB's words is taken to the letter")
  func isRead() throws {
    let rule = try PlacementRule(
      json: """
        {"num_replicas": 3, "placement_blocks": [
          {"cloud": "aws", "region": "eu-west-1", "zone": "eu-west-1a", "min_num_replicas": 1, "leader_preference": 1},
          {"cloud": "aws", "region": "eu-west-1", "zone": "*", "min_num_replicas": 1, "max_num_replicas": 2}]}
        """)
    #expect(
      rule
        == PlacementRule(
          replicaCount: 3,
          blocks: [
            PlacementBlock(
              cloud: "aws", region: "eu-west-1", zone: "eu-west-1a", replicasMin: 1, leaderPreference: 1),
            PlacementBlock(cloud: "aws", region: "eu-west-1", zone: nil, replicasMin: 1, replicasMax: 2),
          ]))
    #expect(try PlacementRule(json: #"{"num_replicas": 5}"#) == PlacementRule(replicaCount: 5))
  }

  private static let block = #""cloud": "c", "region": "r", "zone": "z""#

  @Test(
    "An error names the field that is wrong",
    arguments: [
      ("[]", "replica_placement must be a JSON object, not array []"),
      ("{}", "replica_placement.num_replicas is missing"),
      (#"{"num_replicas": "3"}"#, #"replica_placement.num_replicas must be a whole number above 0, not "3""#),
      (#"{"num_replicas": 0}"#, "replica_placement.num_replicas must be a whole number above 0, not 0"),
      (#"{"num_replicas": 3, "num_replica": 3}"#, #"replica_placement has a field "num_replica", which is not known"#),
      (#"{"num_replicas": 3, "num_replicas": 5}"#, "replica_placement.num_replicas is given twice"),
      (
        #"{"num_replicas": 3, "placement_blocks": {}}"#,
        "replica_placement.placement_blocks must be an array, not object {}"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{"cloud": "c", "region": "r", "min_num_replicas": 1}]}"#,
        "replica_placement.placement_blocks[0].zone is missing"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{"cloud": "c", "region": 7, "zone": "z", "min_num_replicas": 1}]}"#,
        "replica_placement.placement_blocks[0].region must be a name, not 7"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{"cloud": "*", "region": "*", "zone": "*", "min_num_replicas": 1}]}"#,
        #"replica_placement.placement_blocks[0].cloud cannot be "*""#
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{"cloud": "c", "region": "*", "zone": "z", "min_num_replicas": 1}]}"#,
        #"replica_placement.placement_blocks[0].zone must be "*", since region is "*""#
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block)}]}"#,
        "replica_placement.placement_blocks[0].min_num_replicas is missing"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block), "min_num_replicas": 4}]}"#,
        "replica_placement: the min_num_replicas of all placement_blocks are 4 together, num_replicas is 3"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block), "min_num_replicas": 1, "max_num_replicas": 2}]}"#,
        "replica_placement: the max_num_replicas of all placement_blocks are 2 together, num_replicas is 3"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block), "min_num_replicas": 2, "max_num_replicas": 1}]}"#,
        "replica_placement.placement_blocks[0].max_num_replicas is 1, min_num_replicas is 2"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block), "min_num_replicas": 1}, {\#(block), "min_num_replicas": 1}]}"#,
        "replica_placement.placement_blocks[1] names the same place as placement_blocks[0], c.r.z"
      ),
      (
        #"{"num_replicas": 3, "placement_blocks": [{\#(block), "min_num_replicas": 1, "leader_preference": 2}]}"#,
        "replica_placement: a placement block has leader_preference 2, and none has 1"
      ),
    ])
  func isRefused(text: String, message: String) {
    let error = #expect(throws: SQLError.self) { try PlacementRule(json: text) }
    #expect(error?.state == .invalidParameterValue)
    #expect(error?.message == message)
  }

  @Test("Replicas that never vote have a rule of the same form, within the other one")
  func readsReadReplicas() throws {
    let readers = #"{"num_replicas": 2, "placement_blocks": [{\#(Self.block), "min_num_replicas": 1}]}"#
    let rule = try PlacementRule(json: #"{"num_replicas": 3, "read_replica_placement": \#(readers)}"#)
    let block = PlacementBlock(cloud: "c", region: "r", zone: "z", replicasMin: 1)
    #expect(rule.replicaCount == 3 && rule.readers == ReadReplicas(count: 2, blocks: [block]))
    let leading = readers.replacing(#""min_num"#, with: #""leader_preference": 1, "min_num"#)
    let error = #expect(throws: SQLError.self) {
      try PlacementRule(json: #"{"num_replicas": 3, "read_replica_placement": \#(leading)}"#)
    }
    #expect(
      error?.message
        == "replica_placement.read_replica_placement.placement_blocks[0].leader_preference is for replicas that vote: "
        + "a read replica never leads")
  }

  @Test("A rule in words becomes blocks")
  func isReadFromWords() throws {
    #expect(try PlacementRule(survive: "region", regions: nil) == PlacementRule(replicaCount: 3, survives: .region))
    let rule = try PlacementRule(survive: "zone", regions: "eu-west-1, aws.eu-central-1")
    #expect(rule.replicaCount == 3)
    #expect(rule.blocks.map(\.placeName) == ["*.eu-west-1.*", "aws.eu-central-1.*"])
    #expect(try PlacementRule(survive: "region", regions: "a,b,c,d").replicaCount == 5)
    #expect(throws: SQLError.self) { try PlacementRule(survive: "node", regions: nil) }
    #expect(throws: SQLError.self) { try PlacementRule(survive: "zone", regions: "a,,b") }
    #expect(throws: SQLError.self) { try PlacementRule(survive: "zone", regions: "a,a") }
  }

  @Test(
    "What a placement survives",
    arguments: [
      (["c.r.a"], []),
      (["c.r.a", "c.r.b"], []),
      (["c.r.a", "c.r.a", "c.r.b"], [.node]),
      (["c.r.a", "c.r.b", "c.r.c"], [.node, .zone]),
      (["c.r.a", "c.s.a", "c.t.a"], [.node, .zone, .region]),
      (["c.r.a", "d.r.a", "e.r.a"], [.node, .zone, .region, .cloud]),
      (["c.r.a", "c.r.b", "c.s.a", "c.s.b", "c.t.a"], [.node, .zone, .region]),
    ] as [([String], [FailureDomain])])
  func survives(names: [String], domains: [FailureDomain]) {
    let places = names.map { name in
      let parts = name.split(separator: ".").map(String.init)
      return Place(cloud: parts[0], region: parts[1], zone: parts[2])
    }
    #expect(Survival.domains(survivedBy: places) == domains)
  }
}
