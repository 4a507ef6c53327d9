import Batches
import Expressions
import Plan
import Values

/// The rows of several plans, one after the other.
final class AppendOperator: Operator {
  private var numbers: Range<Int>
  private let open: (Int) throws(SQLError) -> any Operator
  private var current: (any Operator)?

  init(count: Int, _ open: @escaping (Int) throws(SQLError) -> any Operator) {
    numbers = 0..<count
    self.open = open
  }

  convenience init(_ inputs: [any Operator]) {
    var rest = Array(inputs.reversed())
    self.init(count: inputs.count) { _ in rest.removeLast() }
  }

  func next() throws(SQLError) -> Step {
    while true {
      switch try current?.next() ?? .end {
      case .end:
        current = nil
        guard let number = numbers.popFirst() else { return .end }
        current = try open(number)
      case let step: return step
      }
    }
  }
}

/// INTERSECT or EXCEPT: yields each different row as often as its counts in the branches say.
final class SetOperator: Operator {
  private let groups: any Operator
  private let isExcept: Bool
  private let isAll: Bool
  private let width: Int
  private let branchCount: Int
  private var waiting: ArraySlice<Row> = []
  private var repeated: Row = []
  private var repeatsLeft = 0

  /// - Parameter groups: runs the `counting` plan of the node.
  init(_ groups: any Operator, isExcept: Bool, isAll: Bool, of node: PlanNode) {
    self.groups = groups
    self.isExcept = isExcept
    self.isAll = isAll
    width = node.columns.count
    branchCount = node.inputs.count
  }

  /// Yields each different row of all branches, and behind it how often each branch has it.
  static func counting(_ node: PlanNode) throws(SQLError) -> PlanNode {
    func numbered(_ types: [SQLType]) -> [PlanColumn] { types.enumerated().map { PlanColumn($0, $1) } }
    let columns = numbered(node.types + node.inputs.map { _ in .int8 })
    // Each branch has a column that only its own rows fill.
    let branches = node.inputs.enumerated().map { number, branch in
      let marks = node.inputs.indices.map { Expression.constant($0 == number ? .int8(1) : .null, .int8) }
      return PlanNode(.project(filter: nil, branch.columns.map(\.value) + marks), [branch], columns: columns)
    }
    let count = try FunctionCatalog.resolveAggregate("count", [.int8]).aggregate
    let counts = columns.suffix(branches.count).map {
      AggregateCall(function: count, arguments: [$0.value], isDistinct: false, filter: nil, type: .int8)
    }
    // Without a key there would be a group even of no rows.
    let keys =
      node.columns.isEmpty ? [Expression.constant(.int4(0), .int4)] : columns.dropLast(branches.count).map(\.value)
    let all = PlanNode(.append(order: []), branches, columns: columns)
    return PlanNode(.group(Grouping(by: keys, counts)), [all], columns: numbered(keys.map(\.type) + counts.map(\.type)))
  }

  func next() throws(SQLError) -> Step {
    var rows: [Row] = []
    while rows.count < Batch.usualCount {
      if repeatsLeft > 0 {
        rows.append(repeated)
        repeatsLeft -= 1
      } else if let group = waiting.popFirst() {
        repeated = Array(group.prefix(width))
        repeatsLeft = count(of: group)
      } else {
        guard rows.isEmpty else { break }
        let step = try groups.next()
        guard case .rows(let more) = step else { return step }
        waiting = more[...]
      }
    }
    return .rows(rows)
  }

  private func count(of group: Row) -> Int {
    let counts = group.suffix(branchCount).map { Int($0.integer ?? 0) }
    let count = counts.dropFirst().reduce(counts[0]) { left, own in
      !isExcept ? min(left, own) : isAll ? max(0, left - own) : own > 0 ? 0 : left
    }
    return isAll ? count : min(count, 1)
  }
}
