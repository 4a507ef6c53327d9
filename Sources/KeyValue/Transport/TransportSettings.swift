import Keys
import Scheduling

/// Limits and times of a `Transport`. The defaults suit a cluster whose nodes are milliseconds apart.
package struct TransportSettings: Sendable {
  /// The longest payload, in bytes. A longer one is refused before it is buffered.
  package var payloadBytesMax = 64 << 20
  /// How long a connection attempt and the handshake may take, each.
  package var connectTimeoutNanoseconds: UInt64 = 2_000_000_000
  /// The first pause after a failed attempt; it doubles up to the longest, and half of it is drawn at random so that
  /// nodes do not redial in step.
  package var reconnectDelayNanoseconds: UInt64 = 50_000_000
  package var reconnectDelayMaxNanoseconds: UInt64 = 2_000_000_000
  /// How often the dialing side asks whether the other side is there.
  package var pingIntervalNanoseconds: UInt64 = 1_000_000_000
  /// A connection over which nothing came for this long is taken for dead. A half-open connection, whose other end is
  /// gone without a word, shows in no other way.
  package var silenceMaxNanoseconds: UInt64 = 3_000_000_000
  /// A link lags while a ping takes longer than this.
  package var lagNanoseconds: UInt64 = 400_000_000
  /// How often a call over such a link is asked whether it is still wanted.
  package var reviewIntervalNanoseconds: UInt64 = 200_000_000
  /// Posts that wait for one peer; beyond either limit the oldest are dropped.
  package var queuedPostsMax = 8192
  package var queuedPostBytesMax = 16 << 20
  /// Calls to one peer that have no answer yet; beyond it calls fail as overloaded. Calls that wait for admission leave a quarter
  /// of it to the others, such as commits and leases.
  package var callsInFlightMax = 4096
  /// Bytes that wait to leave for one peer, besides posts. Beyond it calls fail as congested; an accepted connection
  /// whose other end does not take its answers is closed at four times as much.
  package var queuedBytesMax = 32 << 20
  /// Requests of one peer that run here at a time; beyond it they are answered as overloaded.
  package var requestsRunningMax = 4096
  /// Connections that have not introduced themselves yet.
  package var strangersMax = 64
  /// How long what is sent to a node waits first: a local cluster imitates distances with it.
  package var delaysNanoseconds: [NodeID: UInt64] = [:]
  /// For simulations: one in so many posts and requests of peers is delivered a second time; 0 for none.
  package var repeatsOneIn: UInt64 = 0
  /// Nil on a node that records no spans.
  package var tracing: CallTracing?
  /// The queue in which a peer's request waits to begin; nil for one that never waits. Asked on the transport's loop.
  package var admissionQueue: @Sendable (_ service: UInt8, DatabaseTag) -> AdmissionQueue? = { _, _ in nil }
  /// A request that has waited there for so long is answered as overloaded at the next ping, before its caller gives up.
  package var admissionWaitMaxNanoseconds: UInt64 = 3_000_000_000

  package init() {}
}
