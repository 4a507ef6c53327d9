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
    /// The names that tables have given up, each with the version.
    var names: [CatalogSnapshot.QualifiedName: UInt64] = [:]
    /// The newest version that this node has asked about.
    var asked: UInt64 = 0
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
      for case (let old?, let new) in changes ?? [] where old.hasRows && old.fullName != new?.fullName {
        state.names[old.fullName] = version
      }
      let displaced = changes?.compactMap { old, new -> TableDescriptor? in
        guard let new else { return nil }
        let takesName = old?.fullName != new.fullName && state.names[new.fullName] != nil
        return takesName || new.hasRowsElsewhere(than: old) ? new : nil
      }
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

extension TableDescriptor {
  fileprivate var fullName: CatalogSnapshot.QualifiedName { .init(schema: schema, name: name) }
  fileprivate var hasRows: Bool { isTable || partition != nil || view != nil }

  /// Whether a reader that goes by the earlier state reads keys that writers have left, or omits some that they write.
  fileprivate func hasRowsElsewhere(than old: TableDescriptor?) -> Bool {
    if old?.partition?.number != partition?.number || old?.partition?.table != partition?.table { return true }
    guard let old, isStored else { return false }
    return old.storage != storage
      || old.indexes.contains { $0.state.isReadable && index(relation: $0.relation)?.state.addsEntries != true }
  }
}
