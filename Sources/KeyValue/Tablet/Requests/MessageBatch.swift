import Coding

/// Requests for several tablets of one node in one message, and their answers in the same order.
///
/// Format: count · each request or answer, length-prefixed, as it would travel alone.
package enum MessageBatch {
  package static func encoded(_ requests: [TransactionRequest]) -> [UInt8] { joined(requests.map { $0.encoded() }) }

  package static func stepAnswers(decoding bytes: [UInt8]) throws -> [TabletAnswer<TransactionAnswer>] {
    try parts(of: bytes).map {
      try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readTransactionAnswer() }
    }
  }

  package static func joined(_ parts: [[UInt8]]) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: parts.reduce(2) { $0 + $1.count + 2 })
    writer.writeArray(parts) { $0.write($1) }
    return writer.bytes
  }

  package static func parts(of bytes: [UInt8]) throws(CodingError) -> [[UInt8]] {
    var reader = ByteReader(bytes)
    return try reader.readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readBytes() }
  }
}
