import Keys
import Logging
import Runtime
import Synchronization

/// What the links of one transport share.
final class TransportCore: @unchecked Sendable {
  // `@unchecked`: the constants are Sendable; `limiter` and the two hooks are touched only on
  // `loop`, the hooks being set once before anything starts.

  let identity: NodeIdentity
  let runtime: Runtime
  let loop: any Loop
  let clock: HybridClock
  let settings: TransportSettings
  let handlers = Handlers()
  let logger: Logger
  /// Where others reach this node; empty if it does not say.
  let address: String
  let verifyPeer: @Sendable (NodeIdentity) -> PeerVerdict
  let peerSaidAddress: @Sendable (NodeID, Address) -> Void
  let folders: FolderProgress
  let versions: @Sendable () -> NodeVersions
  /// In a struct, since a closure that is a mutex's whole value gets more thunks around it at each `withLock`.
  struct Joins { var handler: JoinHandler? }
  let joins = Mutex(Joins())
  private let observers = Mutex<[@Sendable (NodeID, PeerChange) -> Void]>([])
  private let meters = Mutex<[NodeID: PeerMeter]>([:])
  private let fenced = Atomic(false)
  private let sentFrames = Atomic<UInt64>(0)
  private var limiter = LogLimiter()
  var introduced: (AcceptedLink, NodeIdentity) -> Void = { _, _ in }

  var sentFrameCount: UInt64 { sentFrames.load(ordering: .relaxed) }
  func countFrame() { sentFrames.wrappingAdd(1, ordering: .relaxed) }

  init(
    identity: NodeIdentity, runtime: Runtime, loop: any Loop, clock: HybridClock, settings: TransportSettings,
    logger: Logger, address: Address?, peerSaidAddress: @escaping @Sendable (NodeID, Address) -> Void,
    folders: FolderProgress, versions: @escaping @Sendable () -> NodeVersions,
    verifyPeer: @escaping @Sendable (NodeIdentity) -> PeerVerdict
  ) {
    self.address = address?.description ?? ""
    self.peerSaidAddress = peerSaidAddress
    self.folders = folders
    self.versions = versions
    self.identity = identity
    self.runtime = runtime
    self.loop = loop
    self.clock = clock
    var settings = settings
    settings.payloadBytesMax = min(settings.payloadBytesMax, FrameDecoder.payloadBytesLimit)
    self.settings = settings
    self.logger = logger
    self.verifyPeer = verifyPeer
  }

  var now: UInt64 { runtime.clock.monotonicNanoseconds() }

  func onLoop(_ body: @escaping @Sendable () -> Void) {
    if loop.isCurrent { body() } else { loop.execute(body) }
  }

  // MARK: Who may talk

  /// Whether this node's clock runs at another rate than most nodes' clocks. It then sends only pings, and accepts no node.
  var isFenced: Bool {
    get { fenced.load(ordering: .relaxed) }
    set { fenced.store(newValue, ordering: .relaxed) }
  }

  /// Why the node must not be talked to; nil if it may.
  /// - Parameter expected: who was dialed; nil for an accepted connection.
  func objection(to introduction: Introduction, _ proof: PeerProof, expecting expected: NodeID?) -> String? {
    let said = CertifiedNode(cluster: "\(introduction.identity.cluster)", number: introduction.identity.node.rawValue)
    switch proof {
    case .notAsked, .node(said): break
    case .anonymous: return "a node needs a certificate"
    case .node(let certified): return "the certificate is for \(certified), and not for \(said)"
    }
    if let objection = introduction.objection(from: identity) { return objection }
    let peer = introduction.identity
    if let expected, peer.node != expected { return "\(expected) was dialed, and \(peer.node) answered" }
    if case .refuse(let reason) = verifyPeer(peer) { return reason }
    let (own, theirs) = (versions(), introduction.versions)
    if let obstacle = theirs.obstacle(beside: own) { return "node \(peer.node.rawValue) \(obstacle)" }
    return own.obstacle(beside: theirs).map { "node \(identity.node.rawValue) \($0)" }
  }

  func isOfSameBuild(_ introduction: Introduction) -> Bool { introduction.versions.build == versions().build }

  /// What this node says of itself to another one.
  func introduction(to node: NodeID) -> Introduction {
    var introduction = Introduction(identity: identity, recipient: node, address: address, progress: folders.own())
    introduction.versions = versions()
    return introduction
  }

  /// Moves the hybrid clock behind the time that came with a frame.
  /// - Returns: false if that time is too far ahead: the frame must be dropped, or its content would spread the error
  ///   that its time was stopped from spreading.
  func admit(_ time: HybridTime, from node: NodeID, _ meter: PeerMeter?) -> Bool {
    do throws(HybridClock.Skewed) {
      try clock.observe(time)
      return true
    } catch {
      let ahead = error.received.microseconds - min(error.received.microseconds, error.wallMicroseconds)
      let complaint = "the clock of \(node) is \(ahead / 1000) ms ahead"
      meter?.update { status in
        status.skewedFrames += 1
        status.lastError = complaint
      }
      report(
        "\(node)/skew", "a clock is too far ahead; the frame is dropped",
        [
          "node": "\(node)", "ahead_ms": "\(ahead / 1000)",
        ])
      return false
    }
  }

  // MARK: Telling others

  func report(_ cause: String, _ message: Logger.Message, _ metadata: Logger.Metadata) {
    if limiter.admits(cause, now: now) { logger.warning(message, metadata: metadata) }
  }

  func observe(_ observer: @escaping @Sendable (NodeID, PeerChange) -> Void) {
    observers.withLock { $0.append(observer) }
  }

  func announce(_ node: NodeID, _ change: PeerChange) {
    for observer in observers.withLock({ $0 }) { observer(node, change) }
  }

  // MARK: Meters

  func meter(of node: NodeID) -> PeerMeter? { meters.withLock { $0[node] } }

  func addMeter(of node: NodeID) -> PeerMeter {
    meters.withLock { meters in
      let meter = meters[node] ?? PeerMeter()
      meters[node] = meter
      return meter
    }
  }

  func removeMeter(of node: NodeID) { meters.withLock { $0[node] = nil } }

  var statuses: [NodeID: PeerStatus] { meters.withLock { $0.mapValues(\.current) } }
}
