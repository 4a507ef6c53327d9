import Encryption
import PlacementRules

/// What Kubernetes and the cluster say at one time. The keys of the dictionaries are the numbers of nodes.
package struct Observation: Sendable {
  package struct Volume: Sendable {
    /// A volume whose claim is being deleted counts as lost.
    package enum State: Sendable { case unbound, bound, lost }

    package var state = State.unbound
    package var requestedBytes = 0.0
    /// 0 while it is unbound.
    package var capacityBytes = 0.0
    /// Since when only its file system has yet to grow, in seconds.
    package var awaitsMountSince: Double?
    /// Why it does not grow, in the words of Kubernetes.
    var problem: String?
    var isDeleted = false

    package init() {}

    var isGrowing: Bool { capacityBytes < requestedBytes }
  }

  package struct Pod: Sendable {
    package var uid = ""
    package var revision: String
    package var isReady = false
    /// Its startup probe has passed, which needs no majority.
    var hasStarted = false
    var isEnding = false
    var machine: String?
    /// Why it does not run, in the words of Kubernetes.
    var problem: String?
    var spec = JSON.null

    package init(revision: String) { self.revision = revision }
  }

  /// In seconds.
  package var now = 0.0
  package var volumes: [Int: Volume] = [:]
  /// The revision from which each StatefulSet makes its next pod.
  package var templates: [Int: String] = [:]
  package var pods: [Int: Pod] = [:]
  /// Why the API server would not create a node's next pod. The operator asks only for pods that are missing or due for a restart.
  package var rejections: [Int: String] = [:]
  /// Nil in a round that does not look at the roles and databases.
  package var inventory: RolesAndDatabases?
  /// Nil where no node is ready.
  package var cluster: ClusterView?
  package var load: Autoscaling.Load?

  package init() {}
}

/// What follows from a spec, with its placement file and its secrets.
package struct Demands: Sendable {
  /// Of pods. Nil while a secret that they need is missing or unusable.
  package var revision: String?
  /// The digest of the schedule.
  var backups: String?
  /// Those of the cluster's tablespaces, once the placement file is applied.
  package var rules: [String: PlacementRule] = [:]
  package var isPlacementApplied = true
  /// Of the encryption key.
  package var keyFingerprint: String?
  /// Those of the declared roles, by the names of their secrets.
  var passwords: [String: String] = [:]
  /// Random bytes, for salts.
  var entropy: [UInt8] = []
  /// Why the spec cannot be used.
  package var fault: String?

  package init() {}

  /// Why no node could start with this entry of a secret.
  package static func fault(ofKey bytes: [UInt8]?, in secret: String) -> String? {
    guard let bytes else { return "there is no secret \(secret) with the entry key" }
    do {
      _ = try OperatorKey(parsing: bytes, from: "the key of the secret \(secret)")
      return nil
    } catch {
      return error.message
    }
  }

  /// Why a node whose files are under the ledger's key could not open them with the keys of a secret.
  package static func fault(ofKeys keys: [[UInt8]], in secret: String, ledger: Ledger?) -> String? {
    guard let known = ledger?.keyFingerprint, !keys.contains(where: { fingerprint(ofKey: $0) == known }) else {
      return nil
    }
    return "the secret \(secret) has a new key, and lacks the nodes' present key in previous-key"
  }

  /// As `apus encryption status` shows it. Nil for bytes that are no key.
  package static func fingerprint(ofKey bytes: [UInt8]) -> String? {
    (try? OperatorKey(parsing: bytes, from: ""))?.fingerprint
  }
}
