import Expressions
import Runtime
import Values

/// Sorts all rows, or keeps the first of them. At the gateway, what memory does not hold goes to files.
final class SortOperator: Operator {
  private let input: any Operator
  private let sorter: RowSorter
  private let run: Run
  private let memory: MemoryShare?
  /// The first rows, as long as memory holds them.
  private var top: TopRows?
  private var rows: [Row] = []
  private var size = 0
  private var runs: SortedRuns?
  private var sorted: (any Operator)?

  /// Up to this many first rows are kept in a heap, also at the tablets; more take a sort.
  static let topRowsMax = 100_000

  init(_ input: any Operator, _ sorter: RowSorter, _ run: Run, bound: Int? = nil) {
    self.input = input
    self.sorter = sorter
    self.run = run
    memory = run.limits?.share()
    if let bound, bound <= Self.topRowsMax { top = TopRows(limit: bound, sorter: sorter) }
  }

  func next() throws(SQLError) -> Step {
    while sorted == nil {
      switch try input.next() {
      case .rows(let more): if try !holds(more) { return .wait(spill) }
      case .end:
        if let runs {
          sorted = LateOperator { runs.merged() }
          return .wait(spill)
        }
        if top == nil { sorter.sort(&rows) }
        sorted = ListedRows(top?.takeSorted() ?? rows)
        rows = []
      case let other: return other
      }
    }
    return try sorted?.next() ?? .end
  }

  /// - Returns: false where the rows have to go to a file.
  private func holds(_ more: [Row]) throws(SQLError) -> Bool {
    if top == nil { rows += more } else { for row in more { top?.insert(row) } }
    guard let memory, let limits = run.limits else { return true }
    size = top?.memoryEstimate ?? more.reduce(size) { $0 + $1.sizeEstimate }
    if memory.holds(size) { return true }
    guard let space = limits.spillSpace else { throw .tooMuchMemory("Sorting", memory) }
    rows += top?.takeSorted() ?? []
    top = nil
    if runs == nil { runs = SortedRuns(sorter, in: space, memoryMax: limits.memoryBytesMax) }
    return false
  }

  private func spill() async throws(SQLError) {
    try await runs?.add(rows)
    rows = []
    size = 0
    memory?.hold(0)
  }
}
