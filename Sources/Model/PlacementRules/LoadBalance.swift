import Keys

/// Takes load from an overloaded node to a machine that has room: pure, one step at a time.
///
/// A node gives load away at `overloadedPercent`, and takes it only up to `filledPercent`. So no step makes a node that has to
/// give load away again, and the steps come to an end.
package struct LoadBalance: Sendable {
  package struct Node: Sendable {
    package var place: Place
    package var load: NodeLoad

    package init(place: Place, load: NodeLoad) {
      self.place = place
      self.load = load
    }
  }

  package struct Tablet: Sendable {
    package var id: TabletID
    package var leader: NodeID
    package var voters: [NodeID]
    /// Nil where leaders may be anywhere.
    package var rule: PlacementRule?
    package var load: TabletLoad

    package init(id: TabletID, leader: NodeID, voters: [NodeID], rule: PlacementRule?, load: TabletLoad) {
      self.id = id
      self.leader = leader
      self.voters = voters
      self.rule = rule
      self.load = load
    }

    fileprivate func preference(for node: Node) -> Int { rule?.leaderPreference(at: node.place) ?? 0 }
  }

  package enum Step: Hashable, Sendable {
    case transferLeadership(of: TabletID, to: NodeID)
    /// No node has room for the whole tablet, and one has room for half of it.
    case split(TabletID, at: [UInt8])
  }

  package static let overloadedPercent = 80
  package static let filledPercent = 70
  /// A machine with this much idle time has an idle core.
  private static let idleCorePercent = 80
  /// A smaller part of an event loop is not worth a step.
  private static let worthPercent = 5

  /// The nodes that answer, and may lead.
  package var nodes: [NodeID: Node]
  package var tablets: [Tablet]

  package init(nodes: [NodeID: Node], tablets: [Tablet]) {
    self.nodes = nodes
    self.tablets = tablets
  }

  /// A transfer comes before a split: it leaves every transaction within its tablet. Nearness comes last.
  package var nextStep: Step? {
    let busiest = tablets.filter { $0.load.isOverloaded && $0.load.busyPercent >= Self.worthPercent }
      .sorted { ($1.load.busyPercent, $0.id) < ($0.load.busyPercent, $1.id) }
    for tablet in busiest {
      guard let node = voter(of: tablet, withRoomFor: tablet.load.busyPercent) else { continue }
      return .transferLeadership(of: tablet.id, to: node)
    }
    for tablet in busiest where tablet.load.busyPercent >= 2 * Self.worthPercent {
      guard let key = tablet.load.splitKey, voter(of: tablet, withRoomFor: tablet.load.busyPercent / 2) != nil
      else { continue }
      return .split(tablet.id, at: key)
    }
    return tablets.sorted { ($1.load.requestsPerSecond, $0.id) < ($0.load.requestsPerSecond, $1.id) }
      .lazy.compactMap(stepTowardsWork).first
  }

  /// A leader goes to the node that sends most of its requests, unless load or its rule would call it back.
  private func stepTowardsWork(of tablet: Tablet) -> Step? {
    guard let id = tablet.load.mainOrigin, id != tablet.leader, tablet.voters.contains(id), let origin = nodes[id],
      let leader = nodes[tablet.leader], tablet.preference(for: origin) <= tablet.preference(for: leader),
      origin.load.machine == leader.load.machine
        || origin.load.busyPercent + tablet.load.busyPercent <= Self.filledPercent
    else { return nil }
    return .transferLeadership(of: tablet.id, to: id)
  }

  /// The least busy voter on another machine from which neither the rule nor the requests would call the leader back.
  private func voter(of tablet: Tablet, withRoomFor percent: Int) -> NodeID? {
    guard let leader = nodes[tablet.leader] else { return nil }
    let candidates = tablet.voters.compactMap { id -> (busyPercent: Int, id: NodeID)? in
      guard let node = nodes[id], node.load.machine != leader.load.machine,
        node.load.idlePercent >= Self.idleCorePercent, node.load.busyPercent + percent <= Self.filledPercent,
        tablet.preference(for: node) <= tablet.preference(for: leader)
      else { return nil }
      let isNear = node.place.cloud == leader.place.cloud && node.place.region == leader.place.region
      return isNear || !tablet.load.isRegional ? (node.load.busyPercent, id) : nil
    }
    return candidates.min { $0 < $1 }?.id
  }
}
