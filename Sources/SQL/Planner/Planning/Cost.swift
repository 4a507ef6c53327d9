/// What steps of a query cost, in microseconds, roughly. Only their ratios decide.
package enum Cost {
  /// A question to tablets, and its answer.
  static let roundTrip = 300.0
  /// A row that a tablet looks at.
  static let scanned = 0.5
  /// The same where its node has the row in the column cache.
  static let cached = 0.004
  /// A row that a tablet sends.
  package static let row = 1.0
  /// A key that a tablet looks for.
  package static let lookup = 6.0
  /// A row in a hash table, or looked up there.
  static let hashed = 0.3
  package static let joined = 0.3
  /// A pair of rows whose condition is tested.
  static let pair = 0.1

  /// The side of a join that is read first is held in memory up to this many rows before the other side is opened.
  package static let gatheredMax = 1_000_000.0
  package static let gatheredBatchesMax = 2_000
}

/// How a relation's rows are found by values of one of its columns.
package struct Lookup {
  /// Of the relation, before any condition.
  package var rowCount: Double
  /// Rows of each value.
  var rowsOfKey: Double
  /// Whether an index leads to the rows, each of which has to be looked up then.
  var isByIndex: Bool
  /// Whether the table was never analyzed.
  var isGuess: Bool
  /// What it costs to look at a row instead.
  var costOfScanned = Cost.scanned

  private var costOfKey: Double {
    Cost.lookup + rowsOfKey * (isByIndex ? Cost.lookup + Cost.row : Cost.scanned + Cost.row)
  }

  func cost(ofKeys count: Double) -> Double { Cost.roundTrip + count * costOfKey }

  /// With more values it is cheaper to look at every row.
  package var keysMax: Double { isGuess ? 1_000 : max(50, rowCount * costOfScanned / costOfKey) }
}
