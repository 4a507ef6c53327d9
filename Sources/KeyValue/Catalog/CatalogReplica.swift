import CatalogChanges
import Keys
import MVCC
import Schema
import Storage
import Synchronization
import Tablet

/// This node's copy of the catalog, kept in step with the catalog tablet's log. Every node has one, so looking something
/// up never asks another node.
package final class CatalogReplica: ApplyObserver, Sendable {
  private struct State {
    var version: UInt64 = 0
    var counters = CatalogCounters.initial
    var nodes: [NodeID: NodeDescriptor] = [:]
    var tables: ObjectTable = [:]
    var tablets: [TabletID: TabletDescriptor] = [:]
    var sequences: [TableID: SequencePosition] = [:]
    var pending: [TableID: PendingTable] = [:]
    var tablespaces: [TableID: TablespaceDescriptor] = [:]
    var retired: [StorageID: RetiredRelation] = [:]
    var nodeNumbers: [NodeID: NodeNumber] = [:]
    var statistics: [TableID: TableStatistics] = [:]
    var spentTokens: [UInt64: [UInt8]] = [:]
    var notes: [BackupNote: [UInt8]] = [:]
    var slots: [UInt64: ReplicationSlot] = [:]
    var isBalancing = true
    var clusterVersion = ClusterVersion.initial
    var revisions = Revisions()
    var views: TransactionViews?
    /// Since the last snapshot was published; nil after a reload.
    var changes: [DisplacedTables.Change]? = []
    /// Counts the calls that have changed the state.
    var generation = 0
    var waiters: [(version: UInt64, continuation: CheckedContinuation<Void, Never>)] = []
  }

  /// The state that some writes make of the one of a generation.
  private struct Prepared {
    var batches: [AppliedWrite]
    var generation: Int
    var state: State
  }

  private let state = Mutex(State())
  private let prepared = Mutex<Prepared?>(nil)
  private let box: CatalogBox
  package let displaced: DisplacedTables
  private let clock: HybridClock
  private let fatal: @Sendable (String) -> Void
  /// Called on the catalog tablet's loop after the snapshot was replaced.
  private let changed: @Sendable (CatalogSnapshot) -> Void

  /// - Parameter fatal: ends the node, for a catalog that cannot be read.
  package init(
    box: CatalogBox, displaced: DisplacedTables, clock: HybridClock, fatal: @escaping @Sendable (String) -> Void,
    changed: @escaping @Sendable (CatalogSnapshot) -> Void
  ) {
    self.box = box
    self.displaced = displaced
    self.clock = clock
    self.fatal = fatal
    self.changed = changed
  }

  package var counters: CatalogCounters { state.withLock { $0.counters } }
  package func position(of sequence: TableID) -> SequencePosition? { state.withLock { $0.sequences[sequence] } }
  /// By their keys.
  package var slots: [UInt64: ReplicationSlot] { state.withLock { $0.slots } }
  package var slotStart: HybridTime { slots.values.filter { $0.loss == nil }.map(\.confirmed.time).min() ?? .max }
  package func note(_ note: BackupNote) -> [UInt8]? { state.withLock { $0.notes[note] } }

  package func prepare(_ batches: [AppliedWrite]) {
    var next = state.withLock { $0 }
    let generation = next.generation
    apply(batches, to: &next)
    prepared.withLock { [next] in $0 = Prepared(batches: batches, generation: generation, state: next) }
  }

  package func applied(_ batches: [AppliedWrite]) {
    let ready = prepared.withLock { $0.take() }
    let before = state.withLock { $0.version }
    state.withLock { state in
      if let ready, ready.generation == state.generation, ready.batches.elementsEqual(batches, by: { $0 == $1 }) {
        let waiters = state.waiters
        state = ready.state
        state.waiters = waiters
      } else {
        apply(batches, to: &state)
      }
      state.generation += 1
    }
    publish(ifNewerThan: before)
  }

  private func apply(_ batches: [AppliedWrite], to state: inout State) {
    for batch in batches {
      var replaced: [TableID: TableDescriptor?] = [:]
      let held = state.pending
      for document in batch.documents {
        if case .table(let id)? = CatalogRecord.Key(decoding: document.documentKey), !replaced.keys.contains(id) {
          replaced.updateValue(state.tables[id], forKey: id)
        }
        apply(document.documentKey, document.packedRow, to: &state)
      }
      // The version is among the last documents of a batch.
      for (id, old) in replaced.sorted(by: { $0.key < $1.key }) {
        let (revision, new) = (Revisions.Revision(version: state.version, time: clock.latest()), state.tables[id])
        state.revisions.note(revision, of: id, from: old, to: new, committed: batch.time)
        let former = old.map { held[id]?.defined($0) ?? $0 }
        state.revisions.history.note(from: former, to: new, at: batch.time, version: state.version)
        state.changes?.append((old, new))
      }
      state.revisions.history.trim(for: state.tables)
    }
  }

  package func reloaded(from store: any Store) throws(StorageError) {
    try state.withLock { (state) throws(StorageError) in
      state = State(changes: nil, generation: state.generation + 1, waiters: state.waiters)
      var cursor = try store.cursor(
        .regular, lower: CatalogRecord.lower, upper: CatalogRecord.upper, pointPrefix: nil)
      var last: [UInt8] = []
      var written: [(id: TableID, time: HybridTime)] = []
      while cursor.isValid {
        // Newest first: later versions of the same document are history.
        if let (document, time, _) = VersionedKey.split(cursor.key), document != last {
          last = document
          let value = cursor.value
          apply(document, value.first == VersionTag.row ? Array(value.dropFirst()) : nil, to: &state)
          if case .table(let id)? = CatalogRecord.Key(decoding: document) { written.append((id, time)) }
        }
        try cursor.next()
      }
      // Any object may have been dropped lately: a compaction leaves no trace of it.
      for (id, time) in written + [(TableID(0), .zero)] {
        let (revision, object) = (Revisions.Revision(version: state.version, time: time), state.tables[id])
        state.revisions.note(revision, of: id, from: nil, to: object, committed: time, isLoaded: true)
      }
      state.revisions.history = ObjectHistory(start: state.revisions.latest)
    }
    publish(ifNewerThan: 0)
  }

  private func apply(_ key: [UInt8], _ value: [UInt8]?, to state: inout State) {
    guard let key = CatalogRecord.Key(decoding: key) else { return }
    do {
      guard let value else {
        switch key {
        case .version, .counters, .balance, .clusterVersion, .spentToken: break
        case .node(let id): state.nodes[id] = nil
        case .table(let id): state.tables[id] = nil
        case .tablet(let id): state.tablets[id] = nil
        case .sequence(let id): state.sequences[id] = nil
        case .pending(let id): state.pending[id] = nil
        case .tablespace(let id): state.tablespaces[id] = nil
        case .retired(let storage):
          guard let id = state.retired.removeValue(forKey: storage)?.relation.id, state.tables[id] == nil else { break }
          state.revisions.note(Revisions.Revision(version: state.version, time: .zero), of: id, isRemoval: true)
        case .nodeNumber(let id): state.nodeNumbers[id] = nil
        case .statistics(let id): state.statistics[id] = nil
        case .note(let note): state.notes[note] = nil
        case .slot(let key): state.slots[key] = nil
        }
        return
      }
      switch try CatalogRecord.decode(key: key, value: value) {
      case .version(let version): state.version = version
      case .counters(let counters): state.counters = counters
      case .node(let node): state.nodes[node.id] = node
      case .table(let table): state.tables[table.id] = table
      case .tablet(let tablet): state.tablets[tablet.id] = tablet
      case .sequence(let id, let position): state.sequences[id] = position
      case .pending(let id, let pending): state.pending[id] = pending
      case .tablespace(let tablespace): state.tablespaces[tablespace.id] = tablespace
      case .retired(let retired): state.retired[retired.key] = retired
      case .nodeNumber(let number): state.nodeNumbers[number.id] = number
      case .statistics(let id, let statistics): state.statistics[id] = statistics
      case .balance(let isOn): state.isBalancing = isOn
      case .clusterVersion(let version): state.clusterVersion = version
      case .spentToken(let id, let request): state.spentTokens[id] = request
      case .note(let note, let bytes): state.notes[note] = bytes
      case .slot(let slot): state.slots[slot.key] = slot
      }
    } catch {
      // Going on would deny tables that exist. Other bytes than this program writes mean another version's data.
      fatal("the catalog record \(key) cannot be read (\(error)): was it written by another version?")
    }
  }

  private func publish(ifNewerThan before: UInt64) {
    let (snapshot, ready) = state.withLock { state -> (CatalogSnapshot?, [CheckedContinuation<Void, Never>]) in
      guard state.version > before else { return (nil, []) }
      state.views = state.pending.isEmpty ? nil : state.views ?? TransactionViews()
      let snapshot = CatalogSnapshot(
        version: state.version, tables: state.tables, tablets: state.tablets, nodes: state.nodes,
        tablespaces: state.tablespaces, pending: state.pending, retired: state.retired,
        drawn: DrawnIDs(
          table: state.counters.table, storage: state.counters.storage, tablet: state.counters.tablet,
          nodes: state.nodeNumbers, tokens: state.spentTokens),
        statistics: state.statistics, isBalancing: state.isBalancing, clusterVersion: state.clusterVersion,
        revisions: state.revisions, views: state.views, slots: Array(state.slots.values))
      displaced.note(state.changes, in: snapshot)
      state.changes = []
      let version = state.version
      let ready = state.waiters.filter { $0.version <= version }.map(\.continuation)
      state.waiters.removeAll { $0.version <= version }
      return (snapshot, ready)
    }
    guard let snapshot else { return }
    box.replace(with: snapshot)
    changed(snapshot)
    for continuation in ready { continuation.resume() }
  }

  /// Returns when this node's catalog has reached `version`.
  package func reached(_ version: UInt64) async {
    await withCheckedContinuation { continuation in
      let isReached = state.withLock { state in
        if state.version >= version { return true }
        state.waiters.append((version, continuation))
        return false
      }
      if isReached { continuation.resume() }
    }
  }
}
