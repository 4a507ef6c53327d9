import Coding
import Keys
import Schema

/// Asks the leader that holds a sequence for its next values. It may answer with fewer.
package struct HeldValuesRequest: Sendable {
  var counter: SequenceCache.Counter
  var tablet: TabletID
  var count: UInt16

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.write(counter)
    writer.writeVarint(tablet.rawValue)
    writer.writeVarint(UInt64(count))
    return writer.bytes
  }
}

extension HeldValuesRequest {
  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    counter = try reader.readCounter()
    tablet = TabletID(try reader.readVarint())
    count = try reader.readNarrow()
  }
}

/// Asks a node how many values it has left of the range that ends at `last`. A node without that range answers with no bytes.
package struct LeftValuesRequest: Sendable {
  var counter: SequenceCache.Counter
  var last: Int64
  /// Whether the values pass to the node that asks.
  var takes: Bool

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.write(counter)
    writer.writeSigned(last)
    writer.write(takes)
    return writer.bytes
  }
}

extension LeftValuesRequest {
  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    counter = try reader.readCounter()
    last = try reader.readSigned()
    takes = try reader.readBool()
  }
}

extension ByteWriter {
  fileprivate mutating func write(_ counter: SequenceCache.Counter) {
    writeVarint(UInt64(counter.sequence.rawValue))
    write(counter.storage)
  }
}

extension ByteReader {
  fileprivate mutating func readCounter() throws(CodingError) -> SequenceCache.Counter {
    SequenceCache.Counter(sequence: try readTableID(), storage: try readStorageID())
  }
}
