import Expressions

/// What the steps of a query cost, in microseconds, roughly. Only their ratios decide.
///
/// `tools/bench costs` measures them on one node. A look-up costs ten times less where its row is cached, so the model takes the mean.
enum Cost {
  /// A read of a relation: a call at its leader, or else a request.
  static let read = 25.0
  /// The same inside of a loop, whose runs share their requests.
  static let repeatedRead = 1.5
  /// The beginning of a range, and a whole key.
  static let seek = 2.0
  static let point = 1.0
  /// A row that a tablet looks at.
  static let scanned = 0.45
  /// The same in a large table whose columns a node may cache, and in one that it has cached.
  static let cacheable = 0.2
  static let cached = 0.02
  /// The beginning of such a scan in one tablet, which moves it to another thread.
  static let columnScan = 600.0
  /// A row that a tablet sends, and the same in columns.
  static let row = 0.35
  static let rowInColumns = 0.08
  /// The row that an index entry leads to.
  static let fetch = 2.7
  /// A row in a hash table, or looked up there.
  static let hashed = 0.12
  static let hashTable = 15.0
  /// A row that an operator tests or yields.
  static let passed = 0.05
  /// A value that a grouping computes for a row.
  static let computed = 0.1
  /// One run of a loop's inner side, beside that side's own cost, and a row that the loop yields.
  static let run = 1.0
  static let looped = 0.3
  /// One run of an exchange: its request, and the compilation of its plan.
  static let part = 100.0
  static let sessionCall = 20.0
  static let systemView = 100.0
  /// Of a method that a setting has turned off.
  static let disabled = 1e10

  /// What computing these adds to the cost of a row.
  static func of(_ expressions: [Expression]) -> Double { Double(expressions.count { !$0.isCheap }) }

  /// What rows cost beyond their steps, if they are read whole only to be dropped by a sort. Large scans read columns, and pay none of it.
  static func ofUnwanted(_ rows: Double) -> Double { 2 * min(rows, 1_000) }

  /// - Parameter kept: the first rows, which are all that a reader wants.
  static func sort(of rows: Double, keeping kept: Double) -> Double {
    rows * (0.1 + 0.04 * Double(max(2, min(rows, kept)).exponent))
  }
}
