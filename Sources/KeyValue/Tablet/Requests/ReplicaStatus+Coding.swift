import Coding
import Keys
import Operations
import Schema

extension ReplicaStatus {
  package func write(to writer: inout ByteWriter) {
    writer.writeVarint(tablet.rawValue)
    writer.write(isLeader)
    writer.writeFixed(leader?.rawValue ?? 0)
    writer.writeVarint(term)
    writer.writeVarint(commitIndex)
    writer.writeVarint(appliedIndex)
    writer.writeVarint(sizeBytes)
    writer.writeArray(matchIndexes.sorted { $0.key < $1.key }) { writer, match in
      writer.writeFixed(match.key.rawValue)
      writer.writeVarint(match.value)
    }
    writer.writeOptional(copy) { $1.write(to: &$0) }
    writer.write(load)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    tablet = TabletID(try reader.readVarint())
    isLeader = try reader.readBool()
    let leaderID: UInt32 = try reader.readFixed()
    leader = leaderID == 0 ? nil : NodeID(leaderID)
    term = try reader.readVarint()
    commitIndex = try reader.readVarint()
    appliedIndex = try reader.readVarint()
    sizeBytes = try reader.readVarint()
    matchIndexes = [:]
    for _ in 0..<(try reader.readCount(minimumSize: 5)) {
      let node = NodeID(try reader.readFixed())
      matchIndexes[node] = try reader.readVarint()
    }
    copy = try reader.readOptional { reader throws(CodingError) in try CopyProgress(from: &reader) }
    load = try reader.readTabletLoad()
  }
}
