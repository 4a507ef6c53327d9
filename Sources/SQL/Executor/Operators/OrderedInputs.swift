import Batches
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

/// Gives each series of rows that tie in some keys to an operator of its own. So a sort or a grouping yields rows before it has read all.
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
    /// Nil before the first row of a series.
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
      var rows: [Row] = []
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
      current = open(series)
    }
  }
}

/// The rows of several sorted inputs, in that order.
final class MergeOperator: Operator {
  private var inputs: [(source: any Operator, waiting: ArraySlice<Row>)]
  private let sorter: RowSorter

  init(_ inputs: [any Operator], _ sorter: RowSorter) {
    self.inputs = inputs.map { ($0, []) }
    self.sorter = sorter
  }

  func next() throws(SQLError) -> Step {
    while let place = inputs.firstIndex(where: \.waiting.isEmpty) {
      switch try inputs[place].source.next() {
      case .rows(let rows): inputs[place].waiting = rows[...]
      case .end: inputs.remove(at: place)
      case let other: return other
      }
    }
    if inputs.isEmpty { return .end }
    var rows: [Row] = []
    while true {
      var least = 0
      for place in inputs.indices.dropFirst() where sorter.compare(head(place), head(least)) < 0 { least = place }
      rows.append(inputs[least].waiting.removeFirst())
      if inputs[least].waiting.isEmpty || rows.count == Batch.usualCount { return .rows(rows) }
    }
  }

  private func head(_ place: Int) -> Row { inputs[place].waiting[inputs[place].waiting.startIndex] }
}

extension RowSorter {
  /// Tells whether rows are equal in some columns.
  init(equating columns: [Int], types: [SQLType]) {
    self.init(keys: columns.map { SortKey(column: $0, descending: false, nullsFirst: false) }, types: types)
  }
}
