import Coding
import Keys
import Operations
import Schema

extension MutateRequest.Whole {
  /// A node of cluster version 11 expects a leader to know all that follows from its statement. This one declines, and that node's
  /// gateway does the work.
  init(ofVersion11 reader: inout ByteReader) throws(CodingError) {
    self.init(catalogVersion: try reader.readVarint())
    mustDecline = true
    switch try reader.readByte() {
    case 0: break
    case 1: _ = try reader.readTableRead()
    case 2:
      _ = try reader.readArray { reader throws(CodingError) in try reader.readVarint() }
      _ = try reader.readBool()
    default: throw .malformed(what: "look-up of a statement")
    }
  }
}
