import Keys
import PlacementRules
import Schema
import Tablet

/// What `ReplicaMover` writes. Nobody waits until all nodes have it: a replica learns who votes from its log.
extension CatalogService {
  func isServing() async -> Bool { await host.isServing(.catalog) }

  /// The members of the catalog's group, after a change of them if one is asked for; nil where this node does not lead it, or
  /// the change cannot be made now.
  func membership(_ change: MembershipRequest.Change? = nil) async -> Membership? {
    guard case .done(let members) = await host.membership(MembershipRequest(tablet: .catalog, change: change)) else {
      return nil
    }
    voters = members.voters.sorted().map(ReplicaDescriptor.node)
    return members
  }

  /// Writes another list of a tablet's replicas, unless the tablet is another one by now than the decision was made on.
  func record(_ replicas: [ReplicaDescriptor], of tablet: TabletDescriptor) async {
    await write(tablet) { _ in replicas }
  }

  /// Names a new replica of a tablet. Its node makes it, and copies the data once the tablet's leader lets it in.
  func addReplica(of tablet: TabletDescriptor, on node: NodeID, asReader: Bool) async {
    await write(tablet) { counters in
      // I-PLACE, on the newest catalog.
      guard let place = box.current.nodes[node]?.place, box.current.admits(place, for: tablet, asReader: asReader)
      else { return nil }
      if box.current.mustSplitBeforeMoving(tablet, to: node) { return nil }
      counters.replica += 1
      return tablet.replicas + [
        ReplicaDescriptor(number: counters.replica, on: node, isJoining: true, isReader: asReader)
      ]
    }
  }

  private func write(
    _ tablet: TabletDescriptor, _ replicas: (inout CatalogCounters) -> [ReplicaDescriptor]?
  ) async {
    await enter()
    defer { leave() }
    guard case .done = await host.fate(of: LoggedWrite.nobody, in: .catalog) else { return }
    let catalog = box.current
    var counters = replica.counters
    guard catalog.tablets[tablet.id] == tablet, let replicas = replicas(&counters) else { return }
    var changed = tablet
    changed.replicas = replicas
    let records: [CatalogRecord] = [.tablet(changed), .counters(counters), .version(catalog.version + 1)]
    guard passesCheck(CatalogPlanner.Plan(putting: records)) else { return }
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    _ = await write(records.map(\.document), id: ticket.id, floor: ticket.loggedFloor)
  }
}

extension CatalogSnapshot {
  /// The relations that were put into another tablespace, and still lie in this shared tablet.
  func relations(leaving tablet: TabletID) -> [TableDescriptor] {
    tables.values.filter { sharedTablets(toBeLeftBy: $0).contains { $0.id == tablet } }
  }

  /// Whether a new replica of a shared tablet would copy rows to a node that their own rule forbids. A move that has begun is
  /// completed: the split waits for it.
  func mustSplitBeforeMoving(_ tablet: TabletDescriptor, to node: NodeID) -> Bool {
    guard tablet.table == nil, !tablet.replicas.contains(where: { $0.isJoining && !$0.isReader }),
      let place = nodes[node]?.place
    else { return false }
    return relations(leaving: tablet.id).contains {
      tablespaces[$0.tablespace]?.rule.admits(place, asReader: false) == false
    }
  }
}
