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
      var reader = ByteReader(bytes)
      let limit = Int(clamping: try reader.readVarint())
      return try await loop.compute {
        var writer = ByteWriter()
        let totals = statistics.ownTotals(limit: limit)
        writer.writeArray(totals) { $1.write(to: &$0) }
        for row in totals { row.roundTrips.write(to: &writer) }
        return writer.bytes
      }
    }
    node.transport.handle(NodeService.resetStatements.rawValue, on: node.runtime.loops[0]) { _, bytes, _ in
      var reader = ByteReader(bytes)
      statistics.resetOwn(try StatementFilter(from: &reader))
      return []
    }
  }

  func totals(limit: Int) async -> [StatementTotals] {
    var writer = ByteWriter()
    writer.writeCount(limit)
    let answers = await gateway.askOthers(.statements, writer.bytes) {
      reader throws(CodingError) -> [StatementTotals] in
      var totals = try reader.readArray(minimumSize: 38) { reader throws(CodingError) in
        try StatementTotals(from: &reader)
      }
      for row in totals.indices { totals[row].roundTrips = try RoundTripSample(from: &reader) }
      return totals
    }
    return Array(answers.joined())
  }

  func reset(_ filter: StatementFilter) async {
    var writer = ByteWriter()
    filter.write(to: &writer)
    _ = await gateway.askOthers(.resetStatements, writer.bytes) { _ throws(CodingError) in }
  }
}
