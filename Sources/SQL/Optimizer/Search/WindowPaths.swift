import Expressions
import Plan
import Values

/// The way to the values of window functions. The calls of each window get one operator, whose input has that window's order.
struct WindowPaths {
  typealias Calls = [(column: PlanColumn, call: WindowCall)]

  /// Those of the window that runs last.
  private let calls: Calls
  /// With the values of the other calls.
  private let input: Relation
  private let search: Search

  init(_ all: Calls, over input: Relation, _ search: Search) {
    // Applications count on the order in which PostgreSQL's sort for the window leaves the rows.
    let last = (all.first { !$0.call.order.isEmpty } ?? all.first { !$0.call.partition.isEmpty } ?? all[0]).call
    let others = all.filter { !$0.call.hasWindow(of: last) }
    // A window that needs no more than this order follows without a sort.
    let top = others.map(\.call).first { $0.isServed(byOrderOf: last) } ?? last
    let rest = all.filter { !$0.call.hasWindow(of: top) }
    calls = all.filter { $0.call.hasWindow(of: top) }
    self.input = rest.isEmpty ? input : Relation(.window(rest), [input])
    self.search = search
  }

  func best(for goal: Goal) -> Path? {
    let window = calls[0].call
    let order = window.inputOrder(toward: goal.order)
    let varying = order.filter { key in key.sortKey.map { !input.hasOneValue(in: $0.column) } ?? true }
    let sortedCount = zip(varying, goal.order).prefix { $0.isSame(as: $1) && !$0.value.isVolatile }.count
    if sortedCount == 0, !goal.order.isEmpty { return nil }

    var computed: [Relation.Computed] = []
    let keys = order.map { key -> PlanColumn in
      if let own = search.planning.column(key.value) { return own }
      computed.append(.init(column: search.planning.newColumn(for: key.value), value: key.value))
      return computed[computed.count - 1].column
    }
    let own = calls.map { _, given in
      var call = given
      call.partition = keys.prefix(call.partition.count).map(\.value)
      for place in call.order.indices { call.order[place].value = keys[call.partition.count + place].value }
      return call
    }
    let rows = search.estimator.rows(of: input)
    let readsPartition = own.contains { $0.reach == .partition || $0.reach == .peers && $0.order.isEmpty }
    let firstShare = readsPartition ? 1 / search.estimator.groupCount(window.partition, of: rows) : 0
    var below = goal.unordered.adding(PlanNode(.window(own), columns: []).expressions.columnsUsed)
    below.share = min(1, goal.share + firstShare)
    let sort = zip(keys, order).map { SortKey(column: $0.id, descending: $1.descending, nullsFirst: $1.nullsFirst) }
    let sorted = search.sorted(input.computing(computed), by: sort, below)
    var estimate = sorted.estimate.streamed(adding: rows * Cost.looped * Double(own.count))
    estimate.startup = estimate.cost(of: firstShare)
    let node = PlanNode(.window(own), [sorted], columns: sorted.columns + calls.map(\.column), estimate)
    return Path(node: node, sortedCount: sortedCount)
  }
}
