import Keys
import Operations
import Schema
import Synchronization
import Values

/// Proves that a snapshot of one region is right for further keys: they have no version between its time and a later snapshot of
/// all regions. So it misses no acknowledged commit of them.
final class SnapshotProof: Sendable {
  private let firstKeys: [KeyRange]
  private let laterSnapshot = Mutex<HybridTime?>(nil)

  init(after firstKeys: [KeyRange]) { self.firstKeys = firstKeys }

  /// - Throws: `SQLError.snapshotMiss`.
  func cover(_ selections: [KeySelection], in transaction: GatewayTransaction) async throws(SQLError) {
    let gateway = transaction.gateway
    let time = if let known = laterSnapshot.withLock({ $0 }) { known } else { try await gateway.snapshotTime() }
    laterSnapshot.withLock { $0 = time }
    do throws(SQLError) {
      var validation = ReadValidation(try reads(of: selections, in: gateway.catalog), of: transaction)
      try await validation.run(through: time, deadline: nil)
    } catch  where error.state == .serializationFailure {
      gateway.regionalSnapshots.noteMiss(after: firstKeys, now: gateway.router.now)
      throw .snapshotMiss
    }
  }

  private func reads(of selections: [KeySelection], in catalog: CatalogSnapshot) throws(SQLError) -> ReadSet {
    var reads = ReadSet([:])
    for selection in selections {
      switch selection {
      case .points(let all):
        for (tablet, keys) in Dictionary(grouping: all, by: { catalog.map.tablet(of: $0) }) {
          guard let tablet else { throw .snapshotMiss }
          reads.add(.points(keys), in: tablet)
        }
      case .ranges(let ranges):
        for range in ranges where !range.isEmpty {
          let parts = catalog.map.parts(of: range)
          guard !parts.isEmpty else { throw .snapshotMiss }
          for part in parts { reads.add(.ranges([part.range]), in: part.tablet) }
        }
      }
    }
    return reads
  }
}
