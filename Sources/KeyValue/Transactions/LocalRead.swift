import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A short read without locks as a call of a tablet on this node.
///
/// Each function returns nil wherever a request would wait or fail, or would yield its rows in several batches.
struct LocalRead {
  private let gateway: Gateway
  private let read: TableRead
  private let tablet: TabletID

  static func rows(of read: TableRead, by gateway: Gateway) -> [Row]? {
    LocalRead(read, by: gateway, in: gateway.catalog)?.answer(at: nil, for: nil)?.rows
  }

  static func rows(of read: TableRead, in transaction: GatewayTransaction) -> [Row]? {
    let options = transaction.options
    // A serializable transaction has to remember what it reads, and one of the past asks any replica.
    guard options.isolation < .serializable, options.readTime == nil, !transaction.isHomeRegionOnly,
      let local = LocalRead(read, by: transaction.gateway, in: transaction.catalog)
    else { return nil }
    // The table may have changed in a way that the snapshot cannot follow.
    if options.isolation > .readCommitted, (try? transaction.table(of: read)) == nil { return nil }
    let (isReadable, snapshot) = transaction.state.withLock { state in
      let hasTime = state.snapshot.time != nil || options.isolation == .readCommitted
      return (state.isActive && hasTime && state.snapshot.covers(read.selection), state.snapshot.time)
    }
    let reference = transaction.reference(in: local.tablet)
    guard isReadable, reference != nil || transaction.reshapedParticipants.isEmpty,
      let answer = local.answer(at: snapshot, for: reference)
    else { return nil }
    transaction.hasRead(at: answer.time)
    return answer.rows
  }

  /// Nil unless one tablet has all rows, and the catalog has the read's version of the table.
  private init?(_ read: TableRead, by gateway: Gateway, in catalog: CatalogSnapshot) {
    guard !read.wantsColumns, read.expectedRows == nil, !Task.isCancelled, let first = read.selection.firstKey,
      catalog.has(first, of: read.table, version: read.schemaVersion), let part = catalog.map.part(with: first)
    else { return nil }
    if !catalog.pending.isEmpty, let table = catalog.tables[read.table],
      gateway.partitionDropper(of: table, besides: nil) != nil
    {
      return nil
    }
    guard let placed = catalog.placed(read.table) else { return nil }
    // A request leaves out the rows of dropped partitions.
    let dead = placed.hasDeadKeys ? catalog.rangesOfDroppedPartitions(in: placed.relation) : []
    switch read.selection {
    case .points(let keys):
      guard keys.count == 1 || part.range.contains(keys[keys.count - 1]),
        dead.isEmpty || !keys.contains(where: { dead.contains($0) })
      else { return nil }
    case .ranges(let ranges):
      guard !KeyRange.isLess(part.range.upper, ranges[ranges.count - 1].upper),
        dead.isEmpty || ranges.subtracting(dead) == ranges, !placed.relation.isStraddled(by: read.selection)
      else { return nil }
    }
    self.gateway = gateway
    self.read = read
    tablet = part.tablet
  }

  private func answer(at time: HybridTime?, for transaction: TransactionReference?) -> ReadAnswer? {
    let router = gateway.router
    guard !router.runtime.faults.perturb("lose an answer of a tablet") else { return nil }
    let request = ReadRequest(
      tablet: tablet, read: read, time: time, resume: nil, maxRows: router.settings.batchRowsMax,
      maxBytes: router.settings.batchBytesMax, transaction: transaction)
    guard let answer = router.tablets.host(of: tablet).readOnCallingThread(request) else { return nil }
    read.meter?.countRoundTrip()
    RoundTripMeter.current?.countAnswered()
    answer.count(in: read.meter)
    return answer
  }
}
