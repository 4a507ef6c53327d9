import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet

/// Every node asks all nodes which history their readers need, and tells its replicas ("History holds" on the module's page).
extension Gateway {
  private static var intervalMax: UInt64 { 15_000_000_000 }
  /// Longer than a statement waits for a node that is cut off.
  private static var graceMax: UInt64 { 120_000_000_000 }

  private var windowMicroseconds: UInt64 { router.tablets.hosts[0].historyMicroseconds }

  /// Lets this node's replicas collect the history that no reader needs.
  package func trackHistory(while isRunning: () -> Bool) async {
    while isRunning() {
      // Otherwise the catalog may lack nodes.
      if catalogIsCurrent {
        let needed = await neededHistory()
        for host in router.tablets.hosts { host.keep(needed) }
      }
      await router.loop.sleep(nanoseconds: min(windowMicroseconds * 1_000 / 4, Self.intervalMax))
    }
  }

  /// Asks all nodes.
  func neededHistory() async -> NeededHistory {
    let windowStart = clock.latest().subtracting(microseconds: windowMicroseconds)
    let reports = await historyReports()
    let cramped = Set(reports.filter(\.value.isCramped).keys)
    // A destination that is away must not fill a disk.
    let holds = reports.mapValues { $0.holds.filter { cramped.isEmpty || $0.kind != .backup } }
    var needed = history.record(
      holds, of: Set(catalog.nodes.keys).union(holds.keys), windowStart: windowStart,
      now: catalogIsCurrent ? router.now : nil, grace: min(windowMicroseconds * 1_000, Self.graceMax))
    needed.crampedNodes = cramped
    needed.slots = slotHolds(isCramped: !cramped.isEmpty)
    return needed
  }

  package func historyHolds() async -> [HistoryHold] {
    await historyReports().sorted { $0.key < $1.key }.flatMap(\.value.holds).sorted { $0.time < $1.time }
  }

  private func historyReports() async -> [NodeID: (holds: [HistoryHold], isCramped: Bool)] {
    let others = await askOthers(.historyHolds) { bytes in
      let report = try HoldsReport(decodingStartOf: bytes)
      return (report.node, (holds: report.holds, isCramped: report.isCramped))
    }
    let own = (holds: ownHolds(), isCramped: router.tablets.hosts[0].isCramped)
    return Dictionary(others + [(router.node, own)]) { first, _ in first }
  }

  func encodedHolds() -> [UInt8] {
    HoldsReport(node: router.node, holds: ownHolds(), isCramped: router.tablets.hosts[0].isCramped).encoded()
  }

  private func ownHolds() -> [HistoryHold] {
    let now = clock.latest().microseconds
    func hold(_ kind: HistoryHold.Kind, _ time: HybridTime, _ processID: Int32?, _ id: TransactionID?) -> HistoryHold {
      HistoryHold(
        kind: kind, node: router.node, processID: processID, transaction: id, time: time,
        ageMicroseconds: now - min(now, time.microseconds),
        limitMicroseconds: router.tablets.hosts[0].historyHoldMicroseconds)
    }
    let ofTransactions = transactions.all.compactMap { transaction in
      transaction.oldestReadTime.map {
        hold(transaction.hasFixedSnapshot ? .snapshot : .statement, $0, transaction.options.processID, transaction.id)
      }
    }
    return ofTransactions + history.scans.map { hold($0.kind, $0.time, $0.processID, $0.transaction) }
  }
}

extension GatewayTransaction {
  /// Whether all its statements read at one time.
  var hasFixedSnapshot: Bool { options.isolation > .readCommitted || options.readTime != nil }

  /// The earliest time at which it may still look for rows, its scans aside.
  fileprivate var oldestReadTime: HybridTime? {
    state.withLock { state in
      options.readTime ?? state.snapshot.time
        ?? state.statements.searchingSince?.subtracting(microseconds: NeededHistory.marginMicroseconds)
    }
  }
}

/// What holds history back at one node.
private struct HoldsReport: Record {
  var node = NodeID(0)
  var holds: [HistoryHold] = []
  var isCramped = false

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&node)
    let blank = HistoryHold(
      kind: .snapshot, node: node, processID: nil, transaction: nil, time: .zero, ageMicroseconds: 0,
      limitMicroseconds: 0)
    try coder.array(&holds, blank: blank) { coder, hold throws(CodingError) in
      try coder.byte(&hold.kind)
      try coder.optional(&hold.processID, blank: 0) { coder, id throws(CodingError) in try coder.bitPattern(&id) }
      try coder.field(&hold.transaction)
      try coder.field(&hold.time)
      try coder.field(&hold.ageMicroseconds)
      try coder.field(&hold.limitMicroseconds)
    }
    try coder.field(&isCramped)
  }
}
