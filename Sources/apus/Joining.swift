import Foundation
import Keys
import Logging
import Node
import PostgresClient
import Runtime
import Server

/// A node that joins a running cluster learns from it which number it has, and who the members are. Its data directory keeps
/// that, so the cluster is asked once.
struct Joining {
  /// The data directory; absolute.
  var directory: String

  /// Puts what the node has to know into its settings, if it joins or has joined.
  func complete(_ configuration: inout NodeConfiguration, logger: Logger) throws {
    guard configuration.members.isEmpty else { return }
    let file = try NodeIdentityFile.read(
      from: directory, versions: ApusVersion.clusterVersions, files: PosixFileSystem())
    let hasJoined = file.flatMap { file in file.founders.map { $0[file.identity.node] == nil } } ?? false
    guard hasJoined || !configuration.join.isEmpty else { return }
    configuration.hasJoined = true
    if let file {
      let node = file.identity.node.rawValue
      guard !configuration.nodeIsGiven || configuration.node == node else {
        throw NodeStartError(
          "\(directory) belongs to node \(node), not to node \(configuration.node)",
          hint: "Give each node a data directory of its own.")
      }
      configuration.node = node
      configuration.cluster = "\(file.identity.cluster)"
      configuration.members = file.members.sorted { $0.key < $1.key }.map { "\($0.key.rawValue)=\($0.value)" }
      return
    }
    let own = configuration.advertisedAddresses(listedAs: nil).rpc
    guard !own.isWildcard else {
      throw NodeStartError(
        "rpc_host is \(configuration.rpcHost), where no other node reaches this one",
        hint: "Set it, or rpc_advertise, to an address of this machine.")
    }
    let answer = try ask(configuration, own: "\(own)", logger: logger)
    let words = answer.split(separator: " ").map(String.init)
    guard words.count == 3, let node = UInt32(words[0]) else {
      throw NodeStartError("what answers on \(configuration.join) is not a node of this version: \(answer)")
    }
    configuration.node = node
    configuration.cluster = words[1]
    configuration.members = words[2].split(separator: ",").map(String.init)
    logger.notice("joining a cluster", metadata: ["node": "\(node)", "members": "\(words[2])"])
  }

  /// The cluster's answer. Waits while nobody answers: this node may have been started first.
  private func ask(_ configuration: NodeConfiguration, own: String, logger: Logger) throws -> String {
    guard let door = Address(configuration.join) else {
      throw NodeStartError("join is \"\(configuration.join)\"; host:port is expected")
    }
    var complaint = ""
    while true {
      do throws(PostgresError) {
        let connection = try PostgresConnection(.init(host: door.host, port: door.port))
        let number = configuration.nodeIsGiven ? "\(configuration.node)" : nil
        let rows = try connection.execute("SELECT apus_join_node($1, $2)", [own, number], timeout: .seconds(60)).rows
        return rows.first?.first.flatMap { $0 } ?? ""
      } catch {
        // 57P03 and its like pass; so does a node that is not there yet.
        let mayPass = error.sqlState.map { $0.hasPrefix("57") || $0.hasPrefix("08") } ?? true
        guard mayPass else { throw NodeStartError(error.message, hint: error.hint) }
        if error.message != complaint {
          complaint = error.message
          logger.notice(
            "waiting for the cluster", metadata: ["address": "\(door)", "reason": "\(complaint)"])
        }
        Thread.sleep(forTimeInterval: 1)
      }
    }
  }
}
