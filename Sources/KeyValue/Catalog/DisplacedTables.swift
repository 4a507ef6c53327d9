import Keys
import Runtime
import Schema
import Synchronization

/// The tables whose rows another node may still look for in the wrong place, as it lacks a recent version of the catalog.
///
/// Such a node would miss a write. So writers wait until that version has *spread*: every node has it, or has no lease for an earlier one.
package final class DisplacedTables: Sendable {
  /// An object before and after a change of the catalog.
  typealias Change = (old: TableDescriptor?, new: TableDescriptor?)

  private struct State {
    /// Each with the version that has displaced it.
    var tables: [TableID: UInt64] = [:]
    /// The names that relations and functions have given up, each with the version.
    var names: [BareName: UInt64] = [:]
    /// The newest version that this node has asked about.
    var asked: UInt64 = 0

    mutating func objects(displacedBy changes: [Change], in catalog: CatalogSnapshot) -> [TableDescriptor] {
      var objects: [TableDescriptor] = []
      for (old, new) in changes where old?.fullName != new?.fullName {
        guard let name = old?.bareName, names.updateValue(catalog.version, forKey: name) != catalog.version else {
          continue
        }
        // It may have hidden these on a search path.
        objects += name.objects(in: catalog)
      }
      // No node knows one of these without the others.
      let created = Set(changes.compactMap { $0.old == nil ? $0.new?.id : nil })
      for case (let old, let new?) in changes {
        if new.hasRowsElsewhere(than: old) {
          objects.append(new)
        } else if old?.fullName != new.fullName, let name = new.bareName,
          names[name] != nil
            || name.objects(in: catalog).contains(where: { $0.id != new.id && !created.contains($0.id) })
        {
          objects.append(new)
        }
      }
      return catalog.sources(of: objects)
    }
  }

  private let state = Mutex(State())
  /// Spares the usual write the mutex.
  private let isEmpty = Atomic(true)
  private let loop: any Loop

  package init(on loop: any Loop) { self.loop = loop }

  /// The version that a write to the table has to wait for.
  package func version(of table: TableID) -> UInt64? {
    isEmpty.load(ordering: .acquiring) ? nil : state.withLock { $0.tables[table] }
  }

  /// - Returns: false where this node has already asked whether that version, or a later one, has spread.
  package func beginAsking(about version: UInt64) -> Bool {
    state.withLock { state in
      defer { state.asked = max(state.asked, version) }
      return state.asked < version
    }
  }

  package func noteSpread(of version: UInt64) {
    state.withLock { state in
      state.tables = state.tables.filter { $0.value > version }
      state.names = state.names.filter { $0.value > version }
      isEmpty.store(state.tables.isEmpty, ordering: .releasing)
    }
  }

  /// Call it before any statement can see the catalog.
  /// - Parameter changes: those that have led to it; nil where they are unknown.
  func note(_ changes: [Change]?, in catalog: CatalogSnapshot) {
    let version = catalog.version
    let hasEntries = state.withLock { state in
      let displaced = changes.map { state.objects(displacedBy: $0, in: catalog) }
      for object in displaced ?? catalog.tables.values.filter(\.isTable) {
        state.tables[object.indexedTable ?? object.partition?.table ?? object.id] = version
      }
      isEmpty.store(state.tables.isEmpty, ordering: .releasing)
      return state.tables.values.contains(version) || state.names.values.contains(version)
    }
    guard hasEntries else { return }
    // With a margin for the drift of clocks.
    loop.schedule(after: CatalogLease.duration + CatalogLease.duration / 8) { self.noteSpread(of: version) }
  }
}

extension CatalogSnapshot {
  /// The objects, with what they read in the place of views and functions.
  fileprivate func sources(of objects: [TableDescriptor]) -> [TableDescriptor] {
    var rest = objects
    var seen: Set<TableID> = []
    var sources: [TableDescriptor] = []
    while let object = rest.popLast() {
      guard seen.insert(object.id).inserted else { continue }
      if object.isStored || object.partition != nil {
        sources.append(object)
      } else {
        rest += self.objects(namedBy: object)
      }
    }
    return sources
  }
}

extension TableDescriptor {
  fileprivate var fullName: CatalogSnapshot.QualifiedName { .init(schema: schema, name: name) }

  /// Whether a reader that goes by the earlier state reads keys that writers have left, or omits some that they write.
  fileprivate func hasRowsElsewhere(than old: TableDescriptor?) -> Bool {
    if old?.partition?.number != partition?.number || old?.partition?.table != partition?.table { return true }
    guard let old else { return false }
    if let function, let former = old.function {
      return !former.body.utf8.elementsEqual(function.body.utf8) || former.searchPath != function.searchPath
    }
    guard isStored else { return !(old.view?.sql ?? "").utf8.elementsEqual((view?.sql ?? "").utf8) }
    return old.storage != storage
      || old.indexes.contains { $0.state.isReadable && index(relation: $0.relation)?.state.addsEntries != true }
  }
}
