/// Where a statement runs. Each route gives the same result.
package enum Route: Hashable, Sendable {
  /// One request has a tablet's leader run the whole query.
  case leaderQuery
  /// The session's operators have a tablet's leader find, lock and change the rows in one request. If it declines, they go on in steps.
  case leaderWrite
  /// The node that leads the rows runs the statement's operators and triggers.
  case home
  /// The session's node runs the operators, and asks the tablets for rows and locks.
  case gateway(Reason)

  /// Why no other route takes a statement.
  package enum Reason: Hashable, Sendable {
    case plan
    case leadsRows
    case readsPast
    case hasSnapshot
    case declined
    case session(SessionTies)
  }
}

extension Route: CustomStringConvertible {
  package var description: String {
    switch self {
    case .leaderQuery, .leaderWrite: "leader"
    case .home: "home"
    case .gateway(.plan): "gateway (the plan has several steps)"
    case .gateway(.leadsRows): "gateway (this node leads the rows)"
    case .gateway(.readsPast): "gateway (the statement reads the past)"
    case .gateway(.hasSnapshot): "gateway (the statement has its snapshot already)"
    case .gateway(.declined): "gateway (a leader or a home has declined)"
    case .gateway(.session(let ties)): "gateway (\(ties))"
    }
  }
}

/// What a plan allows.
package struct StatementShape: Sendable {
  package var fitsLeaderQuery: Bool
  package var fitsLeaderWrite: Bool
  /// Whether the statement first looks for its rows in this node's region, and chooses its plan by the result.
  package var looksInRegion: Bool
  /// Whether it takes values of sequences or volatile ones, for which one write may not be enough.
  package var drawsValues: Bool

  package init(
    fitsLeaderQuery: Bool = false, fitsLeaderWrite: Bool = false, looksInRegion: Bool = false,
    drawsValues: Bool = false
  ) {
    self.drawsValues = drawsValues
    self.fitsLeaderQuery = fitsLeaderQuery
    self.fitsLeaderWrite = fitsLeaderWrite
    self.looksInRegion = looksInRegion
  }
}

/// The routes that have declined one attempt of a statement. A route that declines has done nothing.
package struct RouteHistory: Sendable {
  private(set) var hasAskedLeader = false
  private(set) var hasAskedHome = false

  package init() {}

  package mutating func noteDeclined(_ route: Route) {
    switch route {
    case .leaderQuery, .leaderWrite:
      precondition(!hasAskedLeader, "a leader has declined one attempt twice")
      hasAskedLeader = true
    case .home:
      precondition(!hasAskedHome, "a home has declined one attempt twice")
      hasAskedHome = true
    case .gateway: preconditionFailure("the gateway has declined a statement")
    }
  }
}
