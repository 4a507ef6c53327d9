import Coding

/// The fields of a message in the wire format of Protocol Buffers, by their numbers. Bytes that are no message have none.
struct ProtobufFields {
  private(set) var varints: [UInt64: UInt64] = [:]
  /// Texts and inner messages.
  private(set) var counted: [UInt64: [UInt8]] = [:]

  init(of bytes: [UInt8]) {
    var reader = ByteReader(bytes)
    do throws(CodingError) {
      while !reader.isAtEnd {
        let tag = try reader.readVarint()
        switch tag & 7 {
        case 0: varints[tag >> 3] = try reader.readVarint()
        case 1: _ = try reader.readRaw(count: 8)
        case 2: counted[tag >> 3] = try reader.readBytes()
        case 5: _ = try reader.readRaw(count: 4)
        default: throw .malformed(what: "wire type")
        }
      }
    } catch {
      varints = [:]
      counted = [:]
    }
  }
}
