import Coding
import Keys
import Mutants
import Raft

/// Raft messages of any tablets that leave for one node in one turn.
///
/// Format: version byte `2` · count · for each: tablet · from (8) · to (8) · message · flags · the common index · the closed time.
/// Flag 1 says that the sender rests. Flag 2 says that the index is there, and flag 4 that the time is.
package enum RaftFrame {
  private static let formatVersion = Format.raftFrame.version
  private static let restsFlag: UInt8 = 1
  private static let commonIndexFlag: UInt8 = 2
  private static let closedFlag: UInt8 = 4

  /// Packs messages into frames, in order. Only a single message may exceed `bytesMax`: the transport drops what is too
  /// large, and a follower that is far behind in many tablets would get nothing.
  static func cut(_ envelopes: [TurnOutput.Envelope], bytesMax: Int, _ send: (ArraySlice<TurnOutput.Envelope>) -> Void)
  {
    var (start, bytes) = (0, 0)
    for index in envelopes.indices {
      guard case .append(let append) = envelopes[index].message.body else { continue }
      let size = append.entries.reduce(0) { $0 + $1.size }
      if bytes > 0, bytes + size > bytesMax, Rule.cutsFrames.holds {
        send(envelopes[start..<index])
        (start, bytes) = (index, 0)
      }
      bytes += size
    }
    send(envelopes[start...])
  }

  package static func encode(_ envelopes: ArraySlice<TurnOutput.Envelope>) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.write(formatVersion)
    writer.writeCount(envelopes.count)
    for envelope in envelopes {
      writer.writeVarint(envelope.tablet.rawValue)
      writer.writeFixed(envelope.from.raw)
      writer.writeFixed(envelope.to.raw)
      envelope.message.encode(into: &writer)
      var flags: UInt8 = envelope.senderRests ? restsFlag : 0
      if envelope.commonIndex != nil { flags |= commonIndexFlag }
      if envelope.closed != nil { flags |= closedFlag }
      writer.write(flags)
      if let index = envelope.commonIndex { writer.writeVarint(index.raw) }
      envelope.closed?.write(to: &writer)
    }
    return writer.bytes
  }

  package static func decode(_ bytes: [UInt8]) throws(CodingError) -> [TurnOutput.Envelope] {
    var reader = ByteReader(bytes)
    guard try reader.readByte() == formatVersion else { throw .malformed(what: "Raft frame version") }
    return try reader.readArray(minimumSize: 18) { reader throws(CodingError) in
      let tablet = TabletID(try reader.readVarint())
      let from = ReplicaID(try reader.readFixed())
      let to = ReplicaID(try reader.readFixed())
      let message = try Message(from: &reader)
      let flags = try reader.readByte()
      guard flags <= restsFlag | commonIndexFlag | closedFlag else { throw .malformed(what: "flags of a Raft message") }
      return TurnOutput.Envelope(
        tablet: tablet, from: from, to: to, message: message, senderRests: flags & restsFlag != 0,
        commonIndex: flags & commonIndexFlag == 0 ? nil : LogIndex(try reader.readVarint()),
        closed: flags & closedFlag == 0 ? nil : try Served(from: &reader))
    }
  }
}

extension Served {
  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(time.rawValue)
    writer.writeVarint(applied.raw)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    let time = HybridTime(rawValue: try reader.readFixed())
    self.init(time: time, applied: LogIndex(try reader.readVarint()))
  }
}
