import Expressions
import Keys
import Plan
import Schema

/// Decides where a tree may run. An event loop also drives consensus, so it gets only trees whose work grows with their rows alone.
struct Placement {
  let planning: Planning

  /// The estimated work up to which a leader gets a tree, in rows.
  private static let workMax = 2_500.0
  private static let operatorsMax = 100

  /// Nil for a tree that only a query thread may run.
  func place(of root: PlanNode) -> TreePlace? {
    let nodes = root.nodes
    guard nodes.count <= Self.operatorsMax else { return nil }
    var place = TreePlace()
    place.suitsLeader = planning.context.optimizes && work(of: root).total <= Self.workMax
    for node in nodes {
      switch node.operation {
      case .nearest: place.suitsLeader = false
      case .scan, .recursion: break
      case .common(let table, _) where table.isWorking: break
      case _ where !node.canTravel: return nil
      case .group(let grouping) where grouping.method == .columns: place.suitsLeader = false
      default: break
      }
      var budget = LoopBudget()
      budget.charge(node.expressions) { !planning.values.lacksParameter(of: $0) }
      budget.charge(node.aggregates)
      guard budget.holds else { return nil }
      place.boundedValues += budget.boundedValues
    }
    if place.suitsLeader { addTablets(of: nodes.compactMap(\.scan), to: &place) }
    return place
  }

  /// Rows that a plan looks at: before its first row comes, and in all.
  private func work(of node: PlanNode) -> (first: Double, total: Double) {
    let below = node.inputs.map(work)
    let total = below.reduce(0) { $0 + $1.total }
    func part(_ work: (first: Double, total: Double), _ count: Double, of input: PlanNode) -> Double {
      work.first + (work.total - work.first) * min(1, count / max(1, input.estimate.rows))
    }
    switch node.operation {
    case .scan(let scan): return (node.aggregates.isEmpty ? 0 : scan.rowsLookedAt, scan.rowsLookedAt)
    case .group(let grouping) where grouping.presorted.isEmpty: return (total, total)
    case .sort(_, presortedCount: 0), .hashJoin, .setOperation: return (total, total)
    case .window where node.estimate.startup >= node.inputs[0].estimate.total: return (total, total)
    case .functions, .expand: return (below.first?.first ?? 0, total + node.estimate.rows)
    case .limit(let limit):
      let count = RowEstimator(planning: planning).rowsRead(by: limit, of: node.inputs[0].estimate.rows)
      return (below[0].first, part(below[0], count, of: node.inputs[0]))
    case .nestedLoop(let loop):
      let run = part(below[1], loop.type.partnersWanted.map(Double.init) ?? .infinity, of: node.inputs[1])
      let runs = loop.parameters.isEmpty ? 1 : node.inputs[0].estimate.rows
      return (below[0].first, below[0].total + runs * max(1, run))
    case .recursion:
      let steps = node.estimate.rows / max(1, node.inputs[1].estimate.rows)
      return (below[0].first, below[0].total + steps * below[1].total)
    case .initPlan: return (total - (below.last.map { $0.total - $0.first } ?? 0), total)
    default: return (below.reduce(0) { $0 + $1.first }, total)
    }
  }

  /// Finds the tablets whose leaders may run a tree.
  private func addTablets(of scans: [TableScan], to place: inout TreePlace) {
    let catalog = planning.catalog
    var relations: [TableID: (relation: TableDescriptor, isPartitioned: Bool)] = [:]
    for scan in scans {
      for relation in scan.access.searches.map(\.relation) + [scan.access.relation] {
        relations[relation.id] = (relation, scan.access.table.partitioning != nil)
      }
    }
    var all: [TabletID: TabletDescriptor] = [:]
    var common: Set<TabletID>?
    for (relation, isPartitioned) in relations.values {
      let own = catalog.parts(of: relation).map(\.tablet)
      for tablet in own { all[tablet.id] = tablet }
      let tablets = Set(own.map(\.id))
      // The partitions of one place share a tablet. The other tablets of a relation have nothing in common with any.
      let mayShare = tablets.count == 1 || isPartitioned || relations.count == 1
      common = mayShare ? common?.intersection(tablets) ?? tablets : []
    }
    place.choosesTablet = all.count > 1
    // Tablespaces are there to keep rows apart.
    place.readsSeveralTablets =
      all.count > 1 && Set(all.values.map { catalog.tablespace(of: $0) }).count == 1
    if !place.readsSeveralTablets { place.tablets = common?.sorted() ?? [] }
  }
}
