import Foundation
import Node
import Server

/// A file beside the certificates of the machine on which `apus setup` began a cluster. That node has neither `members` nor `join`,
/// so with an empty disk it would begin a second cluster under the same name.
struct FounderMark {
  private let path: String

  init(inCertificates directory: String) { path = directory + "/founder" }

  /// The file stays empty until the node has run.
  func prepare() throws { try "".write(toFile: path, atomically: false, encoding: .utf8) }

  func noteStart() {
    guard text == "" else { return }
    try? "This node has begun a cluster.\n".write(toFile: path, atomically: true, encoding: .utf8)
  }

  /// - Throws: where the node would begin another cluster.
  func requireData(in directory: String, _ configuration: NodeConfiguration) throws {
    guard configuration.members.isEmpty, configuration.join.isEmpty, text?.isEmpty == false,
      !FileManager.default.fileExists(atPath: directory + "/identity")
    else { return }
    throw NodeStartError(
      "\(directory) is empty, but this node has run in a cluster",
      hint:
        "Set join to host:rpc_port of another node, and the others rebuild this one. To begin a new cluster, delete \(path)."
    )
  }

  private var text: String? { try? String(contentsOfFile: path, encoding: .utf8) }
}
