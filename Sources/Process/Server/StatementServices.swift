import Coding
import Executor
import Keys
import Node
import Runtime
import SessionRegistry
import SessionState
import Tablet
import Transactions
import Transport

/// Joins the nodes' statement statistics: each node counts its own sessions, and a reader asks all of them.
struct StatementServices: StatementPeers {
  let gateway: Gateway

  static func serve(_ statistics: StatementStatistics, on node: NodeCore) {
    statistics.connect(StatementServices(gateway: node.gateway))
    // Thousands of rows are sorted and encoded: not on a loop that serves clients.
    let loop = node.runtime.queries.first ?? node.runtime.loops[0]
    node.transport.handle(NodeService.statements.rawValue, on: node.runtime.loops[0]) { _, bytes, _ in
      let limit = Int(clamping: try UInt64(decodingStartOf: bytes))
      return try await loop.compute { TotalsOfNode(all: statistics.ownTotals(limit: limit)).encoded() }
    }
    node.transport.handle(NodeService.resetStatements.rawValue, on: node.runtime.loops[0]) { _, bytes, _ in
      statistics.resetOwn(try StatementFilter(decodingStartOf: bytes))
      return []
    }
  }

  func totals(limit: Int) async -> [StatementTotals] {
    await gateway.askOthers(.statements, limit.encoded()) { try TotalsOfNode(decodingStartOf: $0) }.flatMap(\.all)
  }

  func reset(_ filter: StatementFilter) async {
    _ = await gateway.askOthers(.resetStatements, filter.encoded()) { _ in }
  }
}

private struct TotalsOfNode: Record {
  var all: [StatementTotals] = []

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&all, minimumSize: 38)
    for row in all.indices { try coder.field(&all[row].roundTrips) }
  }
}
