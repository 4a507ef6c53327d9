import Keys

/// Names the relations into which a transaction copies a table and its indexes. Only that transaction sees them.
package enum CopyName: String, CaseIterable, Sendable {
  /// The rows are written anew, and may differ.
  case rewrite = "apus_rewrite_"
  /// The copy has exactly the table's rows when it takes the table's place.
  case move = "apus_move_"

  package func of(_ relation: TableID) -> String { rawValue + String(relation.rawValue) }
}
