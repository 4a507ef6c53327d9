import Keys
import Node
import Runtime
import Schema
import Values

extension SimulatedCluster {
  /// Asks for a tablet to be cut in two, at one of the keys that workloads use or where a relation begins. The request is lost
  /// where no node can carry it out now.
  package func cutTablet(at place: UInt64) {
    guard let core = members.lazy.compactMap({ self.registry.core(of: $0) }).first else { return }
    core.runtime.loops[0].spawn {
      guard let (tablet, key) = Self.cut(at: place, in: core.catalog.current) else { return }
      _ = try? await core.gateway.change(.splitTablet(tablet, .plan(key: key)), deadline: nil)
    }
  }

  /// Asks for a tablet and the next one to be merged.
  package func mergeTablets(at place: UInt64) {
    guard let core = members.lazy.compactMap({ self.registry.core(of: $0) }).first else { return }
    core.runtime.loops[0].spawn {
      let tablets = core.catalog.current.tablets.values.filter { !$0.bounds.isEmpty }.sorted { $0.id < $1.id }
      let pairs = tablets.flatMap { left in
        tablets.filter { $0.lower == left.upper && $0.table == left.table && $0.group == left.group }.map {
          (left.id, $0.id)
        }
      }
      if pairs.isEmpty { return }
      let (left, right) = pairs[Int(place % UInt64(pairs.count))]
      _ = try? await core.gateway.change(.mergeTablets(.plan(left, right)), deadline: nil)
    }
  }

  private static func cut(at place: UInt64, in catalog: CatalogSnapshot) -> (TabletID, key: [UInt8])? {
    var random = SeededRandom(seed: place)
    let relations = catalog.tables.values.sorted { $0.id < $1.id }
    guard !relations.isEmpty else { return nil }
    let relation = relations[Int(random.below(UInt64(relations.count)))]
    if relation.storage.group != nil, random.oneIn(2) {
      // Between two hashes. The other cuts divide the rows of a tenant.
      let key = HashBound.key(Int(random.below(8)) * HashBound.count / 8, in: relation.storage)
      return catalog.tablet(of: key).map { ($0.id, key) }
    }
    let number = Int64(random.below(relation.storage.group == nil ? 24 : 6))
    let values = relation.primaryKey.columns.map { column -> Datum in
      switch relation.columns[column.column].type.kind {
      case .int4: .int4(Int32(number))
      case .int8: .int8(number)
      default: .null
      }
    }
    let row = random.oneIn(4) ? nil : try? relation.documentKey(keyValues: values)
    let key = row ?? relation.wholeRange.lower
    return catalog.tablet(of: key).map { ($0.id, key) }
  }
}
