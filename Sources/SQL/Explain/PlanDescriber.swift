import Binder
import Executor
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Turns a planned statement into the nodes that EXPLAIN shows.
package struct PlanDescriber {
  /// Where a query runs.
  package enum Place: Sendable {
    case gateway
    /// Nil where it reads no table.
    case leader(TabletID?)
    /// Where the parameters have no values.
    case anyLeader
  }

  private let executor: Executor
  private let isVerbose: Bool
  private let isGeneric: Bool

  /// - Parameter isGeneric: whether the parameters have no values.
  package init(executor: Executor, isVerbose: Bool, isGeneric: Bool) {
    self.executor = executor
    self.isVerbose = isVerbose
    self.isGeneric = isGeneric
  }

  /// - Parameter tablets: of a query that a leader may run.
  package func describe(_ plan: PhysicalStatement, at place: Place, among tablets: TreePlace?) -> ExplainNode {
    let isAtGateway = if case .gateway = place { true } else { false }
    let scans = ScanDescriber(executor: executor, isVerbose: isVerbose, isGeneric: isGeneric)
    let trees = TreeDescriber(scans, isAtGateway: isAtGateway)
    var root = trees.describe(plan.body)
    root.children += plan.changes.flatMap(trees.definition)
    let regions = Regions(executor: executor)
    if regions.areSeveral, case let names = regions.names(askedBy: plan, reading: root.allTablets, scans),
      !names.isEmpty
    {
      root.details.append(.init(name: "Regions", value: .list(names)))
    }
    let relations = Set(
      plan.body.queries.flatMap { $0.tree.root.nodes }.compactMap(\.scan).flatMap { scan in
        scan.access.searches.map(\.relation.id) + [scan.access.relation.id]
      })
    let others = tablets?.readsSeveralTablets == true && relations.count > 1 ? ", if its node leads the others" : ""
    var roundTrips: Int
    switch place {
    case .leader(nil): return root
    case .leader(let tablet?):
      let replica = executor.catalog.isGlobal(tablet) ? "this node's replica" : "leader"
      root.details.append(.init(name: "Runs At", value: .text("\(replica) of tablet \(tablet.rawValue)\(others)")))
      roundTrips = regions.isRemote(tablet) ? 1 : 0
    case .anyLeader:
      guard
        let tablet = tablets?.choosesTablet == true
          ? "its first key's tablet" : tablets?.tablets.first.map({ "tablet \($0.rawValue)" })
      else { return root }
      root.details.append(.init(name: "Runs At", value: .text("leader of \(tablet)\(others)")))
      return root
    case .gateway:
      guard case .select = plan.body, !isGeneric else { return root }
      roundTrips = root.allRemoteReads
      // Several reads ask their leaders for a snapshot first.
      if roundTrips > 0, plan.readsInSteps { roundTrips += 1 }
    }
    if regions.areSeveral { root.details.append(.init(name: "Cross-Region Round Trips", value: .number(roundTrips))) }
    return root
  }
}
