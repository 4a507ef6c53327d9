import Keys

/// Keeps the leaders of tablets that are used together on one node, and takes load from an overloaded node to a machine that has room:
/// pure, one step at a time.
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

    func isInRegion(of other: Node) -> Bool { place.cloud == other.place.cloud && place.region == other.place.region }
  }

  package struct Tablet: Sendable {
    package enum Kind: Hashable, Sendable {
      case own
      /// The relations of this tablespace share it.
      case shared(TableID)
      /// It has one range of hashes of a colocation group.
      case range
      /// It is one of several that have the keys of this Redis database.
      case keys(TableID)

      /// Whether such tablets serve best with their leaders on different nodes.
      fileprivate var isSpread: Bool {
        switch self {
        case .own, .shared: false
        case .range, .keys: true
        }
      }
    }

    package var id: TabletID
    package var leader: NodeID
    package var voters: [NodeID]
    /// Nil where leaders may be anywhere.
    package var rule: PlacementRule?
    package var load: TabletLoad
    package var kind = Kind.own
    /// Whether its leader may go to a node that has to copy it first.
    package var mayBeCopied = false
    /// Its leader stays: it has just moved, or the tablet is being split.
    package var isResting = false
    /// Whether its leader only stands in for a node that is away.
    package var hasStandIn = false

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
    /// For their load, or to be near their clients.
    case transferLeadership(of: [TabletID], to: NodeID)
    /// They are used together with tablets that this node leads.
    case gather([TabletID], at: NodeID)
    /// No node has room for the whole tablet, and one has room for half of it.
    case split(TabletID, at: [UInt8])
  }

  package static let overloadedPercent = 80
  package static let filledPercent = 70
  /// A machine with this much idle time has an idle core.
  private static let idleCorePercent = 80
  /// A smaller part of an event loop is not worth a step.
  static let worthPercent = 5
  /// The tablets of a Redis database spread once they take this part of a node's event loop.
  package static let spreadPercent = 30
  /// Ties are looked for among so many tablets at a time, the busiest ones.
  static let comparedMax = 200

  /// The nodes that answer, and may lead.
  package var nodes: [NodeID: Node]
  package var tablets: [Tablet]

  package init(nodes: [NodeID: Node], tablets: [Tablet]) {
    self.nodes = nodes
    self.tablets = tablets
  }

  /// Whether leaders may move just to even out their counts: no such move would have to be undone for load.
  package var isCalm: Bool {
    Set(nodes.values.map(\.load.machine)).count <= 1
      || nodes.values.allSatisfy { 2 * $0.load.busyPercent < Self.overloadedPercent }
  }

  /// Relief comes first, and nearness to the clients last.
  package var nextStep: Step? {
    let busiest = tablets.sorted {
      ($1.load.busyPercent, $1.load.requestsPerSecond, $0.id) < ($0.load.busyPercent, $0.load.requestsPerSecond, $1.id)
    }
    if let relief = relief(among: busiest) { return relief }
    let used = Array(busiest.filter { !$0.kind.isSpread && $0.load.requestsPerSecond > 0 }.prefix(Self.comparedMax))
    let companies = JointUse(used.map(\.load.users)).companies.map { $0.map { used[$0] } }
    return companies.lazy.compactMap(gathering).first
      ?? companies.lazy.compactMap { stepTowardsWork(of: $0, among: companies) }.first
      ?? busiest.lazy.compactMap(stepTowardsRegion).first ?? spreading(among: busiest)
  }

  // MARK: Overload

  /// A parting that few statements cross comes before a split, and one that many cross after it.
  private func relief(among busiest: [Tablet]) -> Step? {
    let overloaded = busiest.filter(\.load.isOverloaded)
    let partings = Set(overloaded.map(\.leader)).sorted().compactMap { node in
      Parting.best(of: busiest.filter { $0.leader == node }, in: self)
    }
    let best = partings.min { $0.isBetter(than: $1) }
    let transfer = best.map { Step.transferLeadership(of: $0.tablets, to: $0.heir) }
    if best?.isClean == true { return transfer }
    for tablet in overloaded where tablet.load.busyPercent >= 2 * Self.worthPercent {
      guard let key = tablet.load.splitKey, heir(of: tablet, withRoomFor: Double(tablet.load.busyPercent / 2)) != nil
      else { continue }
      return .split(tablet.id, at: key)
    }
    return transfer
  }

  /// The least busy node on another machine that may lead a tablet, if possible a voter.
  func heir(of tablet: Tablet, withRoomFor percent: Double) -> NodeID? {
    let candidates = nodes.compactMap { id, node -> (copies: Int, busyPercent: Int, id: NodeID)? in
      guard node.load.machine != nodes[tablet.leader]?.load.machine, hasRoom(node, for: percent), mayLead(id, tablet)
      else { return nil }
      return (tablet.voters.contains(id) ? 0 : 1, node.load.busyPercent, id)
    }
    return candidates.min { $0 < $1 }?.id
  }

  func hasRoom(_ node: Node, for percent: Double) -> Bool {
    node.load.idlePercent >= Self.idleCorePercent
      && Double(node.load.busyPercent) + percent <= Double(Self.filledPercent)
  }

  /// Whether a leader can go to a node, and neither its rule nor its requests would call it back.
  func mayLead(_ id: NodeID, _ tablet: Tablet) -> Bool {
    guard !tablet.isResting, let node = nodes[id], let leader = nodes[tablet.leader],
      tablet.voters.contains(id) || tablet.mayBeCopied && tablet.rule?.admits(node.place) ?? true
    else { return false }
    let origin = tablet.load.regionalOrigin.flatMap { nodes[$0] } ?? leader
    return tablet.preference(for: node) <= tablet.preference(for: leader)
      && (!tablet.load.isRegional || node.isInRegion(of: origin))
  }

  /// A tablet's part of its event loop. Its requests tell the fraction, as many small tablets add up to much.
  func percent(of tablet: Tablet, requestsOfNode: Int) -> Double {
    let whole = Double(tablet.load.busyPercent)
    let busy = Double(nodes[tablet.leader]?.load.busyPercent ?? 0)
    return min(max(whole, busy * Double(tablet.load.requestsPerSecond) / Double(max(1, requestsOfNode))), whole + 1)
  }

  /// Whether a node can take tablets from one other node. Within a machine the load stays where it is.
  private func fits(_ moved: [Tablet], on id: NodeID) -> Bool {
    guard let node = nodes[id], let source = moved.first?.leader else { return false }
    if node.load.machine == nodes[source]?.load.machine { return true }
    let requests = Self.requests(of: tablets.filter { $0.leader == source })
    let percent = moved.reduce(0) { $0 + self.percent(of: $1, requestsOfNode: requests) }
    return Double(node.load.busyPercent) + percent <= Double(Self.filledPercent)
  }

  static func requests(of tablets: [Tablet]) -> Int { tablets.reduce(0) { $0 + $1.load.requestsPerSecond } }

  // MARK: Company

  /// Tablets that are used together go to the node that serves most of their requests. Those with few users stay: their statements
  /// are long, and gain by running on several machines.
  private func gathering(_ company: [Tablet]) -> Step? {
    guard company.contains(where: \.load.users.isFull), !company.contains(where: \.hasStandIn) else { return nil }
    let parts = Dictionary(grouping: company, by: \.leader).sorted {
      (Self.requests(of: $1.value), $0.key) < (Self.requests(of: $0.value), $1.key)
    }
    guard let home = parts.first?.key else { return nil }
    var moved: [Tablet] = []
    for part in parts.dropFirst().map({ $0.value.filter { mayLead(home, $0) } }) where fits(part, on: home) {
      // Loads of other machines add up, so the next part waits for new measurements.
      let isNear = nodes[part[0].leader]?.load.machine == nodes[home]?.load.machine
      moved += part
      if !isNear { break }
    }
    return moved.isEmpty ? nil : .gather(moved.map(\.id).sorted(), at: home)
  }

  /// The node that sends most of the requests for some tablets.
  private static func origin(of company: [Tablet]) -> NodeID? {
    let origins = Dictionary(grouping: company, by: \.load.mainOrigin)
    return origins.first { 2 * requests(of: $0.value) > requests(of: company) }?.key
  }

  /// Leaders go to the node that sends most of their requests. Shared tablets that no other node asks for go along, as the next
  /// statement may use them together.
  private func stepTowardsWork(of company: [Tablet], among companies: [[Tablet]]) -> Step? {
    let leader = company[0].leader
    guard let id = Self.origin(of: company), id != leader, company.allSatisfy({ $0.leader == leader }) else {
      return nil
    }
    let bound = Set(companies.filter { Self.origin(of: $0) ?? id != id }.joined().map(\.id) + company.map(\.id))
    let kinds = Set(company.map(\.kind)).subtracting([.own])
    let moved = company + tablets.filter { $0.leader == leader && kinds.contains($0.kind) && !bound.contains($0.id) }
    guard moved.allSatisfy({ $0.voters.contains(id) && !$0.hasStandIn && mayLead(id, $0) }), fits(moved, on: id)
    else { return nil }
    return .transferLeadership(of: moved.map(\.id).sorted(), to: id)
  }

  /// A tablet of a spread table follows its requests to another region. Within a region such tablets stay spread.
  private func stepTowardsRegion(of tablet: Tablet) -> Step? {
    guard tablet.kind.isSpread, let origin = tablet.load.regionalOrigin,
      let place = nodes[origin], nodes[tablet.leader]?.isInRegion(of: place) == false
    else { return nil }
    let heir = ([origin] + tablet.voters).first { mayLead($0, tablet) }
    return heir.map { .transferLeadership(of: [tablet.id], to: $0) }
  }

  // MARK: Redis databases

  /// A node that is busy with several tablets of a database gives some to the node of its region that has the least of its load.
  /// Each tablet that goes leaves the two nodes more even than they were, so none comes back.
  private func spreading(among busiest: [Tablet]) -> Step? {
    for first in busiest where first.load.busyPercent > 0 {
      guard case .keys = first.kind, let source = nodes[first.leader] else { continue }
      let all = busiest.filter { $0.kind == first.kind }
      func load(of node: NodeID) -> Int { all.filter { $0.leader == node }.reduce(0) { $0 + $1.load.busyPercent } }
      let heirs = first.voters.filter { nodes[$0]?.isInRegion(of: source) == true }
      guard load(of: first.leader) >= Self.spreadPercent,
        let heir = heirs.min(by: { (load(of: $0), $0) < (load(of: $1), $1) })
      else { continue }
      let share = heirs.reduce(0) { $0 + load(of: $1) } / heirs.count
      var moved: [Tablet] = []
      var gone = 0
      for tablet in all where tablet.leader == first.leader && tablet.load.busyPercent > 0 {
        let taken = load(of: heir) + gone
        let after = taken + tablet.load.busyPercent
        guard taken + after <= 2 * share, after + Self.worthPercent <= load(of: first.leader) - gone,
          tablet.voters.contains(heir), !tablet.hasStandIn, mayLead(heir, tablet), fits(moved + [tablet], on: heir)
        else { continue }
        moved.append(tablet)
        gone += tablet.load.busyPercent
      }
      if !moved.isEmpty { return .transferLeadership(of: moved.map(\.id).sorted(), to: heir) }
    }
    return nil
  }
}
