import Keys
import Operations
import Plan
import Planner
import Schema
import SessionState
import Values

/// Where a plan runs, and how often it waits for other regions. A tablet's leader is expected at its preferred replica.
extension PlanDescriber {
  /// The plan of a query that runs at a leader.
  package func describe(_ attempt: PreparedQuery.Attempt) -> ExplainNode {
    var root = describe(attempt, isAtGateway: false)
    guard let tablet = attempt.tablet else { return root }
    let others = attempt.program.tree.readsSeveralTablets && attempt.program.relations.count > 1
    let place = "leader of tablet \(tablet.rawValue)" + (others ? ", if its node leads the others" : "")
    root.details.append(.init(name: "Runs At", value: .text(place)))
    return showing(roundTrips: isInOtherRegion(tablet) ? 1 : 0, in: root)
  }

  private func describe(_ attempt: PreparedQuery.Attempt, isAtGateway: Bool) -> ExplainNode {
    var describer = PlanDescriber(executor: executor.with(parameters: attempt.context.parameters), isVerbose: isVerbose)
    for first in attempt.program.tree.patterns.compactMap(\.boundsParameter) {
      for number in [first, first + 1] {
        describer.outerNames[number] = Deparser(columns: []).text(.constant(attempt.context.parameters[number], .text))
      }
    }
    for searched in attempt.program.tree.searchValues {
      describer.outerNames[searched.parameter] = describer.deparser([]).text(searched.value)
    }
    var tree = TreeDescriber(describer, part: "", isAtGateway: isAtGateway)
    return tree.describe(attempt.program.tree.root)
  }

  /// The plan for parameters whose values are not known.
  package func describeGeneric(_ plan: StatementPlan, _ query: PreparedQuery?) -> ExplainNode {
    var describer = self
    describer.isGeneric = true
    // A tree is planned around the values of patterns and searches.
    guard query != nil, case let planned?? = TreePlanner.tree(for: plan, in: executor.catalog, executor.evaluation),
      planned.patterns.isEmpty, planned.searchValues.isEmpty, planned.choosesTablet || !planned.tablets.isEmpty
    else { return describer.describe(plan) }
    var tree = TreeDescriber(describer, part: "", isAtGateway: false)
    var root = tree.describe(planned.root)
    let tablet = planned.choosesTablet ? "its first key's tablet" : "tablet \(planned.tablets[0].rawValue)"
    let others = planned.readsSeveralTablets ? ", if its node leads the others" : ""
    root.details.append(.init(name: "Runs At", value: .text("leader of \(tablet)\(others)")))
    return root
  }

  /// The plan of a statement that the gateway runs.
  /// - Parameter tree: nil where it is planned with the values of the execution.
  package func describeAtGateway(_ plan: StatementPlan, _ tree: PreparedQuery.Attempt?) -> ExplainNode {
    func reads(_ node: ExplainNode) -> Int { node.children.reduce(node.remoteReads) { $0 + reads($1) } }
    let root = tree.map { describe($0, isAtGateway: true) } ?? describe(plan)
    guard case .select = plan.body else { return root }
    // Several reads ask their leaders for a snapshot first.
    return showing(roundTrips: reads(root) + (reads(root) > 0 && plan.readsInSteps ? 1 : 0), in: root)
  }

  private func showing(roundTrips: Int, in root: ExplainNode) -> ExplainNode {
    guard executor.catalog.nodes.keys.contains(where: isInOtherRegion) else { return root }
    var root = root
    root.details.append(.init(name: "Cross-Region Round Trips", value: .number(roundTrips)))
    return root
  }

  func reachesOtherRegion(_ selection: KeySelection) -> Bool {
    let map = executor.catalog.map
    return selection.asRanges.contains { map.parts(of: $0).contains { isInOtherRegion($0.tablet) } }
  }

  private func isInOtherRegion(_ tablet: TabletID) -> Bool {
    executor.catalog.tablets[tablet]?.members.first.map(isInOtherRegion) ?? false
  }

  private func isInOtherRegion(_ node: NodeID) -> Bool {
    let nodes = executor.catalog.nodes
    guard let own = nodes[ProcessID.node(of: executor.facts.processID)], let other = nodes[node] else { return false }
    return own.region != other.region || own.cloud != other.cloud
  }
}
