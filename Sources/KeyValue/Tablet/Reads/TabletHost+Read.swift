import Keys
import MVCC
import Operations
import Runtime
import Schema
import Storage
import Traces
import Values

extension TabletHost {
  /// Serves one batch of a read at this node's replica, if it leads. Ends early, with 57014, once its task is cancelled:
  /// by the gateway on this node, or by the transport when the gateway elsewhere gave up or is gone.
  /// - Parameter origin: the node that asks; nil for this one.
  package func read(_ request: ReadRequest, from origin: NodeID? = nil) async -> TabletAnswer<ReadAnswer> {
    let span = beginSpan("read", in: request.tablet, table: request.read.table)
    defer { span?.end() }
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    replica.origins.count(origin ?? environment.node, isBulk: request.resume != nil)
    let catalog = environment.catalog.current
    guard let known = catalog.readableRelation(request.read.table, version: request.read.schemaVersion) else {
      return replica.mismatch(request.read.table)
    }
    sample(request)
    guard let held = replica.held(known.relation) else { return replica.answerToUnheld(known.relation) }
    let time: HybridTime
    let begun = await readTime(in: span) {
      replica.beginRead(at: request.time, of: request.read.selection, for: request.transaction?.id, token: $0)
    }
    switch begun {
    case .done(let safe): time = safe
    case .failed(let error): return .failed(error)
    case .notLeader(let hint): return .notLeader(hint: hint)
    case .notReady, .outcomeUnknown: return .notReady
    case .noRoom: return .noRoom
    case .unknownTablet: return .unknownTablet
    case .schemaMismatch(let version): return .schemaMismatch(version: version)
    case .moved: return .moved
    }
    return await serve(request, of: known, held, at: time, by: replica)
  }

  /// Reads one batch at a time at which nothing can appear any more.
  func serve(
    _ request: ReadRequest, of known: RetiredRelation, _ held: TabletReplica.HeldRelation, at time: HybridTime,
    by replica: TabletReplica
  ) async -> TabletAnswer<ReadAnswer> {
    switch Self.reader(for: request, of: known, held, at: time, by: replica) {
    case .failure(let refusal): return refusal.answer
    case .success(let reader):
      let slice = ReadSlice(request: request, reader: reader, held: held, time: time)
      if case .points(let keys) = request.read.selection, keys.count <= Self.inlinePointsMax,
        request.read.isCheap
      {
        return finish(slice.run(), of: slice, at: replica)
      }
      if let limit = request.read.rowLimit, limit <= Self.inlinePointsMax, request.resume == nil,
        let batch = shortBatch(request, by: reader, held, at: time)
      {
        return finish(.success(batch), of: slice, at: replica)
      }
      let trimCount = replica.trimCount
      do {
        let result = try await run(slice)
        // Otherwise a compaction may have dropped what it should have met.
        let catalog = environment.catalog.current
        guard catalog.keeps(known.relation.storage, of: known.relation.id),
          !known.isForLostPartitions || catalog.retired[known.key] != nil
        else { return .failed(.snapshotTooOld) }
        // Where the tablet was cut in two meanwhile, all rows were still here, unless their files have begun to go.
        if replica.trimCount != trimCount, replica.hasGivenAway(request.read.selection) {
          return replica.answerToGivenAway()
        }
        return finish(result, of: slice, at: replica)
      } catch {
        return .failed(SQLError(.internalError, "a read could not run: \(error)"))
      }
    }
  }

  /// What is said in place of rows.
  struct Refusal: Error {
    var answer: TabletAnswer<ReadAnswer>
    init(_ answer: TabletAnswer<ReadAnswer>) { self.answer = answer }
  }

  /// All that a batch of a read sees.
  static func reader(
    for request: ReadRequest, of known: RetiredRelation, _ held: TabletReplica.HeldRelation, at time: HybridTime,
    by replica: TabletReplica
  ) -> Result<RowReader, Refusal> {
    // Planned before the relation was dropped or emptied, and begun after: it would not see what happened with that. A read
    // that has begun goes on as it is.
    if request.resume == nil, time >= known.until { return .failure(Refusal(replica.mismatch(request.read.table))) }
    return replica.reader(
      of: request.read.selection, by: held.codec, at: time, for: request.transaction,
      through: request.read.ownWritesThrough)
  }

  /// Serves a read if that needs no waiting and is soon over; nil if not, or if there is anything to say but rows: then `read`
  /// says it.
  package func readAtOnce(_ request: ReadRequest, from origin: NodeID? = nil) -> ReadAnswer? {
    guard let replica = replicas[request.tablet] else { return nil }
    let selection = request.read.selection
    // Another node would take the one that answers for the leader.
    let leased = origin == nil && request.transaction == nil ? replica.leasedTime(request.time, of: selection) : nil
    guard
      let time = leased ?? replica.leader?.readTimeAtOnce(request.time, of: selection, for: request.transaction?.id),
      let known = environment.catalog.current.readableRelation(request.read.table, version: request.read.schemaVersion),
      let held = replica.held(known.relation),
      case .success(let reader) = Self.reader(for: request, of: known, held, at: time, by: replica),
      let batch = shortBatch(request, by: reader, held, at: time)
    else { return nil }
    replica.origins.count(origin ?? environment.node)
    sample(request)
    return ReadAnswer(batch, at: time, on: environment.node)
  }

