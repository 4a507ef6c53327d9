import Keys
import Operations
import Schema
import Synchronization
import Values

/// Decides whether a gateway takes a snapshot within its region ("Snapshots" on the module's page).
final class RegionalSnapshots: Sendable {
  private let known = Mutex<(catalog: CatalogSnapshot?, keys: [KeyRange]?)>((nil, nil))
  /// By the keys of a first statement: until when it gets a snapshot of all regions, so that a retry cannot miss again.
  private let misses = Mutex<[[KeyRange]: UInt64]>([:])

  /// Each tablet costs its leader some work, and its rest.
  private static let tabletsMax = 256
  private static let missNanoseconds: UInt64 = 30_000_000_000

  /// The keys whose leaders are to be asked; nil where the clocks of all regions are.
  func scope(for reach: () -> SnapshotReach, of transaction: GatewayTransaction) -> (SnapshotReach, [KeyRange])? {
    let catalog = transaction.gateway.catalog
    guard let home = homeKeys(of: transaction, in: catalog), !home.isEmpty else { return nil }
    let reach = reach()
    let scope: [KeyRange]
    switch reach {
    case .only(let keys):
      guard KeySelection.ranges(keys).isWithin(home) else { return nil }
      scope = keys
    case .beginning(let keys):
      guard KeySelection.ranges(keys).isWithin(home), misses.withLock({ $0[keys] ?? 0 }) <= transaction.router.now
      else { return nil }
      scope = home
    }
    return isSmall(scope, in: catalog) ? (reach, scope) : nil
  }

  /// While a lost region has stopped tablets: the keys of all others. Nil at any other time.
  func survivingKeys(for transaction: GatewayTransaction) -> [KeyRange]? {
    let catalog = transaction.gateway.catalog
    guard homeKeys(of: transaction, in: catalog) != nil,
      case let lost = transaction.router.lostRegions(askedSince: transaction.router.now), !lost.isEmpty
    else { return nil }
    let parts = catalog.map.parts(of: .everything).filter { $0.tablet != .catalog }
    let surviving = parts.filter { part in
      catalog.isGlobal(part.tablet) || catalog.tablets[part.tablet].flatMap { lost.loss(of: $0) } == nil
    }
    let scope = surviving.map(\.range).merged
    return surviving.count < parts.count && isSmall(scope, in: catalog) ? scope : nil
  }

  private func isSmall(_ scope: [KeyRange], in catalog: CatalogSnapshot) -> Bool {
    Set(scope.flatMap(catalog.map.parts(of:)).map(\.tablet)).count <= Self.tabletsMax
  }

  func noteMiss(after firstKeys: [KeyRange], now: UInt64) {
    misses.withLock { misses in
      misses = misses.filter { $0.value > now }
      misses[firstKeys] = now + Self.missNanoseconds
    }
  }

  /// Nil in a cluster of one region.
  private func homeKeys(of transaction: GatewayTransaction, in catalog: CatalogSnapshot) -> [KeyRange]? {
    if case let last = known.withLock({ $0 }), last.catalog === catalog { return last.keys }
    let isAlone = catalog.nodes.keys.allSatisfy { catalog.isInRegion(of: transaction.router.node, $0) }
    let keys = isAlone ? nil : transaction.homeKeys
    known.withLock { $0 = (catalog, keys) }
    return keys
  }
}
