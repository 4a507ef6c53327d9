import Glibc

/// An IPv4 or IPv6 address. One that IPv6 maps from IPv4 counts as that one.
package struct IPAddress: Hashable, Sendable {
  let bytes: [UInt8]

  package init?(_ text: String) {
    var bytes = [UInt8](repeating: 0, count: 16)
    // Behind % stands the interface of a link-local address.
    let host = String(text.prefix { $0 != "%" })
    if inet_pton(AF_INET, host, &bytes) == 1 {
      self.bytes = Array(bytes[..<4])
    } else if inet_pton(AF_INET6, host, &bytes) == 1 {
      self.bytes = bytes.starts(with: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]) ? Array(bytes[12...]) : bytes
    } else {
      return nil
    }
  }

  package var isLoopback: Bool { bytes.count == 4 ? bytes[0] == 127 : bytes.drop { $0 == 0 } == [1] && bytes[15] == 1 }

  /// What one client can be taken to control: an IPv4 address, or the 64 bits of an IPv6 network.
  var origin: [UInt8] { Array(bytes.prefix(8)) }
}
