import Catalog
import CatalogChanges
import Coding
import Keys
import Operations
import Raft
import Schema
import Tablet

/// Global tables, and tables that have lost their names.
extension Sample {
  static func globalRecords() throws -> [Sample] {
    var node = Example.node
    node.readLeaseEpoch = 3
    var table = Self.table
    table.keyLayout.hasProxyLocks = true
    return [
      try Sample(
        "node with an epoch of read leases", node, write: { $0.write($1) }, read: { try $0.read(NodeDescriptor.self) }),
      try Sample("table with proxy locks", table, write: { $0.write($1) }, read: { try $0.read(TableDescriptor.self) }),
      Sample("holders of read leases", bytes: LeaseRoll(epochs: [NodeID(1): 0, NodeID(4): 3]).encoded()) {
        try LeaseRoll(decodingStartOf: $0).encoded()
      },
    ]
  }

  static func globalMessages() throws -> [Sample] {
    let range = KeyRange(lower: [1, 2], upper: [1, 3])
    let notice = WriteNotice(
      tablet: TabletID(1_005), stamp: .init(term: 2, number: 7), applied: LogIndex(40), keys: [range], endsLease: true)
    // All nodes have to name the lock of a key alike.
    let locks = ProxyLocks(
      for: [[0, 0, 0, 5, 0, 0, 0, 0, 7]], of: Self.table.foreignKeys[0], in: Self.table, ranges: [range],
      strength: .update)
    let context = TransactionContext(
      id: Example.transaction, isolation: .readCommitted, readTime: nil, statement: 2, oldestRunning: 2, lastKept: 1,
      epoch: nil, lockTimeoutMilliseconds: 0)
    let request = MutateRequest(
      tablet: notice.tablet, id: RequestID(client: 1, sequence: 9), floor: 8, payload: .hold(locks.held),
      transaction: context)
    let spread = CatalogChangeRequest(id: request.id, floor: 8, action: .settle(300, awaitsWriters: false))
    return [
      Sample("question whether a catalog has spread", bytes: spread.encoded()) {
        try CatalogChangeRequest(decoding: $0).encoded()
      },
      Sample("wait for a catalog alone", bytes: AwaitCatalogRequest(version: 300, awaitsWriters: false).encoded()) {
        try AwaitCatalogRequest(decodingStartOf: $0).encoded()
      },
      try Sample("notice of writes", notice, write: { $1.write(to: &$0) }, read: { try WriteNotice(from: &$0) }),
      try Sample(
        "end of read leases", CatalogChange.endReadLeases(of: NodeID(4), epoch: 3), write: { $0.write($1) },
        read: { try $0.read(CatalogChange.self) }),
      Sample("proxy locks", bytes: request.encoded()) { try MutateRequest(decoding: $0).encoded() },
    ]
  }
}
