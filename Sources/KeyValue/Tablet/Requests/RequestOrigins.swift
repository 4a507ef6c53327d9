import CatalogChanges
import Keys
import Logging
import PlacementRules
import Runtime
import Schema

/// Counts where the requests of a tablet come from, so that its leader can be near them.
struct RequestOrigins {
  private var counts: [NodeID: Int] = [:]
  /// Fewer are not worth a move. One client in a far region makes few more.
  static let countMin = 100
  /// More than these are work: those of a look at the tablet now and then are not.
  private static let quietMax = 10
  /// How often in a row it was asked for no more.
  private(set) var quietLooks: UInt64 = 0
  /// Small requests of the last ticks. Each tick halves the count.
  private var recentCount = 0

  /// - Parameter isBulk: for a run, a batch of a long scan, or the cluster's own documents, such as schema fences.
  mutating func count(_ node: NodeID, times: Int = 1, isBulk: Bool = false) {
    counts[node, default: 0] += times
    if !isBulk { recentCount += times }
  }

  mutating func tick() { recentCount /= 2 }

  /// Whether small requests come at about 30 a second or more.
  var isSteady: Bool { recentCount >= 8 }

  var total: Int { counts.values.reduce(0, +) }

  /// The node that sent more than half of the requests, if they were many.
  var mainNode: NodeID? { total < Self.countMin ? nil : counts.first { $0.value * 2 > total }?.key }

  /// Begins to count anew.
  /// - Parameter leads: a follower gets no requests, however busy its tablet is.
  mutating func endWindow(leads: Bool) {
    quietLooks = leads && total <= Self.quietMax ? quietLooks + 1 : 0
    counts = [:]
  }

  /// The nodes of the region that most requests came from, the busiest first; none where there is no such region.
  func mainRegion(in catalog: CatalogSnapshot) -> [NodeID] {
    let total = total
    guard total >= Self.countMin else { return [] }
    let regions = Dictionary(grouping: counts.keys) { node in
      catalog.nodes[node].map { [$0.cloud, $0.region] } ?? []
    }
    let main = regions.values.first { nodes in nodes.reduce(0) { $0 + (counts[$1] ?? 0) } * 3 > total * 2 }
    return (main ?? []).sorted { (-(counts[$0] ?? 0), $0) < (-(counts[$1] ?? 0), $1) }
  }
}

extension TabletHost {
  /// Has the leaders of tablets follow their work to other regions, as far as the rules of their tablespaces like them there as
  /// well as here. Within a region `LoadBalance` decides, which knows how busy the other nodes are. So it does for
  /// colocation groups, whose leaders are spread evenly.
  func followWork() {
    let catalog = environment.catalog.current
    guard catalog.isBalancing, let own = catalog.nodes[environment.node]?.place else { return }
    for (id, replica) in replicas.sorted(by: { $0.key < $1.key }) where id != .catalog {
      let origins = replica.origins.mainRegion(in: catalog)
      guard replica.leads, let main = origins.first.flatMap({ catalog.nodes[$0]?.place }),
        own.cloud != main.cloud || own.region != main.region, let tablet = catalog.tablets[id],
        tablet.group == nil
      else { continue }
      let rule = catalog.rule(for: tablet)
      func preference(_ place: Place) -> Int { rule?.leaderPreference(at: place) ?? 0 }
      let heirs = tablet.replicas.filter(\.isVoter).map(\.node).filter { node in
        guard let place = catalog.nodes[node]?.place else { return false }
        return place.cloud == main.cloud && place.region == main.region && preference(place) <= preference(own)
      }
      guard let heir = origins.first(where: heirs.contains) ?? heirs.first else { continue }
      environment.logger.info(
        "a tablet's leader is to follow its work", metadata: ["tablet": "\(id)", "to": "\(heir)"])
      guard let services = environment.peers.services else { continue }
      loop.spawn { _ = await services.change(.preferLeader(of: id, heir)) }
    }
  }
}
