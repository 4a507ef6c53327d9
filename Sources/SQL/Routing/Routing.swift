import Plan
import Schema

/// Chooses the route of a statement, and whether it needs a transaction of the data plane.
package enum Routing {
  /// The next route to try. The gateway comes last, and never declines.
  package static func route(
    of shape: StatementShape, home: HomePlace, in situation: SessionSituation, after history: RouteHistory
  ) -> Route {
    if shape.fitsLeaderQuery || shape.fitsLeaderWrite {
      if history.hasAskedLeader { return .gateway(.declined) }
      if situation.readsPast { return .gateway(.readsPast) }
      // The gateway would need further requests: for values that the leader holds, or to compute those that a replay repeats.
      if shape.drawsValues, home == .elsewhere([]), !history.hasAskedHome { return .home }
      if shape.fitsLeaderWrite { return .leaderWrite }
      // A statement that is all of its transaction begins one only for reads that have to share a snapshot.
      let hasSnapshot = situation.runsAlone && (situation.hasTransaction || shape.looksInRegion)
      return hasSnapshot ? .gateway(.hasSnapshot) : .leaderQuery
    }
    switch home {
    case .nowhere: return .gateway(.plan)
    case .here: return .gateway(.leadsRows)
    case .elsewhere(let ties):
      if !ties.isEmpty { return .gateway(.session(ties)) }
      if situation.readsPast { return .gateway(.readsPast) }
      return history.hasAskedHome ? .gateway(.declined) : .home
    }
  }

  /// Whether a query goes to its leader without a transaction of the data plane. The leader then chooses its time. A block at
  /// `READ COMMITTED` needs no transaction before it writes, as each of its queries has a time of its own.
  package static func asksLeaderFirst(_ shape: StatementShape, in situation: SessionSituation) -> Bool {
    guard shape.fitsLeaderQuery, !shape.looksInRegion, !situation.hasTransaction else { return false }
    return situation.runsAlone
      || situation.isInBlock && !situation.isInFunction && situation.isolation == .readCommitted
        && situation.readsNewestAnywhere
  }

  /// Whether a statement belongs to its session's transaction. The first query of a block fixes the snapshot, also one that reads no table.
  package static func joinsTransaction(_ access: RowAccess, in situation: SessionSituation) -> Bool {
    access != .none || situation.isInBlock && situation.isolation > .readCommitted
  }

  /// Whether its one read or write can be a transaction of its own, which the data plane need not begin and commit.
  package static func standsForTransaction(
    _ access: RowAccess, writes: Bool, in situation: SessionSituation
  ) -> Bool {
    let isSingle = access < .search || access == .search && situation.isolation == .readCommitted
    return isSingle && situation.endsTransaction && !situation.hasTransaction && !situation.readsPast
      && !situation.isHomeRegionOnly && !(writes && situation.hasLockTimeout)
  }
}
