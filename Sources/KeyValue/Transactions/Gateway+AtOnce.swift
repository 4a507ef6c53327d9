import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

// What needs no waiting: a few rows whose tablet is led on this node are there for the taking.

extension Gateway {
  package func readAtOnce(_ read: TableRead) -> [Row]? {
    let catalog = self.catalog
    guard let tablet = soleTablet(of: read, in: catalog) else { return nil }
    return readAtOnce(read, in: tablet, at: nil, for: nil)?.rows
  }

  /// The tablet that has all rows of a read; nil also where the catalog has another version of the table.
  func soleTablet(of read: TableRead, in catalog: CatalogSnapshot) -> TabletID? {
    guard !read.wantsColumns, let first = read.selection.firstKey,
      catalog.has(first, of: read.table, version: read.schemaVersion),
      let part = catalog.map.part(with: first)
    else { return nil }
    if !catalog.pending.isEmpty, let table = catalog.tables[read.table],
      partitionDropper(of: table, besides: nil) != nil
    {
      return nil
    }
    if case .ranges(let ranges) = read.selection, let relation = catalog.tables[read.table] {
      let dead = catalog.rangesOfDroppedPartitions(in: relation)
      guard dead.isEmpty || ranges.subtracting(dead) == ranges, !relation.isStraddled(by: read.selection) else {
        return nil
      }
    }
    let isWithin =
      switch read.selection {
      case .points(let keys): keys.count == 1 || part.range.contains(keys[keys.count - 1])
      case .ranges(let ranges): !KeyRange.isLess(part.range.upper, ranges[ranges.count - 1].upper)
      }
    return isWithin ? part.tablet : nil
  }

  func readAtOnce(
    _ read: TableRead, in tablet: TabletID, at time: HybridTime?, for transaction: TransactionReference?
  ) -> ReadAnswer? {
    let host = router.tablets.host(of: tablet)
    guard !router.runtime.faults.perturb("lose an answer of a tablet") else { return nil }
    let request = ReadRequest(
      tablet: tablet, read: read, time: time, resume: nil, maxRows: router.settings.batchRowsMax,
      maxBytes: router.settings.batchBytesMax, transaction: transaction)
    guard let answer = host.readOnCallingThread(request) else { return nil }
    read.meter?.countRoundTrip()
    RoundTripMeter.current?.countAnswered()
    answer.count(in: read.meter)
    return answer
  }
}

extension GatewayTransaction {
  package func readAtOnce(_ read: TableRead) -> [Row]? {
    // A serializable transaction has to remember what it reads, and one of the past asks any replica.
    guard options.isolation < .serializable, options.readTime == nil, !isHomeRegionOnly else { return nil }
    let catalog = catalog
    guard let tablet = gateway.soleTablet(of: read, in: catalog) else { return nil }
    // The table may have changed in a way that the snapshot cannot follow.
    if options.isolation > .readCommitted, (try? table(of: read)) == nil { return nil }
    let (isReadable, snapshot) = state.withLock { state in
      let hasTime = state.snapshot.time != nil || options.isolation == .readCommitted
      return (state.isActive && hasTime && state.snapshot.covers(read.selection), state.snapshot.time)
    }
    let reference = reference(in: tablet)
    guard isReadable, reference != nil || reshapedParticipants.isEmpty,
      let answer = gateway.readAtOnce(read, in: tablet, at: snapshot, for: reference)
    else { return nil }
    hasRead(at: answer.time)
    return answer.rows
  }
}
