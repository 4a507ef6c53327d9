import Keys
import Operations
import Schema
import Values

/// A whole query, for its tablet's leader.
package struct LeaderRequest: Sendable {
  /// What a query needs to read the other tablets that the node leads.
  package struct Reach: Sendable {
    /// Of the gateway's catalog. Only a node that has the same one knows which tablets have the transaction's writes.
    package var catalogVersion: UInt64
    /// The reading transaction in each tablet that it has written to.
    package var transactions: [TabletID: TransactionReference]

    package init(catalogVersion: UInt64, transactions: [TabletID: TransactionReference]) {
      (self.catalogVersion, self.transactions) = (catalogVersion, transactions)
    }
  }

  package var read: LeaderRead
  /// Nil where the leader chooses it.
  package var time: HybridTime?
  /// The reading transaction, if it has written here.
  package var transaction: TransactionReference?
  /// Whether the answer lists the keys that were read, as a serializable transaction needs.
  package var listsKeys = false
  /// Nil where the query stays in its tablet.
  package var reach: Reach?

  package init(_ read: LeaderRead) { self.read = read }
}

package struct LeaderAnswer: Sendable {
  package var rows: [Row] = []
  /// Nil where the query has read nothing.
  package var time: HybridTime?
  package var rowsRead = 0
  package var node: NodeID
  package var keys: [RelationKeys] = []

  package init(node: NodeID) { self.node = node }
}
