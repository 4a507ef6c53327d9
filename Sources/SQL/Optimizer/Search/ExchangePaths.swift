import Expressions
import Keys
import Plan
import Schema
import Values

/// Moves joins and groupings of colocated tables below an exchange, where that spares the gateway many rows.
///
/// A tree is *divisible* if its rows are the union of what it yields for each range of hashes. A scan of a distributed table is, and
/// so is a join of two divisible trees by their distribution columns, or of one with any tree that each run reads as a whole.
struct ExchangePaths {
  let planning: Planning

  private struct Divided {
    var node: PlanNode
    var group: ColocationKey
    /// The columns whose values have the hashes of their run.
    var keys: Set<Int>
    var runCount: Double
    /// What the runs cost less than the estimate of the node, apart from their own start and their rows.
    var saving: Double
  }

  /// The rows of a run come in one answer.
  private static let rowsOfRunMax = 20_000.0

  /// - Parameter node: the plan that it returns where no exchange costs less.
  func best(for relation: Relation, _ goal: Goal, otherwise node: PlanNode) -> PlanNode {
    guard !goal.isRepeated, planning.usesExchanges, let other = exchanged(node, goal), !relation.locksRows else {
      return node
    }
    let isCheaper = other.estimate.cost(of: goal.share) < node.estimate.cost(of: goal.share)
    return isCheaper || planning.context.settings.forcesExchange ? other : node
  }

  private func exchanged(_ node: PlanNode, _ goal: Goal) -> PlanNode? {
    if let all = divided(node) { return gathered(all, rows: node.estimate.rows) }
    guard mayTravel(node), node.inputs.count == 1, var below = divided(node.inputs[0]) else { return nil }
    let rows = below.node.estimate.rows
    switch node.operation {
    case .group(var grouping) where grouping.presorted.isEmpty && grouping.stage == .whole:
      grouping.stage = .partial
      below.node = PlanNode(.group(grouping), [below.node], columns: node.columns, node.estimate)
      grouping.stage = .merging
      return gathered(below, rows: min(rows, node.estimate.rows * below.runCount)).map {
        PlanNode(
          .group(grouping), [$0], columns: node.columns, $0.estimate.gathered(adding: 0, rows: node.estimate.rows))
      }
    case .sort(_, presortedCount: 0) where goal.share < 1:
      below.node = node.over([below.node])
      return gathered(below, rows: min(rows, rows * goal.share * below.runCount), keepsFirstRows: true).map {
        PlanNode(node.operation, [$0], columns: node.columns, $0.estimate.streamed(adding: 0, rows: rows))
      }
    default: return nil
    }
  }

  private func gathered(_ input: Divided, rows: Double, keepsFirstRows: Bool = false) -> PlanNode? {
    guard rows <= Self.rowsOfRunMax * input.runCount else { return nil }
    let total = max(0, input.node.estimate.total - input.saving) + Self.cost(of: rows, from: input)
    return PlanNode(
      .exchange(Exchange(keepsFirstRows: keepsFirstRows)), [input.node], columns: input.node.columns,
      Estimate(rows: rows, startup: total, total: total))
  }

  private static func cost(of rows: Double, from input: Divided) -> Double {
    input.runCount * Cost.part + rows * Cost.row
  }

  // MARK: Divisible trees

  private func mayTravel(_ node: PlanNode) -> Bool {
    node.canTravel && node.readsSession != nil && !node.expressions.contains(where: \.isVolatile)
  }

  private func divided(_ node: PlanNode) -> Divided? {
    if case .exchange = node.operation {
      guard var input = divided(node.inputs[0]) else { return nil }
      // The estimates above an exchange have its saving already.
      input.saving = Self.cost(of: node.estimate.rows, from: input)
      input.node = PlanNode(input.node.operation, input.node.inputs, columns: node.columns, node.estimate)
      return input
    }
    let found: Divided? =
      switch node.operation {
      case .scan(let scan): divided(scan, at: node)
      case .project(_, let output): divided(node.inputs[0]).map { Self.passing(output, of: $0, through: node) }
      case .group(let grouping) where grouping.stage == .whole:
        divided(node.inputs[0]).map { Self.passing(grouping.keys, of: $0, through: node) }.flatMap {
          $0.keys.isEmpty ? nil : $0
        }
      case .hashJoin(let join): divided(join, at: node)
      case .nestedLoop(let loop): divided(loop, at: node)
      default: nil
      }
    return found != nil && mayTravel(node) ? found : nil
  }

