/// Where the replicas of a tablet may be, and how many of them where.
///
/// A set of voters satisfies the rule if it has `replicaCount` members on different nodes, each of them can be counted for
/// one block that names its place, every block gets between its least and its greatest number, and the loss of any one
/// domain `survives` leaves a majority.
package struct PlacementRule: Hashable, Sendable {
  package var replicaCount: Int
  /// None: any node will do.
  package var blocks: [PlacementBlock]
  /// The domain of which any single one may fail. Nil: the blocks alone say how replicas are spread.
  package var survives: FailureDomain?
  /// Replicas beside these that never vote.
  package var readers: ReadReplicas?

  package init(replicaCount: Int, blocks: [PlacementBlock] = [], survives: FailureDomain? = nil) {
    self.replicaCount = replicaCount
    self.blocks = blocks
    self.survives = survives
  }

  /// The rule where none was given: as many replicas as there are nodes for, up to the replication factor. Their number is
  /// odd, since an even one survives no more failures.
  package static func anywhere(replicationFactor: Int, nodeCount: Int) -> PlacementRule {
    let count = min(replicationFactor, max(1, nodeCount))
    return PlacementRule(replicaCount: count % 2 == 0 ? count - 1 : count)
  }

  /// Whether a replica that votes may be at a place at all. This is checked wherever a replica is made.
  package func admits(_ place: Place) -> Bool {
    blocks.isEmpty || blocks.contains { $0.matches(place) }
  }

  /// The same of one that never votes, or does.
  package func admits(_ place: Place, asReader: Bool) -> Bool {
    asReader ? readers?.rule.admits(place) ?? false : admits(place)
  }

  /// Whether leaders are wanted in the region of a place and nowhere else.
  package func leads(inRegionOf place: Place) -> Bool {
    let best = blocks.compactMap(\.leaderPreference).min()
    return !blocks.isEmpty
      && blocks.filter { $0.leaderPreference == best }
        .allSatisfy { $0.region == place.region && ($0.cloud ?? place.cloud) == place.cloud }
  }

  /// Whether all replicas, also those that never vote, are in the region of a place.
  package func stays(inRegionOf place: Place) -> Bool {
    !blocks.isEmpty && readers == nil
      && blocks.allSatisfy { $0.region == place.region && ($0.cloud ?? place.cloud) == place.cloud }
  }

  /// How much a leader is wanted at a place: 1 most. Places without a preference come last.
  package func leaderPreference(at place: Place) -> Int {
    blocks.filter { $0.matches(place) }.compactMap(\.leaderPreference).min() ?? .max
  }
}

/// Replicas that follow and never vote: no write waits for them, and they serve reads that may be a little old.
package struct ReadReplicas: Hashable, Sendable {
  package var count: Int
  /// None: any node that has no voter will do.
  package var blocks: [PlacementBlock]

  /// One on each node that has no voter, however many these are. It has no `count`.
  package static let everywhere = ReadReplicas(count: 0)

  package init(count: Int, blocks: [PlacementBlock] = []) {
    self.count = count
    self.blocks = blocks
  }

  /// The same as a rule of its own.
  var rule: PlacementRule { PlacementRule(replicaCount: count, blocks: blocks) }
}

/// Places that get some of the replicas.
package struct PlacementBlock: Hashable, Sendable {
  /// Nil: any.
  package var cloud: String?
  package var region: String?
  package var zone: String?
  package var replicasMin: Int
  /// Nil: as many as the rule has.
  package var replicasMax: Int?
  /// 1 is where leaders are wanted most; nil least.
  package var leaderPreference: Int?

  package init(
    cloud: String?, region: String?, zone: String?, replicasMin: Int, replicasMax: Int? = nil,
    leaderPreference: Int? = nil
  ) {
    self.cloud = cloud
    self.region = region
    self.zone = zone
    self.replicasMin = replicasMin
    self.replicasMax = replicasMax
    self.leaderPreference = leaderPreference
  }

  package func matches(_ place: Place) -> Bool {
    (cloud ?? place.cloud) == place.cloud && (region ?? place.region) == place.region
      && (zone ?? place.zone) == place.zone
  }

  /// Its place as messages name it: `aws.eu-west-1.*`.
  package var placeName: String { "\(cloud ?? "*").\(region ?? "*").\(zone ?? "*")" }
}
