import CatalogChanges
import Keys
import Schema
import Synchronization

/// How the tablets of a node reach what lies above them: the leaders of other tablets, and the gateways of transactions.
/// Installed once the node is put together.
package final class TransactionPeers: Sendable {
  package struct Services: Sendable {
    /// Asks a transaction's anchor; nil if it does not answer now.
    var status: @Sendable (TransactionID, _ anchor: TabletID) async -> TransactionStatus?
    /// Asks a participant for its binding prepare.
    var inquire: @Sendable (TransactionID, _ participant: TabletID) async -> PrepareState
    /// Brings a decision to its participants; whether all of them have it.
    var resolve: @Sendable (Decision) async -> Bool
    /// Tells the gateways of transactions that wait.
    var report: @Sendable ([WaitReport]) -> Void
    /// Asks for a change of the catalog; whether it was made.
    var change: @Sendable (CatalogChange) async -> Bool
    /// Asks another tablet, for a tablet and not for a transaction; nil where it does not answer soon.
    var ask: @Sendable (TabletID, TransactionStep) async -> TransactionAnswer?
    /// Nil unless lost regions have the tablet's majority. The caller has waited so many nanoseconds.
    var loss: @Sendable (TabletID, _ waited: UInt64) -> RegionLoss?

    package init(
      status: @escaping @Sendable (TransactionID, _ anchor: TabletID) async -> TransactionStatus?,
      inquire: @escaping @Sendable (TransactionID, _ participant: TabletID) async -> PrepareState,
      resolve: @escaping @Sendable (Decision) async -> Bool, report: @escaping @Sendable ([WaitReport]) -> Void,
      change: @escaping @Sendable (CatalogChange) async -> Bool,
      ask: @escaping @Sendable (TabletID, TransactionStep) async -> TransactionAnswer?,
      loss: @escaping @Sendable (TabletID, _ waited: UInt64) -> RegionLoss?
    ) {
      self.loss = loss
      self.ask = ask
      self.inquire = inquire
      self.status = status
      self.resolve = resolve
      self.report = report
      self.change = change
    }
  }

  private let installed = Mutex<Services?>(nil)

  package init() {}

  package func install(_ services: Services) { installed.withLock { $0 = services } }
  var services: Services? { installed.withLock { $0 } }
}
