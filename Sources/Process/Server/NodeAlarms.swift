import Changes
import Coding
import Encryption
import Keys
import Mutants
import Node
import Standby
import Subscriptions
import Tablet
import Transactions
import Upkeep

/// What only a node itself knows of its health. Any node asks the others for it, so one status has the alarms of all.
struct NodeAlarms: Sendable {
  struct Report: Sendable {
    var node: NodeID
    /// What the operator has to mend.
    var alarms: [String]
    /// Since the node has started.
    var damagedStores: UInt64
    var rebuiltReplicas: UInt64
  }

  private let node: NodeCore
  private let security: SecurityStatus
  private let slots: SlotUpkeep
  private let subscriptions: SubscriptionService
  let upkeep: Upkeep

  init(
    of node: NodeCore, security: SecurityStatus, slots: SlotUpkeep, subscriptions: SubscriptionService, upkeep: Upkeep
  ) {
    self.upkeep = upkeep
    self.subscriptions = subscriptions
    self.slots = slots
    self.node = node
    self.security = security
    node.transport.handle(NodeService.alarms.rawValue, on: node.runtime.loops[0]) { [self] _, _, _ in
      await own().encoded()
    }
  }

  /// Of this node, and of the live ones that answer.
  func ofCluster() async -> [Report] {
    let others = await node.gateway.askOthers(.alarms) { try Report(decodingStartOf: $0) }
    return await [own()] + others
  }

  private func own() async -> Report {
    var alarms: [String] = []
    if node.tablets.isDiskStalled { alarms.append("the disk has stalled: \(stall)") }
    if await node.tablets.isDiskFull { alarms.append("the disk is full") }
    alarms += await node.tablets.strandedTransactions().map {
      "rows of \($0.names) cannot be used, as transaction \($0.id) was committing them and \($0.loss.text)"
    }
    alarms += await node.standbyAlarms()
    if let problem = node.encryptionStatus.problem { alarms.append("files do not get their new key: \(problem)") }
    if let other = node.nodeOfFormerCluster {
      alarms.append(
        "it is a cluster of its own, but node \(other.rawValue) calls it as a member; start it with join and an empty directory"
      )
    }
    let offsets = node.transport.peerStatus().values.compactMap(\.clockOffsetMicroseconds)
    if node.transport.isFenced || offsets.contains(where: { $0.magnitude > node.clock.maxSkewMicroseconds }) {
      alarms.append("the clock is \(clock.note)")
    }
    alarms += security.alarms(now: Int64(node.runtime.clock.wallMicroseconds() / 1_000_000))
    alarms += await slots.alarms()
    alarms += await subscriptions.alarms()
    alarms += await upkeep.reports().filter(\.keepsFailing).map {
      "\($0.kind) \($0.name) of database \($0.database) keeps failing; sys.schedules has the error"
    }.sorted()
    let counters = node.tablets.hosts.map(\.counters)
    return Report(
      node: node.configuration.node, alarms: alarms,
      damagedStores: counters.reduce(0) { $0 + UInt64($1.damagedStores) },
      rebuiltReplicas: counters.reduce(0) { $0 + UInt64($1.rebuiltReplicas) })
  }

  /// A node whose clock is far from most others' hears them not, or is not heard by them.
  var clock: (isOK: Bool, note: String) {
    if node.transport.isFenced {
      return (false, "over 2 % faster or slower than the others, so the node serves nothing")
    }
    let (lag, allowed) = (node.clock.wallLagMicroseconds, Int64(clamping: node.clock.maxSkewMicroseconds))
    let offsets = node.transport.peerStatus().compactMapValues(\.clockOffsetMicroseconds).sorted { $0.key < $1.key }
    let apart = offsets.filter { $0.value.magnitude > allowed.magnitude }
    let isOK = apart.count * 2 <= offsets.count || !Rule.reportsWrongClocks.holds
    if !apart.isEmpty {
      let others = apart.map { peer, offset in
        "\(offset.magnitude / 1000) ms \(offset < 0 ? "ahead of" : "behind") node \(peer.rawValue)"
      }
      return (isOK, "\(others.joined(separator: ", ")): they do not hear each other until the clocks are set")
    }
    if lag > allowed.magnitude {
      return (true, "set back by \(lag / 1000) ms; times only count up until it has caught up")
    }
    return (true, "near to the others")
  }

  var stall: String { "a sync of the log has not returned for \(node.log.stallNanoseconds / 1_000_000_000) s" }
}

extension NodeAlarms.Report: Record {
  static var blank: Self { Self(node: NodeID(0), alarms: [], damagedStores: 0, rebuiltReplicas: 0) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&alarms)
    try coder.field(&damagedStores)
    try coder.field(&rebuiltReplicas)
  }
}
