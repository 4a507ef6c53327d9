import Batches
import Coding
import Expressions
import Values

// Operators that make use of the order in which their rows come.

/// `DISTINCT ON`: the first row of each combination of some columns. Rows with equal ones follow one another.
final class UniqueOperator: Operator {
  private let input: any Operator
  private let sorter: RowSorter
  private var latest: Row?

  init(_ input: any Operator, _ sorter: RowSorter) {
    self.input = input
    self.sorter = sorter
  }

  func next() throws(SQLError) -> Step {
    while true {
      let step = try input.next()
      guard case .rows(let rows) = step else { return step }
      var first: [Row] = []
      for row in rows {
        if let latest, sorter.compare(latest, row) == 0 { continue }
        latest = row
        first.append(row)
      }
      if !first.isEmpty { return .rows(first) }
    }
  }
}

/// Cuts its input into series where some keys change, and gives each series to an operator of its own. So a sort or a grouping yields rows
/// before it has read all.
final class TiesOperator: Operator {
  final class Keys: Sendable {
    fileprivate let projection: Projection
    fileprivate let sorter: RowSorter

    init(_ keys: [Expression]) {
      projection = Projection(keys, where: nil)
      sorter = RowSorter(equating: Array(keys.indices), types: keys.map(\.type))
    }
  }

  /// The input, with an end behind each series.
  private final class Series: Operator {
    let input: any Operator
    let keys: Keys
    let context: EvaluationContext
    var waiting: ArraySlice<Row> = []
    /// The rows that the series takes whatever their keys are. An operator for each few rows would cost more than its work.
    var freeCount = 0
    /// The keys of its last rows; nil before the first of these.
    var current: Row?

    init(_ input: any Operator, _ keys: Keys, _ context: EvaluationContext) {
      self.input = input
      self.keys = keys
      self.context = context
    }

    /// - Returns: nil when rows are waiting.
    func fill() throws(SQLError) -> Step? {
      guard waiting.isEmpty else { return nil }
      let step = try input.next()
      guard case .rows(let rows) = step else { return step }
      waiting = rows[...]
      return nil
    }

    func next() throws(SQLError) -> Step {
      if let step = try fill() { return step }
      var rows = Array(waiting.prefix(freeCount))
      waiting = waiting.dropFirst(rows.count)
      freeCount -= rows.count
      while let row = waiting.first {
        let own = try keys.projection.output(of: row, context)
        if let current, keys.sorter.compare(current, own) != 0 { break }
        current = own
        rows.append(waiting.removeFirst())
      }
      return rows.isEmpty ? .end : .rows(rows)
    }
  }

  private let series: Series
  private let open: (any Operator) -> any Operator
  private let stepRows: Int
  private var current: (any Operator)?
  /// What comes behind the rows of the latest step.
  private var held: Step?

  init(
    _ input: any Operator, _ keys: Keys, _ context: EvaluationContext, _ demand: Demand,
    each open: @escaping (any Operator) -> any Operator
  ) {
    series = Series(input, keys, context)
    stepRows = min(max(1, demand.expected ?? .max), Batch.usualCount)
    self.open = open
  }

  func next() throws(SQLError) -> Step {
    if let step = held.take() { return step }
    var made: [Row] = []
    while made.count < stepRows {
      let step = try advance()
      guard case .rows(let rows) = step else {
        if made.isEmpty { return step }
        held = step
        break
      }
      made += rows
    }
    return .rows(made)
  }

  private func advance() throws(SQLError) -> Step {
    while true {
      if let step = try current?.next() {
        guard case .end = step else { return step }
        current = nil
      }
      if let step = try series.fill() { return step }
      series.current = nil
      series.freeCount = min(stepRows, series.waiting.count, 256) - 1
      current = open(series)
    }
  }
}

/// The rows of several sorted inputs, in that order. Of equal rows, those of earlier inputs come first.
final class MergeOperator: Operator {
  private let inputs: [any Operator]
  private let sorter: RowSorter
  private var waiting: [ArraySlice<Row>]
  /// The numbers of the inputs that have rows waiting. The one whose row comes next is the last.
  private var ready: [Int] = []
  /// Those of the others that have not ended.
  private var drained: ArraySlice<Int>

  init(_ inputs: [any Operator], _ sorter: RowSorter) {
    self.inputs = inputs
    self.sorter = sorter
    waiting = inputs.map { _ in [] }
    drained = ArraySlice(inputs.indices)
  }

  func next() throws(SQLError) -> Step {
    while let number = drained.first {
      switch try inputs[number].next() {
      case .rows(let rows):
        waiting[number] = rows[...]
        insert(number)
      case .end: break
      case let other: return other
      }
      drained.removeFirst()
    }
    var rows: [Row] = []
    while drained.isEmpty, rows.count < Batch.usualCount, let number = ready.popLast() {
      rows.append(waiting[number].removeFirst())
      if waiting[number].isEmpty { drained = [number] } else { insert(number) }
    }
    return rows.isEmpty ? .end : .rows(rows)
  }

  private func insert(_ number: Int) {
    // The input with the least row comes last.
    let place = ready.partitionPoint { other in
      let order = sorter.compare(head(number), head(other))
      return order != 0 ? order < 0 : number < other
    }
    ready.insert(number, at: place)
  }

  private func head(_ number: Int) -> Row { waiting[number][waiting[number].startIndex] }
}

extension RowSorter {
  /// Tells whether rows are equal in some columns.
  init(equating columns: [Int], types: [SQLType]) {
    self.init(keys: columns.map { SortKey(column: $0, descending: false, nullsFirst: false) }, types: types)
  }
}
