import Keys
import Runtime

/// Asks another node for its versions with one greeting, before this node has opened its data or has a transport.
///
/// The greeting claims no progress and every earlier cluster version. So an older node answers it, and learns nothing that it would keep.
package struct VersionProbe: Sendable {
  package let identity: NodeIdentity
  package let versions: NodeVersions
  private let runtime: Runtime
  private let timeoutNanoseconds: UInt64

  package init(
    as identity: NodeIdentity, knowing known: ClosedRange<UInt32>, runtime: Runtime, settings: TransportSettings
  ) {
    self.identity = identity
    self.runtime = runtime
    versions = NodeVersions(known: known, current: 0)
    timeoutNanoseconds = settings.connectTimeoutNanoseconds
  }

  /// - Returns: nil where the node does not answer, or refuses this one for another reason than its protocol.
  package func versions(of node: NodeID, at address: Address) async -> NodeVersions? {
    var greeting = Introduction(identity: identity, recipient: node)
    greeting.versions = NodeVersions(known: 0...versions.known.upperBound)
    let loop = runtime.loops[0]
    guard
      let connection = try? await runtime.network.connect(
        to: address, loop: loop, timeoutNanoseconds: timeoutNanoseconds),
      let answer = try? await JoinCall.exchange(
        Frame(kind: .hello, time: .zero, payload: greeting.encoded()), over: connection, on: loop,
        clock: runtime.clock, timeoutNanoseconds: timeoutNanoseconds)
    else { return nil }
    // A node that has heard of this one's progress refuses the greeting, and introduces itself in that refusal.
    if let other = try? Introduction(decodingStartOf: answer.payload) {
      return other.objection(from: identity) == nil ? other.versions : nil
    }
    // Releases of format 9 have an earlier protocol, and no cluster version.
    return answer.payload.starts(with: Introduction.otherProtocol.utf8) ? NodeVersions(known: 0...0) : nil
  }
}
