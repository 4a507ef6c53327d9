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
    let others = await askOthers(.historyHolds) { reader throws(CodingError) in
      let node = NodeID(try reader.readNarrow())
      let holds = try reader.readArray { reader throws(CodingError) in try HistoryHold(from: &reader, of: node) }
      return (node, (holds: holds, isCramped: try reader.readBool()))
    }
    let own = (holds: ownHolds(), isCramped: router.tablets.hosts[0].isCramped)
    return Dictionary(others + [(router.node, own)]) { first, _ in first }
  }

  func encodedHolds() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(UInt64(router.node.rawValue))
    writer.writeArray(ownHolds()) { $1.write(to: &$0) }
    writer.write(router.tablets.hosts[0].isCramped)
    return writer.bytes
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

extension HistoryHold {
  fileprivate func write(to writer: inout ByteWriter) {
    writer.write(kind.rawValue)
    writer.writeOptional(processID) { $0.writeVarint(UInt64(UInt32(bitPattern: $1))) }
    writer.writeOptional(transaction) { $0.write($1) }
    writer.writeFixed(time.rawValue)
    writer.writeVarint(ageMicroseconds)
    writer.writeVarint(limitMicroseconds)
  }

  fileprivate init(from reader: inout ByteReader, of node: NodeID) throws(CodingError) {
    guard let kind = Kind(rawValue: try reader.readByte()) else { throw .malformed(what: "kind of a history hold") }
    self.init(
      kind: kind, node: node,
      processID: try reader.readOptional { reader throws(CodingError) in Int32(bitPattern: try reader.readNarrow()) },
      transaction: try reader.readOptional { reader throws(CodingError) in try reader.readTransactionID() },
      time: HybridTime(rawValue: try reader.readFixed()), ageMicroseconds: try reader.readVarint(),
      limitMicroseconds: try reader.readVarint())
  }
}
