/// Writes the fields of a message in the wire format of Protocol Buffers.
struct ProtobufWriter {
  private(set) var bytes: [UInt8] = []

  private enum WireType: UInt64 {
    case varint = 0
    case fixed64 = 1
    case counted = 2
  }

  mutating func write(_ field: UInt64, varint value: UInt64) {
    begin(field, .varint)
    append(varint: value)
  }

  mutating func write(_ field: UInt64, fixed value: UInt64) {
    begin(field, .fixed64)
    withUnsafeBytes(of: value.littleEndian) { bytes += $0 }
  }

  mutating func write(_ field: UInt64, bytes content: some Collection<UInt8>) {
    begin(field, .counted)
    append(varint: UInt64(content.count))
    bytes += content
  }

  mutating func write(_ field: UInt64, text: String) { write(field, bytes: text.utf8) }

  mutating func write(_ field: UInt64, message fields: (inout ProtobufWriter) -> Void) {
    begin(field, .counted)
    // Most messages are so short that their length takes this one byte.
    bytes.append(0)
    let start = bytes.count
    fields(&self)
    let count = bytes.count - start
    guard count >= 0x80 else { return bytes[start - 1] = UInt8(count) }
    var length = ProtobufWriter()
    length.append(varint: UInt64(count))
    bytes.replaceSubrange(start - 1..<start, with: length.bytes)
  }

  private mutating func begin(_ field: UInt64, _ type: WireType) { append(varint: field << 3 | type.rawValue) }

  private mutating func append(varint value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }
}
