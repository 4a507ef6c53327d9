/// One action of the operator. Each can be repeated. The numbers are those of nodes.
package enum Step: Equatable, Sendable, CustomStringConvertible {
  case createVolume(Int)
  /// Sets the size that the node's claim asks for.
  case resizeVolume(Int, bytes: Double)
  case deleteVolume(Int)
  /// Creates or updates the node's StatefulSet. A running pod stays as it is.
  case configure(Int)
  case restart(Int)
  /// Deletes the node's StatefulSet.
  case stop(Int)
  case drain(Int)
  case recommission(Int)
  /// The catalog refuses it while the node has data. Afterwards the node can never join.
  case decommission(Int)
  case applyPlacement
  /// Restores the backup to start from, if there is one, and creates the role for monitoring.
  case open
  case scheduleBackups(digest: String?)
  case finalize
  /// Creates, alters or drops a role or a database. Only the summary may be shown, since the statement can hold a verifier.
  case declare(String, statement: String)

  package var description: String {
    switch self {
    case .createVolume(let node): "creating the volume of node \(node)"
    case .resizeVolume(let node, _): "resizing the volume of node \(node)"
    case .deleteVolume(let node): "deleting the volume of node \(node)"
    case .configure(let node): "configuring node \(node)"
    case .restart(let node): "restarting node \(node)"
    case .stop(let node): "stopping node \(node)"
    case .drain(let node): "draining node \(node)"
    case .recommission(let node): "recommissioning node \(node)"
    case .decommission(let node): "decommissioning node \(node)"
    case .applyPlacement: "applying the placement file"
    case .open: "preparing the data for clients"
    case .scheduleBackups: "setting the schedule of backups"
    case .finalize: "finalizing the upgrade"
    case .declare(let summary, _): summary
    }
  }
}
