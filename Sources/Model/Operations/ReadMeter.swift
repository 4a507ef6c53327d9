import Keys
import Schema
import Synchronization

/// Counts what reads cost, for EXPLAIN ANALYZE.
package final class ReadMeter: Sendable {
  package struct Figures: Sendable {
    /// How often the gateway waited for tablets. Requests that travel at the same time are one round trip.
    package var roundTrips = 0
    package var requests = 0
    /// Rows and index entries that the tablets looked at.
    package var rowsRead = 0
    /// Those of them that a column cache had.
    package var rowsCached = 0
    /// Rows or partial groups that they sent to the gateway.
    package var rowsReturned = 0
    /// The nodes that answered.
    package var nodes: Set<NodeID> = []
  }

  private let state = Mutex(Figures())
  private let total: ReadMeter?

  /// - Parameter total: counts all that this meter counts, too.
  package init(partOf total: ReadMeter? = nil) { self.total = total }

  package var figures: Figures { state.withLock { $0 } }

  package func countRoundTrip() {
    state.withLock { $0.roundTrips += 1 }
    total?.countRoundTrip()
  }

  /// For a leader that has sent its counters in place of the query's rows.
  package func count(rowsReturned: Int) { state.withLock { $0.rowsReturned += rowsReturned } }

  package func countAnswer(of node: NodeID, rowsRead: Int, rowsCached: Int = 0, rowsReturned: Int) {
    state.withLock { figures in
      figures.requests += 1
      figures.rowsRead &+= rowsRead
      figures.rowsCached &+= rowsCached
      figures.rowsReturned += rowsReturned
      figures.nodes.insert(node)
    }
    total?.countAnswer(of: node, rowsRead: rowsRead, rowsCached: rowsCached, rowsReturned: rowsReturned)
  }
}
