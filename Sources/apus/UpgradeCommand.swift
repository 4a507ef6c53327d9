import ArgumentParser
import Foundation
import Node

/// `apus upgrade`: which releases the nodes run, and the step after which they cannot go back.
struct UpgradeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "upgrade", abstract: "Show the releases of the nodes, or finalize an upgrade.",
    discussion: """
      Stop one node at a time, and start it with the new release. The nodes go on writing the formats of the cluster's \
      version, so each of them can go back to the old release. `finalize` raises the cluster version; from then on the old \
      release refuses the data.
      """,
    subcommands: [Status.self, Finalize.self])

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show the cluster version, and which versions each node knows.")
    @OptionGroup var server: NodePages

    func run() throws {
      let status = try UpgradeCommand.status(at: server)
      let rows = status.nodes.map { node -> [String] in
        guard let release = node.release, let oldest = node.oldestVersion, let newest = node.newestVersion else {
          return ["\(node.id)", "not heard", "-"]
        }
        return ["\(node.id)", release, oldest == newest ? "\(newest)" : "\(oldest) to \(newest)"]
      }
      say("cluster version \(status.clusterVersion)\n")
      say(StatusText.table(["node", "release", "cluster versions"], rows))
      if status.target == status.clusterVersion {
        say("there is nothing to finalize")
      } else {
        say(
          status.obstacle(to: status.target)?.message
            ?? "all nodes know version \(status.target); until `apus upgrade finalize`, each can go back to the old release"
        )
      }
    }
  }

  struct Finalize: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Raise the cluster version, once all nodes run the new release. This cannot be undone.")
    @OptionGroup var server: NodePages

    func run() throws {
      let status = try UpgradeCommand.status(at: server)
      guard status.target > status.clusterVersion else {
        return say("the cluster is at version \(status.clusterVersion); there is nothing to finalize")
      }
      try server.execute(
        "SELECT apus_finalize_upgrade(\(status.target))", at: try server.status(),
        hint: "apus upgrade status shows the nodes")
      say("the cluster is at version \(status.target)")
    }
  }

  private static func status(at server: NodePages) throws -> UpgradeStatus {
    let bytes = try server.get("upgrade")
    let status: UpgradeStatus = try server.document(in: bytes)
    return status
  }
}
