import CatalogChanges
import Crypto
import Keys
import Node
import Runtime
import Schema
import Security
import Values

/// Lets new nodes into the cluster. A secure node wants a node's certificate, or a token; for a token it issues the certificate.
struct JoinService: Sendable {
  var node: NodeCore
  var files: SecurityFiles?
  var audit: AuditLog

  private struct Refusal: Error {
    var reason: String
    /// Only a client that has proved something hears the reason.
    var isSecret = false
    var mayPass = false
  }

  private var cluster: String { "\(node.identity.cluster)" }

  func answer(_ bytes: [UInt8], proof: PeerProof, from remote: Address) async -> [UInt8] {
    guard let question = LineageQuestion(decoding: bytes) else {
      return await answer(join: bytes, proof: proof, from: remote).encoded
    }
    let isTold = if case .node = proof { true } else { files == nil }
    let answer: LineageQuestion.Answer =
      !isTold || node.lineage == 0 ? .unknown : question.lineage == node.lineage ? .same : .other
    return [answer.rawValue]
  }

  private func answer(join bytes: [UInt8], proof: PeerProof, from remote: Address) async -> JoinAnswer {
    let refusal: Refusal
    do {
      return try await admit(try JoinRequest(decodingStartOf: bytes), proof: proof)
    } catch let error as Refusal {
      refusal = error
    } catch let error as SQLError {
      let mayPass = error.state.code.hasPrefix("57") || error.state.code.hasPrefix("40")
      refusal = Refusal(reason: error.message + (error.hint.map { "\nhint: \($0)" } ?? ""), mayPass: mayPass)
    } catch {
      refusal = Refusal(reason: "\(error)", isSecret: true)
    }
    audit.refused("join", ["address": "\(remote.host)", "reason": "\(refusal.reason)"])
    return .refused(
      refusal.isSecret ? "the request is refused; the log of the node that was asked says why" : refusal.reason,
      mayPass: refusal.mayPass)
  }

  private func admit(_ request: JoinRequest, proof: PeerProof) async throws -> JoinAnswer {
    guard request.address.utf8.count <= 300, Address(request.address) != nil, !request.address.contains(",") else {
      throw Refusal(reason: "the new node has named no address", isSecret: true)
    }
    var wanted = request.wantedNumber
    var issuer: (authority: Authority, key: Key)?
    if case .node(let certified) = proof {
      guard certified.cluster == cluster else { throw Refusal(reason: "the certificate is for another cluster") }
      wanted = certified.number
    } else if let files {
      issuer = try await redeem(request, files.current)
    }
    let number = wanted.map { NodeID($0) }
    try await change(.joinNode(number, rpcAddress: request.address))
    let (admitted, members) = try node.catalog.current.admission(of: number, at: request.address)
    let chain = try issuer.map { authority, key in
      let certified = CertifiedNode(cluster: cluster, number: admitted.rawValue)
      return [try authority.issue(node: certified, hosts: request.hosts, for: key, days: Authority.defaultDays.node)]
        + authority.chain
    }
    audit.record("join", "admitted a node", ["new": "\(admitted.rawValue)", "address": "\(request.address)"])
    let authorities = issuer == nil ? [] : files?.current.nodeTrust.authorities ?? []
    return .admitted(
      node: admitted.rawValue, cluster: cluster, members: members, certificate: chain?.flatMap(\.pem) ?? [],
      authorities: authorities.flatMap(\.pem))
  }

  /// Checks the token, and records that this request has used it.
  private func redeem(_ request: JoinRequest, _ credentials: Credentials) async throws -> (Authority, Key) {
    guard let token = JoinToken(bytes: request.token) else {
      throw Refusal(reason: "the new node has neither a certificate nor a token", isSecret: true)
    }
    guard let authority = credentials.authority else {
      // The operator may have put it there a moment ago.
      throw Refusal(reason: "this node has no ca.key, so it cannot take a token", isSecret: true, mayPass: true)
    }
    guard token.isSigned(by: authority, cluster: cluster) else {
      throw Refusal(reason: "the token is not from this cluster's authority", isSecret: true)
    }
    guard node.runtime.clock.wallMicroseconds() / 1_000_000 < token.expiry else {
      throw Refusal(reason: "the token has expired\nhint: apus cert token makes another one.")
    }
    guard node.readiness.isReady else { throw Refusal(reason: "the node is starting", mayPass: true) }
    let key = try Key.read(publicDER: request.publicKey)
    try await change(.spendToken(token.id, by: Digest.sha256(request.encoded())))
    return (authority, key)
  }

  private func change(_ change: CatalogChange) async throws {
    guard node.readiness.isReady else { throw Refusal(reason: "the node is starting", mayPass: true) }
    _ = try await node.gateway.change(change, deadline: nil)
  }
}
