/// All that the operator remembers of a cluster. It is stored before the steps that follow from it, and outlives the resource as the
/// volumes do. A field that a later release adds has to be optional.
package struct Ledger: Codable, Equatable, Sendable {
  package struct Node: Codable, Equatable, Sendable {
    package enum State: String, Codable, Sendable { case new, member, leaving, gone }

    package var number: Int
    package var zone: ClusterSpec.Zone
    var storageClass: String?
    package var state = State.new
    /// It leaves since an administrator has drained it, so growth does not take it back.
    var isDismissed = false
    var resize: Resize?
  }

  /// A volume has grown, and its file system has not. The pod that had it mounted then gets one restart.
  struct Resize: Codable, Equatable, Sendable {
    var bytes: Double
    var pod: String?
  }

  package static let founders = 1...3

  /// The nodes' setting `cluster`.
  var id: String
  /// The last one that was accepted.
  package private(set) var spec: ClusterSpec
  package var size: Int
  package var nodes: [Node] = []
  var lastNumber = founders.upperBound
  var trend: Autoscaling.Trend?
  /// From then on a founder with an empty volume joins, and cannot begin a second cluster.
  package var isFounded = false
  /// The backup to start from is restored, so clients may come.
  package var isOpen = false
  /// The digest of the schedule that was set.
  var backups: String?
  package var finalizedVersion: String?
  /// The last size of a spec that all volumes had. A spec may go back to it.
  var reachedBytes: Double?
  /// Sizes that a spec has taken back, while claims still ask for them. An administrator's own request is not among them.
  var withdrawnBytes: [Double]?
  /// Of the last encryption key that all nodes have started with.
  package var keyFingerprint: String?

  package init(id: String, spec: ClusterSpec) {
    self.id = id
    self.spec = spec
    size = spec.size
  }

  package mutating func accept(_ new: ClusterSpec) {
    if new.storage.bytes < spec.storage.bytes { withdrawnBytes = (withdrawnBytes ?? []) + [spec.storage.bytes] }
    spec = new
  }

  mutating func set(_ number: Int, to state: Node.State, isDismissed: Bool = false) {
    guard let index = nodes.firstIndex(where: { $0.number == number }) else { return }
    nodes[index].state = state
    nodes[index].isDismissed = isDismissed
  }

  /// Notes that a step has succeeded. Where a crash loses the note, the step runs again.
  package mutating func record(_ step: Step) {
    switch step {
    case .recommission(let number): set(number, to: .member)
    case .decommission(let number): set(number, to: .gone)
    case .open: isOpen = true
    case .scheduleBackups(let digest): backups = digest
    case .finalize: finalizedVersion = spec.version
    case .createVolume, .resizeVolume, .deleteVolume, .configure, .restart, .stop, .drain, .applyPlacement, .declare:
      break
    }
  }
}