  /// All rows of a read that is short enough for an event loop; nil for any other, and on any error.
  nonisolated func shortBatch(
    _ request: ReadRequest, by reader: RowReader, _ held: TabletReplica.HeldRelation, at time: HybridTime
  ) -> ReadBatch? {
    if case .points(let keys) = request.read.selection, keys.count > Self.inlinePointsMax { return nil }
    do throws(MVCCError) {
      if request.resume == nil, let found = try reader.lookUp(request.read, within: held.bounds, at: time) {
        try reader.requireUncollected(at: time)
        return found
      }
      guard !request.read.isLong, request.read.isCheap else { return nil }
      let slice = ReadSlice(request: request, reader: reader, held: held, time: time)
      let hasColumns = request.read.usesColumnCache && !request.read.isBackward && request.read.rowsOfRangeMax == nil
      let rejectedRowsMax = hasColumns ? Self.inlineRejectedRowsMax : .max
      let batch = try slice.run(versionsMax: Self.inlineVersionsMax, rejectedRowsMax: rejectedRowsMax).get()
      return batch.resume == nil ? batch : nil
    } catch {
      return nil
    }
  }

  /// A cheap read of at most this many keys runs on the loop: it is over sooner than another thread would begin.
  private static var inlinePointsMax: Int { 64 }
  /// Nor may a scan look at more versions on the loop, which takes less than a millisecond. One that has to is given up there,
  /// and begins anew on a thread. A hundred rows that are changed often have a thousand versions.
  private static var inlineVersionsMax: Int { 2_000 }
  /// Nor may its filter reject more rows there, if a thread could test them by the column cache.
  private static var inlineRejectedRowsMax: Int { 256 }

  private func finish(
    _ result: Result<ReadBatch, MVCCError>, of slice: ReadSlice, at replica: TabletReplica
  ) -> TabletAnswer<ReadAnswer> {
    switch result {
    case .success(let batch):
      return .done(ReadAnswer(batch, at: slice.time, on: environment.node))
    case .failure(let error):
      if case .statement(let error) = error, error.state == .queryCanceled { replica.probe("read stopped half-way") }
      return replica.answer(for: error)
    }
  }
}

/// One batch of a read, ready to run on any thread: what it sees is fixed by its time.
struct ReadSlice: Sendable {
  var request: ReadRequest
  var reader: RowReader
  var held: TabletReplica.HeldRelation
  var time: HybridTime
  /// The number of parts that its read runs in, on as many threads (`TabletHost+ParallelScan`).
  var partCount = 1

  /// - Parameter versionsMax: after so many stored versions a scan fails.
  /// - Parameter rejectedRowsMax: the same for rows that its filter rejects.
  func run(
    versionsMax: Int = .max, rejectedRowsMax: Int = .max, until mark: CancellationMark? = nil
  ) -> Result<ReadBatch, MVCCError> {
    var limits = BatchLimits()
    if let mark { limits.isCanceled = { mark.isSet } }
    limits.versionsInAllMax = versionsMax
    limits.rejectedRowsMax = rejectedRowsMax
    limits.rowsMax = max(1, request.maxRows / partCount)
    limits.bytesMax = max(1, request.maxBytes / partCount)
    limits.memoryMax /= partCount
    if partCount > 1 { limits.versionsMax = .max }
    do throws(MVCCError) {
      let outcome = try held.evaluator.batch(
        of: request.read, by: reader, within: held.bounds, at: time, resume: request.resume, limits: limits)
      try reader.requireUncollected(at: time)
      return .success(outcome)
    } catch {
      return .failure(error)
    }
  }
}

extension TabletReplica {
  /// - Parameter mark: the reader sees what the transaction has written up to there; nil for all.
  func reader(
    of selection: KeySelection, by codec: RowCodec, at time: HybridTime, for transaction: TransactionReference?,
    through mark: SavepointMark? = nil
  ) -> Result<RowReader, TabletHost.Refusal> {
    if hasGivenAway(selection) { return .failure(.init(answerToGivenAway())) }
    guard let store else { return .failure(.init(.notReady)) }
    var overlay: OverlayView?
    if let transaction {
      guard let leader else { return .failure(.init(.notReady)) }
      overlay = leader.overlay(of: transaction, scanning: selection, through: mark)
      if overlay == nil { return .failure(.init(.failed(.transactionLost))) }
    }
    guard let committed = committedIntents(in: selection, at: time, except: transaction?.id) else {
      return .failure(.init(.notReady))
    }
    if !committed.isEmpty { overlay = (overlay ?? OverlayView()).over(committed: committed) }
    return .success(RowReader(store: store, codec: codec, historyCutoff: historyCutoff, overlay: overlay))
  }
}
