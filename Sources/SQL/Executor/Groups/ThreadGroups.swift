import Batches
import Expressions
import Synchronization
import Values

/// Partial groups of each query thread, as tablets make them of their rows.
final class ThreadGroups: Sendable {
  private final class Part: Sendable {
    let grouping: Mutex<HashGrouping>

    init(_ grouping: HashGrouping) { self.grouping = Mutex(grouping) }
  }

  private let parts: [Part]

  /// Whether the results are the same in whichever order the rows come.
  static func suits(_ keys: [Expression], _ aggregates: [AggregateCall]) -> Bool {
    !keys.contains(where: \.isVolatile) && aggregates.allSatisfy(\.mergesExactly)
  }

  init(threadCount: Int, each make: () throws(SQLError) -> HashGrouping) throws(SQLError) {
    parts = try (0..<threadCount).map { _ throws(SQLError) in Part(try make()) }
  }

  var groupCount: Int { parts.reduce(0) { $0 + $1.grouping.withLock { $0.groupCount } } }
  var memoryEstimate: Int { parts.reduce(0) { $0 + $1.grouping.withLock { $0.memoryEstimate } } }

  func add(_ batches: ArraySlice<Batch>, onThread number: Int) throws(SQLError) {
    try parts[number].grouping.withLock { grouping throws(SQLError) in
      for batch in batches { try grouping.add(batch) }
    }
  }

  func partialRows() throws(SQLError) -> [Row] {
    var rows: [Row] = []
    for part in parts { rows += try part.grouping.withLock { $0 }.partialRows() }
    return rows
  }
}
