import Keys
import PlacementRules

/// Why the replicas of a table are where they are.
package struct PlacementExplanation: Sendable {
  package struct Replica: Sendable, Equatable {
    package var relation: String
    package var tablet: UInt64
    package var node: UInt32
    package var place: String
    /// leader, follower, reader where it never votes, or joining while it copies the data.
    package var role: String
    package var reason: String
  }

  package var table: String
  package var tablespace: String
  /// The rule in words.
  package var rule: String
  package var survives: [FailureDomain]
  package var replicas: [Replica]
  /// Why the rule is not satisfied, if no nodes can do that now.
  package var obstacle: String?

  /// - Returns: nil where the status lacks the rule of the table or index.
  package init?(of table: StatusDocument.Table, in status: StatusDocument) {
    let placement = status.placement
    guard let rule = placement.rules[table.tablespace] else { return nil }
    let plan = try? PlacementPlan(nil, for: status)
    self.table = table.qualifiedName
    tablespace = table.tablespace
    self.rule = rule.words
    obstacle = plan?.obstacles[table.tablespace]
    let relations = [table] + status.tables.filter { $0.indexOf == table.id }
    survives = placement.survivedDomains(
      Set(relations.flatMap(\.tabletIDs).map { TabletID($0) }), catalog: status.catalogVoters)
    replicas = []
    for relation in relations {
      for tablet in status.tablets where relation.tabletIDs.contains(tablet.id) {
        let move = plan?.moves.first { $0.tablet.rawValue == tablet.id }
        for replica in tablet.replicas {
          let place = placement.place(of: NodeID(replica.node))
          let allowed = place.flatMap { placement.rules[tablet.tablespace]?.reason(for: $0, asReader: replica.reader) }
          var reason = allowed ?? "its rule allows no replica here"
          if let move, move.removed.contains(NodeID(replica.node)) {
            reason += "; moves to node \(move.added.map { "\($0.rawValue)" }.joined(separator: " or "))"
          }
          replicas.append(
            Replica(
              relation: relation.qualifiedName, tablet: tablet.id, node: replica.node,
              place: place.map { "\($0)" } ?? "?",
              role: replica.joining
                ? "joining" : replica.reader ? "reader" : replica.node == tablet.leader ? "leader" : "follower",
              reason: reason))
        }
      }
    }
  }
}
