import Coding
import Keys
import Operations
import Schema
import Values

/// A `LeaderRequest` as it travels.
package struct RemoteLeaderRequest: Sendable {
  package var tablet: TabletID
  package var planID: RequestID
  /// Nil where the leader's node is expected to have the plan.
  package var plan: [UInt8]?
  package var arguments: PlanArguments
  package var time: HybridTime?
  package var transaction: TransactionReference?
  package var listsKeys = false
  package var reach: LeaderRequest.Reach?

  package init(tablet: TabletID, planID: RequestID, plan: [UInt8]?, arguments: PlanArguments) {
    self.tablet = tablet
    self.planID = planID
    self.plan = plan
    self.arguments = arguments
  }

  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 128)
    writer.writeVarint(tablet.rawValue)
    writer.writeFixed(planID.client)
    writer.writeVarint(planID.sequence)
    writer.writeOptional(plan) { $0.write($1) }
    arguments.write(to: &writer)
    writer.writeOptional(time) { $0.writeFixed($1.rawValue) }
    writer.writeOptional(transaction) { $0.write($1) }
    writer.write(listsKeys)
    if let reach {
      writer.writeVarint(reach.catalogVersion)
      writer.writeArray(reach.transactions.sorted { $0.key < $1.key }) { writer, entry in
        writer.writeVarint(entry.key.rawValue)
        writer.write(entry.value)
      }
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    let client: UInt64 = try reader.readFixed()
    planID = RequestID(client: client, sequence: try reader.readVarint())
    plan = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    arguments = try PlanArguments(from: &reader)
    time = try reader.readOptional { reader throws(CodingError) in try reader.readTime() }
    transaction = try reader.readOptional { reader throws(CodingError) in try reader.readTransactionReference() }
    listsKeys = try reader.readBool()
    if reader.isAtEnd { return }
    let version = try reader.readVarint()
    let transactions = try reader.readArray { reader throws(CodingError) in
      (TabletID(try reader.readVarint()), try reader.readTransactionReference())
    }
    reach = LeaderRequest.Reach(catalogVersion: version, transactions: Dictionary(transactions) { first, _ in first })
  }

  /// - Parameter answer: nil as its value where the node does not have the plan.
  package static func encoded(_ answer: TabletAnswer<LeaderAnswer?>) -> [UInt8] {
    answer.encoded { writer, answer in
      writer.writeOptional(answer) { writer, answer in
        writer.writeFixed(answer.node.rawValue)
        writer.write(answer.rows)
        writer.writeOptional(answer.time) { $0.writeFixed($1.rawValue) }
        writer.writeCount(answer.rowsRead)
        writer.writeArray(answer.keys) { writer, read in
          writer.writeVarint(UInt64(read.table.rawValue))
          writer.write(read.selection)
        }
      }
    }
  }

  package static func answer(decoding bytes: [UInt8]) throws(CodingError) -> TabletAnswer<LeaderAnswer?> {
    try TabletAnswer(decoding: bytes) { reader throws(CodingError) in
      try reader.readOptional { reader throws(CodingError) in
        var answer = LeaderAnswer(node: NodeID(try reader.readFixed()))
        answer.rows = try reader.readRows()
        answer.time = try reader.readOptional { reader throws(CodingError) in try reader.readTime() }
        answer.rowsRead = Int(clamping: try reader.readVarint())
        answer.keys = try reader.readArray(minimumSize: 3) { reader throws(CodingError) in
          (try reader.readTableID(), try reader.readKeySelection())
        }
        return answer
      }
    }
  }
}
