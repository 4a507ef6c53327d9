import Coding

/// What a new node sends to the node port of a member.
package struct JoinRequest: Hashable, Sendable {
  /// Where other nodes will reach it.
  package var address: String
  package var wantedNumber: UInt32?
  /// The rest is empty unless it asks for a certificate.
  package var token: [UInt8] = []
  package var publicKey: [UInt8] = []
  package var hosts: [String] = []

  package init(address: String, wantedNumber: UInt32?) {
    self.address = address
    self.wantedNumber = wantedNumber
  }
}

extension JoinRequest: Record {
  package static var blank: Self { Self(address: "", wantedNumber: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&address)
    try coder.optional(&wantedNumber, blank: 0) { coder, number throws(CodingError) in try coder.fixed(&number) }
    try coder.field(&token)
    try coder.field(&publicKey)
    try coder.field(&hosts)
  }
}

package enum JoinAnswer: Hashable, Sendable {
  /// `members` is as in the settings. The two files are empty unless the node has asked for a certificate.
  case admitted(node: UInt32, cluster: String, members: String, certificate: [UInt8], authorities: [UInt8])
  case refused(String, mayPass: Bool)

  package var encoded: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .admitted(let node, let cluster, let members, let certificate, let authorities):
      writer.write(true)
      writer.writeFixed(node)
      for text in [cluster, members] { writer.write(text) }
      for file in [certificate, authorities] { writer.write(file) }
    case .refused(let reason, let mayPass):
      writer.write(false)
      writer.write(reason)
      writer.write(mayPass)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard try reader.readBool() else {
      self = .refused(try reader.readString(), mayPass: try reader.readBool())
      return
    }
    self = .admitted(
      node: try reader.readFixed(), cluster: try reader.readString(), members: try reader.readString(),
      certificate: try reader.readBytes(), authorities: try reader.readBytes())
  }
}
