/// The server's side of one SCRAM-SHA-256 login, as PostgreSQL has it: two messages in, two out. Pure.
package struct ScramExchange: Sendable {
  package enum Failure: Error, Hashable, Sendable {
    case malformed(String)
    case wrongProof
  }

  private static let plain = "SCRAM-SHA-256"
  private static let bound = "SCRAM-SHA-256-PLUS"
  package static let nonceByteCount = 18

  private let verifier: ScramVerifier
  private let channelBinding: [UInt8]?
  private let serverNonce: String
  private var first: FirstRound?

  private struct FirstRound {
    /// What the client's last message has to repeat: its header, and the channel's binding where it chose that.
    var binding: [UInt8]
    var nonce: [UInt8]
    var transcript: [UInt8]
  }

  /// - Parameter channelBinding: `tls-server-end-point` of the connection; nil without TLS.
  package init(verifier: ScramVerifier, channelBinding: [UInt8]?, nonce: [UInt8]) {
    precondition(nonce.count >= Self.nonceByteCount, "a nonce of \(nonce.count) bytes is too short")
    self.verifier = verifier
    self.channelBinding = channelBinding
    serverNonce = Base64.encode(nonce)
  }

  package var mechanisms: [String] { channelBinding == nil ? [Self.plain] : [Self.bound, Self.plain] }

  /// - Returns: the challenge.
  package mutating func begin(mechanism: String, message: [UInt8]) throws(Failure) -> [UInt8] {
    guard first == nil, mechanisms.contains(mechanism) else { throw .malformed("the mechanism was not offered") }
    let fields = Self.fields(of: message)
    guard fields.count >= 4, !message.contains(0) else { throw .malformed("the first message is incomplete") }
    let flag = String(decoding: fields[0], as: UTF8.self)
    // "y" says that the client could bind and saw no offer: with TLS, an attacker has removed the offer.
    let flags = mechanism == Self.bound ? ["p=tls-server-end-point"] : channelBinding == nil ? ["n", "y"] : ["n"]
    guard flags.contains(flag) else { throw .malformed("the channel binding does not fit the mechanism") }
    guard fields[1].isEmpty else { throw .malformed("an authorization identity is not supported") }
    // The startup packet has named the user.
    _ = try Self.value("n", fields[2])
    let clientNonce = try Self.value("r", fields[3])
    guard !clientNonce.isEmpty, clientNonce.allSatisfy({ (0x21...0x7e).contains($0) }) else {
      throw .malformed("the nonce is not printable")
    }
    let nonce = clientNonce + Array(serverNonce.utf8)
    let challenge = Array("r=".utf8) + nonce + Array(",s=\(Base64.encode(verifier.salt)),i=\(verifier.iterations)".utf8)
    let header = Array(message[..<fields[2].startIndex])
    first = FirstRound(
      binding: header + (mechanism == Self.bound ? channelBinding ?? [] : []), nonce: nonce,
      transcript: Array(message[header.count...]) + [Self.comma] + challenge + [Self.comma])
    return challenge
  }

  /// - Returns: the server's own proof.
  package func finish(message: [UInt8]) throws(Failure) -> [UInt8] {
    let fields = Self.fields(of: message)
    guard let first, fields.count >= 3, let last = fields.last else {
      throw .malformed("the last message is incomplete")
    }
    guard Base64.decode(try Self.value("c", fields[0])) == first.binding else {
      throw .malformed("the channel binding differs")
    }
    guard try Self.value("r", fields[1]) == first.nonce else { throw .malformed("the nonce differs") }
    guard let proof = Base64.decode(try Self.value("p", last)), proof.count == Digest.byteCount else {
      throw .malformed("the proof cannot be read")
    }
    let transcript = first.transcript + message[..<(last.startIndex - 1)]
    let clientKey = zip(proof, Digest.hmac(key: verifier.storedKey, transcript)).map { $0 ^ $1 }
    guard Digest.areEqual(Digest.sha256(clientKey), verifier.storedKey) else { throw .wrongProof }
    return Array("v=\(Base64.encode(Digest.hmac(key: verifier.serverKey, transcript)))".utf8)
  }

  private static let comma = UInt8(ascii: ",")

  private static func fields(of message: [UInt8]) -> [ArraySlice<UInt8>] {
    message.split(separator: comma, omittingEmptySubsequences: false)
  }

  private static func value(_ name: String, _ field: ArraySlice<UInt8>) throws(Failure) -> [UInt8] {
    guard field.starts(with: "\(name)=".utf8) else { throw .malformed("the attribute \(name) is missing") }
    return Array(field.dropFirst(2))
  }
}
