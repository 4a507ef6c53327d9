import Executor
import Keys
import MVCC
import PlacementRules
import Schema
import SessionState
import Transactions
import Values

/// The committed transactions of one database, in commit order. Two streams with the same order yield the same events.
package final class ChangeStream {
  package struct Order: Sendable {
    /// The schema that stands for the database; nil for the cluster's own.
    package var database: TableID?
    package var selection: ChangeSelection
    /// Tests the prefix of a message; nil where none is wanted.
    package var wantsMessage: (@Sendable (String) -> Bool)?
    /// Whether it wants each write of a transaction. Otherwise it gets only rows that other transactions could see.
    package var wantsSteps = true
    package var limits = ExecutionLimits()
    /// For the names and texts of `ChangedTable`.
    package var facts: SessionFacts
    package var searchPath: SearchPath = ["public"]
    package var format = FormatSettings.standard

    package init(database: TableID?, selection: ChangeSelection, facts: SessionFacts) {
      (self.database, self.selection, self.facts) = (database, selection, facts)
    }
  }

  private let order: Order
  private let reader: VersionReader
  private let node: NodeID
  /// All transactions before it have left.
  package private(set) var position: StreamPosition
  package var time: HybridTime { position.time }
  private var known: (history: CatalogHistory, epoch: Epoch)?
  /// How long a window may be since one was full; nil for any length.
  private var windowMicroseconds: UInt64?

  private static let epochsMax = 64
  private var gateway: Gateway { reader.gateway }

  /// - Parameter node: the gateway's.
  package init(_ order: Order, from position: StreamPosition, through gateway: Gateway, on node: NodeID) {
    self.order = order
    reader = VersionReader(gateway: gateway, readsSteps: order.wantsSteps)
    self.node = node
    self.position = position
  }

  /// Yields the next transactions, up to a time at most. It has yielded nothing where it throws an error that `mayPassInStream`.
  /// - Parameters:
  ///   - limit: ends a microsecond.
  ///   - emit: returns whether more is wanted. After false at a commit, the stream is over.
  /// - Throws: 72000 where some changes cannot be read any more.
  package func advance(towards limit: HybridTime, emit: (StreamEvent) async throws(SQLError) -> Bool)
    async throws(SQLError)
  {
    guard limit > time else { return }
    var end = windowMicroseconds.map { min(limit, time.adding(microseconds: $0)) } ?? limit
    try await readCatalog(through: end)
    while let known {
      // A rule changes without a new epoch.
      try requirePlace(for: known.epoch)
      let (epochs, last, history) = try epochs(after: known, through: end)
      let window = Window(epochs, through: last, order.limits)
      do throws(SQLError) { try await fill(window) } catch {
        // No later attempt finds the tablets of a relation that the catalog has forgotten.
        if error.mayPassInStream { try await requireKept(epochs) }
        throw error
      }
      guard window.isFull else {
        try await requireKept(epochs)
        windowMicroseconds = last == limit ? nil : windowMicroseconds.map { $0 + $0 / 4 + 1 }
        guard try await play(window, to: emit) else { return }
        position = StreamPosition(after: last)
        self.known = (history, epochs[epochs.count - 1])
        return
      }
      if let (commit, error) = window.obstacle {
        // The transactions before it leave first.
        end = StreamPosition(commit.rawValue).time
        guard end > time else { throw error }
        continue
      }
      guard let middle = window.middle else { throw .transactionTooLarge }
      (end, windowMicroseconds) = (middle, middle.microseconds - time.microseconds)
    }
  }

  /// Returns when there may be more changes, and after about a second at the latest.
  package func awaitWrite() async {
    await gateway.awaitWrite(to: known?.epoch.wanted.map(\.range) ?? [], since: time)
  }

  private func play(_ window: Window, to emit: (StreamEvent) async throws(SQLError) -> Bool) async throws(SQLError)
    -> Bool
  {
    if window.isEmpty { return true }
    var playback = try await Playback(of: window)
    return try await playback.play { event throws(SQLError) in
      // The stream may begin between the commits of one microsecond.
      guard event.transaction.commit >= position else { return true }
      if case .commit(let transaction) = event { position = transaction.end }
      return try await emit(event)
    }
  }

  // MARK: Definitions

  private func readCatalog(through end: HybridTime) async throws(SQLError) {
    var history: CatalogHistory
    if let known {
      history = known.history
    } else {
      history = try await CatalogHistory(of: order.database, at: time, reader)
    }
    // A node that does not know the tablets of a new table would ask the wrong ones.
    if try await history.read(through: end, reader) || known == nil { try await gateway.requireCaughtUpCatalog() }
    known = if let known { (history, known.epoch) } else { (history, try epoch(from: .zero, history.catalog)) }
  }

  /// - Returns: the epochs up to a time, which is earlier than `limit` where they are many or one cannot be streamed; and the history
  ///   as of that time.
  private func epochs(after known: (history: CatalogHistory, epoch: Epoch), through limit: HybridTime) throws(SQLError)
    -> ([Epoch], HybridTime, CatalogHistory)
  {
    var (history, all) = (known.history, [known.epoch])
    while let start = history.advance(through: limit) {
      let earlier = StreamPosition(start.rawValue).time
      if all.count > Self.epochsMax, earlier > time { return try epochs(after: known, through: earlier) }
      do throws(SQLError) { all.append(try epoch(from: start, history.catalog)) } catch {
        guard earlier > time else { throw error }
        return try epochs(after: known, through: earlier)
      }
    }
    return (all, limit, history)
  }

  private func epoch(from start: HybridTime, _ catalog: CatalogSnapshot) throws(SQLError) -> Epoch {
    let live = gateway.catalog
    var order = order
    if case .publications(let names) = order.selection {
      // A publication may have had another name then, or may have come later.
      order.selection = .publications(
        try names.map { name throws(SQLError) in
          if catalog.publication(named: name) != nil { return name }
          guard let later = CatalogHistory.view(of: order.database, in: live).publication(named: name) else {
            throw SQLError(.undefinedObject, "publication \"\(name)\" does not exist")
          }
          return catalog.tables[later.id]?.auxiliary?.name ?? name
        })
    }
    let epoch = try Epoch(from: start, catalog, order, database: order.facts.databaseObject(in: live))
    try requirePlace(for: epoch)
    return epoch
  }

  /// Today's rules count for earlier rows, too.
  private func requirePlace(for epoch: Epoch) throws(SQLError) {
    let live = gateway.catalog
    guard let place = live.nodes[node]?.place, live.hasConfiningRule else { return }
    for leaf in epoch.wanted {
      let id = (live.tables[leaf.object.id] ?? leaf.object).tablespace
      guard let space = live.tablespaces[id], space.rule.forbids(place) else { continue }
      throw SQLError(
        .objectNotInPrerequisiteState,
        "the changes of table \"\(leaf.object.name)\" may not pass through node \(node.rawValue)",
        detail: "The rule of tablespace \"\(space.name)\" forbids its place.",
        hint: "Connect to a node that may hold these rows, or leave the table out.")
    }
  }

  // MARK: Rows

  private func fill(_ window: Window) async throws(SQLError) {
    let transitions = zip(window.epochs, window.epochs.dropFirst()).map {
      Transition(before: $0, after: $1, reader: reader, limits: order.limits)
    }
    func take(_ version: VersionReader.Version) async throws(SQLError) -> Bool {
      let place = window.place(of: version.time)
      guard let leaf = window.epochs[place].wantedLeaf(with: version.key) else { return true }
      var history = RowHistory(leaf: leaf, reader: reader)
      if place > 0, version.time == window.epochs[place].start {
        guard transitions[place - 1].keepsKeys(leaf) else { return true }
        history = try await transitions[place - 1].history(ofKept: leaf)
      }
      try await history.add(version, to: window)
      return !window.isFull
    }
    var seen: Set<KeyRange> = []
    for (place, epoch) in window.epochs.enumerated() where !window.isFull {
      // No tablet has had to keep the history of a table from before it was wanted.
      let added = epoch.wanted.filter { seen.insert($0.range).inserted }
      let kept = added.filter { place > 0 && transitions[place - 1].keepsKeys($0) }.map(\.range).merged
      try await reader.read(kept, since: max(time, epoch.start.previous), at: window.end, stepsFrom: .max, take: take)
      try await reader.read(
        added.map(\.range).merged.subtracting(kept), since: max(time, epoch.start), at: window.end, stepsFrom: .max,
        take: take)
      if place > 0, !window.isFull { try await transitions[place - 1].addChanges(to: window) }
    }
  }

  /// Tablets let go of the rows of a relation that the catalog has forgotten, and do not say so.
  private func requireKept(_ epochs: [Epoch]) async throws(SQLError) {
    func isCurrent(_ leaf: Leaf, in catalog: CatalogSnapshot) -> Bool {
      guard let object = catalog.tables[leaf.object.id], let root = catalog.tables[object.partition?.table ?? object.id]
      else { return false }
      return (try? Leaf.range(of: object, in: root)) == leaf.range
    }
    try await gateway.requireCurrentCatalog(deadline: nil)
    let read =
      epochs.flatMap(\.wanted)
      + zip(epochs, epochs.dropFirst()).flatMap { before, after in
        after.wanted.compactMap { before.leaves[$0.object.id] }
      }
    if read.allSatisfy({ [catalog = gateway.catalog] in isCurrent($0, in: catalog) }) { return }
    try await gateway.requireCaughtUpCatalog()
    let catalog = gateway.catalog
    let retired = Set(
      catalog.retired.values.flatMap { old in
        ([old.relation] + old.partitions).compactMap { try? Leaf.range(of: $0, in: old.relation) }
      })
    guard read.allSatisfy({ retired.contains($0.range) || isCurrent($0, in: catalog) }) else { throw .snapshotTooOld }
  }
}

extension SQLError {
  static var transactionTooLarge: SQLError {
    SQLError(
      .diskFull, "the temporary files of this node have no room for the changes of a transaction",
      hint: "Free disk space, or read the slot through another node.")
  }

  /// Whether a later attempt may succeed, as leaders are elected or tablets move.
  package var mayPassInStream: Bool {
    [.serializationFailure, .cannotConnectNow, .insufficientResources, .statementCompletionUnknown].contains(state)
  }
}
