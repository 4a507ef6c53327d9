import Values

/// The unit of OpenPGP's messages and keys (RFC 4880, 4).
struct PGPPacket {
  enum Tag: UInt8 {
    case sessionKeyForKey = 1
    case signature, sessionKeyForPassword
    case secretKey = 5
    case publicKey, secretSubkey, compressed, encrypted, marker, literal, trust, user, publicSubkey
    case attribute = 17
    /// Encrypted, with a modification detection code.
    case protected
    case comment = 61

    /// Whether a packet only describes a key.
    var isRemark: Bool { [.signature, .marker, .trust, .user, .attribute, .comment].contains(self) }
  }

  /// Nil for a kind that `pgcrypto` does not read.
  var tag: Tag?
  var body: ArraySlice<UInt8>

  /// `pgcrypto` refuses a longer packet, unless it comes in parts.
  private static let lengthMax = 16 << 20
  private static let partSizeExponent: UInt8 = 14

  static func encode(_ tag: Tag, _ body: [UInt8]) -> [UInt8] {
    let partSize = 1 << Int(partSizeExponent)
    var bytes = [0xc0 | tag.rawValue]
    var rest = body[...]
    while rest.count >= partSize {
      bytes.append(0xe0 | partSizeExponent)
      bytes += rest.prefix(partSize)
      rest.removeFirst(partSize)
    }
    switch rest.count {
    case ..<192: bytes.append(UInt8(rest.count))
    case ..<8384: bytes += bigEndianBytes(0xc000 + rest.count - 192, count: 2)
    default: bytes += [0xff] + bigEndianBytes(rest.count, count: 4)
    }
    bytes += rest
    return bytes
  }

  /// Takes the next packet off the input. As in `pgcrypto`, the end of the input also ends the packet.
  /// - Parameter isNested: whether the input is the content of another packet. Only then may a packet lack a length.
  init(from input: inout ArraySlice<UInt8>, isNested: Bool = false) throws(SQLError) {
    let first = try input.takeByte()
    guard first >= 0x80 else { throw .corruptMessage }
    let isOldFormat = first < 0xc0
    tag = Tag(rawValue: isOldFormat ? (first >> 2) & 15 : first & 63)
    body = []
    if isOldFormat, first & 3 == 3 {
      guard isNested else { throw .corruptMessage }
      swap(&body, &input)
      return
    }
    var isPartial: Bool
    repeat {
      var length = try input.takeNumber(isOldFormat ? 1 << Int(first & 3) : 1)
      isPartial = !isOldFormat && (224..<255).contains(length)
      if isPartial {
        length = 1 << (length & 31)
      } else if !isOldFormat, length >= 192 {
        length = try length == 255 ? input.takeNumber(4) : (length - 192) * 256 + input.takeNumber(1) + 192
      }
      guard length <= Self.lengthMax else { throw .corruptMessage }
      body += input.prefix(length)
      isPartial = isPartial && input.count >= length
      input = input.dropFirst(length)
    } while isPartial
  }
}

extension ArraySlice<UInt8> {
  mutating func take(_ wanted: Int) throws(SQLError) -> [UInt8] {
    guard wanted <= count else { throw .corruptMessage }
    defer { removeFirst(wanted) }
    return [UInt8](prefix(wanted))
  }

  mutating func takeByte() throws(SQLError) -> UInt8 {
    guard let byte = popFirst() else { throw .corruptMessage }
    return byte
  }

  mutating func takeNumber(_ size: Int) throws(SQLError) -> Int { try take(size).reduce(0) { $0 << 8 | Int($1) } }

  /// A number of any size, which follows its count of bits.
  mutating func takeLargeNumber() throws(SQLError) -> [UInt8] {
    let bitCount = try takeNumber(2)
    return try take((bitCount + 7) / 8)
  }
}

func bigEndianBytes(_ number: Int, count: Int) -> [UInt8] {
  (0..<count).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
}

/// OpenPGP's checksum of a key.
func sumOfBytes(_ bytes: [UInt8]) -> [UInt8] { bigEndianBytes(bytes.reduce(0) { $0 + Int($1) }, count: 2) }
