import Catalog
import Keys
import Operations
import Schema

/// The objects of the catalog that a branch has to read: those of its origin, the shared ones, and all that have changed since its time.
/// So other databases cost it one look at each of their objects in memory.
struct BranchScope: Sendable {
  /// Nil for all.
  private(set) var objects: Set<TableID>?

  /// Each run of ids that is left out costs three more requests.
  private static let runLengthMin: UInt32 = 64
  private static let runCountMax = 16

  /// - Parameter version: that of the catalog at the branch's time; `live` has it, or a later one.
  init(of origin: DatabaseName?, in live: CatalogSnapshot, since version: UInt64) {
    // The catalog does not say whose objects these were.
    if live.hasRemovedObjects(since: version) { return }
    let name = origin?.name ?? DatabaseDescriptor.ownName
    let needed = live.tables.values.lazy.filter { object in
      let isOwn = object.database != nil ? object.name == name : object.isShared || object.isIn(origin)
      return isOwn || live.hasChanged(object.id, since: version)
    }
    objects = Set(needed.map(\.id))
  }

  /// The keys of the catalog's records, without the longest runs of other objects.
  var ranges: [KeyRange] {
    guard let objects else { return [CatalogRecord.definitions] }
    let ids = objects.map(\.rawValue).sorted() + [.max]
    let runs = zip(ids, ids.dropFirst()).filter { $1 - $0 > Self.runLengthMin }.map { $0 + 1..<$1 }
    let longest = runs.sorted { ($1.count, $0.lowerBound) < ($0.count, $1.lowerBound) }.prefix(Self.runCountMax)
    let kinds: [(TableID) -> CatalogRecord.Key] = [{ .table($0) }, { .sequence($0) }, { .statistics($0) }]
    let others = kinds.flatMap { key in
      longest.map { KeyRange(lower: key(TableID($0.lowerBound)).encoded, upper: key(TableID($0.upperBound)).encoded) }
    }
    return [CatalogRecord.definitions].subtracting(others.merged)
  }
}