  private func divided(_ given: TableScan, at node: PlanNode) -> Divided? {
    let (relation, keys) = given.access.searches[0]
    // Only the rows of one hash have an order that an operator above may rely on.
    guard let group = given.colocationKey, given.direction == nil || keys.candidates.isEmpty else { return nil }
    let hashed = given.hashedColumns(of: node)
    switch given.output {
    case .rows: break
    case .groups: if hashed.isEmpty { return nil }
    case .top: return nil
    }
    var scan = given
    scan.isDivided = true
    return Divided(
      node: PlanNode(.scan(scan), columns: node.columns, node.estimate), group: group, keys: hashed,
      runCount: keys.candidates.first?.isOneValue == true ? 1 : Double(planning.catalog.parts(of: relation).count),
      saving: node.estimate.rows * Cost.rowInColumns)
  }

  private func divided(_ join: HashJoin, at node: PlanNode) -> Divided? {
    switch join.type {
    // These look at right rows that are no partners.
    case .full, .quantified: return nil
    default: break
    }
    let left = divided(node.inputs[0])
    let right = divided(node.inputs[1])
    if var both = left, let right, both.group == right.group,
      join.keys.contains(where: { both.keys.has($0.left) && right.keys.has($0.right) })
    {
      both.node = node.over([both.node, right.node])
      both.saving += right.saving
      if join.type.isInner { both.keys.formUnion(right.keys) }
      return both
    }
    let ways = [
      left.flatMap { joining($0, at: 0, of: node) },
      join.type.isInner ? right.flatMap { joining($0, at: 1, of: node) } : nil,
    ]
    return ways.compactMap { $0 }.max { $0.saving < $1.saving }
  }

  /// A hash join of which one side is divided. Each run reads the whole other side.
  private func joining(_ side: Divided, at place: Int, of node: PlanNode) -> Divided? {
    let other = node.inputs[1 - place]
    guard other.nodes.allSatisfy(mayTravel) else { return nil }
    var joined = side
    joined.node = node.over(place == 0 ? [side.node, other] : [other, side.node])
    joined.saving -= (side.runCount - 1) * other.estimate.total
    return joined
  }

  private func divided(_ loop: NestedLoop, at node: PlanNode) -> Divided? {
    let inner = node.inputs[1]
    guard var joined = divided(node.inputs[0]), inner.nodes.allSatisfy(mayTravel) else { return nil }
    let hashed = loop.parameters.filter { joined.keys.has($0.value) }.map(\.parameter)
    let local = inner.nodes.filter { own in
      guard let scan = own.scan, scan.colocationKey == joined.group,
        case .values(let values)? = scan.access.searches[0].keys.candidates.first, values.count == 1,
        case .parameter(let number, _) = values[0].withoutRelabelling
      else { return false }
      return hashed.contains(number)
    }
    // The keys and the rows of these scans stay on their node.
    joined.saving += joined.node.estimate.rows * local.reduce(0) { $0 + (1 + $1.estimate.rows) * Cost.row }
    if loop.parameters.isEmpty { joined.saving -= (joined.runCount - 1) * inner.estimate.total }
    if loop.type.isInner, let scan = inner.scan, !local.isEmpty { joined.keys.formUnion(scan.hashedColumns(of: inner)) }
    joined.node = node.over([joined.node, inner])
    return joined
  }

  /// - Parameter values: of the first columns of the node.
  private static func passing(_ values: [Expression], of input: Divided, through node: PlanNode) -> Divided {
    var output = input
    output.node = node.over([input.node])
    output.keys = Set(zip(node.columns, values).filter { input.keys.has($1) }.map(\.0.id))
    return output
  }
}

extension Relation {
  fileprivate var locksRows: Bool {
    if case .scan(let scan) = operation { scan.isLocked } else { inputs.contains(where: \.locksRows) }
  }
}

extension PlanNode {
  fileprivate func over(_ inputs: [PlanNode]) -> PlanNode { PlanNode(operation, inputs, columns: columns, estimate) }
}

extension Set<Int> {
  /// Whether a value is one of these columns, and compares as that column does.
  fileprivate func has(_ value: Expression) -> Bool {
    if case .column(let id, let type) = value.withoutRelabelling {
      contains(id) && !type.kind.equatesOtherBytes
    } else {
      false
    }
  }
}

extension TableScan {
  /// Set where all relations that it reads are in one colocation group.
  fileprivate var colocationKey: ColocationKey? {
    let table = access.table
    guard table.partitioning == nil, table.primaryKey.hashColumnCount == 1, access.searches.count == 1 else {
      return nil
    }
    let relation = access.searches[0].relation
    return relation.id == table.id || table.isColocated(with: relation) ? table.colocationKey : nil
  }

  /// The columns of its output that have the value of the distribution column.
  fileprivate func hashedColumns(of node: PlanNode) -> Set<Int> {
    let values = if case .groups(let keys, _) = output { keys } else { output.expressions }
    let position: Set<Int> = [access.relation.primaryKey.columns[0].column]
    return Set(zip(node.columns, values).filter { position.has($1) }.map(\.0.id))
  }
}
