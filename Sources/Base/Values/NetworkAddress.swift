import Glibc

/// An `inet` or `cidr`: an address and how many of its leading bits are the network.
///
/// Values are held as bytes whose order is PostgreSQL's: the family, the network's address, the number of bits, the address.
package struct NetworkAddress: Hashable, Sendable {
  /// 4 or 16 bytes.
  package var address: [UInt8]
  package var bits: Int

  package init(address: [UInt8], bits: Int) {
    self.address = address
    self.bits = bits
  }

  package var isV6: Bool { address.count == 16 }
  package var bitsMax: Int { address.count * 8 }

  /// The bytes that a datum holds.
  package init?(held bytes: [UInt8]) {
    let count = bytes.first == 4 ? 4 : 16
    guard bytes.count == 2 + 2 * count, bytes[0] == 4 || bytes[0] == 6, bytes[1 + count] <= count * 8 else {
      return nil
    }
    address = Array(bytes[(2 + count)...])
    bits = Int(bytes[1 + count])
  }

  package var held: [UInt8] { [isV6 ? 6 : 4] + network.address + [UInt8(bits)] + address }

  private func masked(_ change: (_ byte: UInt8, _ mask: UInt8) -> UInt8) -> [UInt8] {
    address.enumerated().map { index, byte in
      let inside = min(max(bits - index * 8, 0), 8)
      return change(byte, inside == 0 ? 0 : UInt8(truncatingIfNeeded: 0xff << (8 - inside)))
    }
  }

  /// The same without the bits behind the network.
  package var network: NetworkAddress { NetworkAddress(address: masked { $0 & $1 }, bits: bits) }
  package var broadcast: NetworkAddress { NetworkAddress(address: masked { $0 | ~$1 }, bits: bits) }
  package var netmask: NetworkAddress { NetworkAddress(address: masked { $1 }, bits: bitsMax) }
  package var hostmask: NetworkAddress { NetworkAddress(address: masked { ~$1 }, bits: bitsMax) }

  /// Whether all addresses of another network lie in this one.
  package func contains(_ other: NetworkAddress) -> Bool {
    isV6 == other.isV6 && bits <= other.bits
      && NetworkAddress(address: other.address, bits: bits).network.address == network.address
  }
}

// MARK: - Text

extension NetworkAddress {
  /// The address alone.
  package var host: String {
    if !isV6 { return address.map(String.init).joined(separator: ".") }
    var text = [CChar](repeating: 0, count: 64)
    _ = inet_ntop(AF_INET6, address, &text, 64)
    return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  package func text(isNetwork: Bool) -> String { isNetwork || bits != bitsMax ? "\(host)/\(bits)" : host }

  /// - Throws: 22P02 for what is no address; for a `cidr`, with bits behind its network.
  package static func parse(_ text: String, isNetwork: Bool) throws(SQLError) -> NetworkAddress {
    let name = isNetwork ? "cidr" : "inet"
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = parts.first, !first.isEmpty else { throw .invalidSyntax(name, text) }
    var address: [UInt8]
    var bits: Int
    if first.contains(":") {
      address = [UInt8](repeating: 0, count: 16)
      guard inet_pton(AF_INET6, String(first), &address) == 1 else { throw .invalidSyntax(name, text) }
      bits = 128
    } else {
      let octets = first.split(separator: ".", omittingEmptySubsequences: false)
      address = octets.compactMap { $0.utf8.allSatisfy(\.isASCIIDigit) ? UInt8($0) : nil }
      guard address.count == octets.count, isNetwork ? (1...4).contains(octets.count) : octets.count == 4 else {
        throw .invalidSyntax(name, text)
      }
      bits = isNetwork ? max(impliedBits(address[0], octets.count), octets.count * 8) : 32
      address += [UInt8](repeating: 0, count: 4 - address.count)
    }
    if parts.count == 2 {
      guard parts[1].utf8.allSatisfy(\.isASCIIDigit), let given = Int(parts[1]), given <= address.count * 8 else {
        throw .invalidSyntax(name, text)
      }
      bits = given
    }
    let value = NetworkAddress(address: address, bits: bits)
    if isNetwork, value.network != value {
      throw SQLError(
        .invalidTextRepresentation, "invalid cidr value: \"\(text)\"", detail: "Value has bits set to right of mask.")
    }
    return value
  }

  /// Of a network that is written without its last octets, by the classes of old.
  private static func impliedBits(_ first: UInt8, _ octetCount: Int) -> Int {
    if octetCount == 4 { return 32 }
    return first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8
  }
}

// MARK: - Binary

extension NetworkAddress {
  /// PostgreSQL's numbers of the families: those of IPv4 on Linux, and the next one.
  private static let (v4, v6): (UInt8, UInt8) = (2, 3)

  /// Family, bits, whether it is a `cidr`, length, address.
  package func binary(isNetwork: Bool) -> [UInt8] {
    [isV6 ? Self.v6 : Self.v4, UInt8(bits), isNetwork ? 1 : 0, UInt8(address.count)] + address
  }

  /// - Throws: 22P03 for bytes of another shape.
  package static func parse(binary bytes: [UInt8], isNetwork: Bool) throws(SQLError) -> NetworkAddress {
    let name = isNetwork ? "cidr" : "inet"
    guard bytes.count >= 4, bytes[0] == v4 || bytes[0] == v6 else {
      throw SQLError(.invalidBinaryRepresentation, "invalid address family in external \"\(name)\" value")
    }
    let count = bytes[0] == v4 ? 4 : 16
    guard bytes[1] <= count * 8 else {
      throw SQLError(.invalidBinaryRepresentation, "invalid bits in external \"\(name)\" value")
    }
    guard bytes[3] == count, bytes.count == 4 + count else {
      throw SQLError(.invalidBinaryRepresentation, "invalid length in external \"\(name)\" value")
    }
    let value = NetworkAddress(address: Array(bytes[4...]), bits: Int(bytes[1]))
    if isNetwork, value.network != value {
      throw SQLError(
        .invalidBinaryRepresentation, "invalid external \"cidr\" value", detail: "Value has bits set to right of mask.")
    }
    return value
  }
}

/// `macaddr` and `macaddr8`: 6 or 8 bytes.
enum HardwareAddress {
  static func text(_ bytes: [UInt8]) -> String {
    var text: [UInt8] = []
    for (index, byte) in bytes.enumerated() {
      if index > 0 { text.append(UInt8(ascii: ":")) }
      text.appendHex(byte)
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// Hexadecimal digits, with marks between groups of equal length at will. Six bytes become eight with ff:fe inside.
  static func parse(_ text: String, count: Int, typeName: String) throws(SQLError) -> [UInt8] {
    let trimmed = Array(text.utf8.trimmingSpaces())
    let marks = Set(trimmed.filter { $0.hexValue == nil })
    let groups = trimmed.split(whereSeparator: { $0.hexValue == nil })
    let digits = groups.flatMap { $0 }.compactMap(\.hexValue)
    let isRegular =
      marks.count <= 1 && marks.allSatisfy { [UInt8(ascii: ":"), UInt8(ascii: "-"), UInt8(ascii: ".")].contains($0) }
      && Set(groups.map(\.count)).count == 1 && trimmed.count == digits.count + groups.count - 1
    guard isRegular, digits.count == 2 * count || (count == 8 && digits.count == 12) else {
      throw .invalidSyntax(typeName, text)
    }
    var bytes = stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0]) << 4 | UInt8(digits[$0 + 1]) }
    if bytes.count < count { bytes.insert(contentsOf: [0xff, 0xfe], at: 3) }
    return bytes
  }
}
