import Foundation
import Keys
import Logging
import Node
import Operations
import PostgresClient
import Runtime
import Schema
import Security
import Server

/// A node that joins a running cluster learns from it which number it has, and who the members are. Its data directory keeps
/// that, so the cluster is asked once. At later starts `join` only has to name the same cluster.
struct Joining {
  /// The data directory; absolute.
  var directory: String

  /// Puts what the node has to know into its settings, if it joins or has joined.
  func complete(_ configuration: inout NodeConfiguration, logger: Logger) async throws {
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
      if let founders = file.founders { try await requireSameCluster(as: founders.lineage, configuration) }
      return
    }
    let own = configuration.advertisedAddresses(listedAs: nil).rpc
    guard !own.isWildcard else {
      throw NodeStartError(
        "rpc_host is \(configuration.rpcHost), where no other node reaches this one",
        hint: "Set it, or rpc_advertise, to an address of this machine.")
    }
    let (node, cluster, members) = try await ask(configuration, own: "\(own)", logger: logger)
    configuration.node = node
    configuration.cluster = cluster
    configuration.members = members.split(separator: ",").map(String.init)
    logger.notice("joining a cluster", metadata: ["node": "\(node)", "members": "\(members)"])
  }

  /// A node that does not answer is no obstacle: all members may be starting.
  /// - Throws: where `join` names a node of another cluster than the directory's.
  private func requireSameCluster(as lineage: UInt64, _ configuration: NodeConfiguration) async throws {
    // The start itself reports certificates that cannot be used.
    guard let member = Address(configuration.join), let client = try? JoinClient(configuration) else { return }
    let runtime = RealRuntime.make(loops: 1)
    var isOther = await client.isOfOtherCluster(member, than: lineage, on: runtime)
    if isOther == nil, configuration.certificateDirectory == nil, let port = nodePort(behind: member) {
      isOther = await client.isOfOtherCluster(port, than: lineage, on: runtime)
    }
    await runtime.shutdown()
    guard isOther == true else { return }
    throw NodeStartError(
      "join names \(member), but \(directory) belongs to another cluster than that node",
      hint: "To join that cluster, start with an empty data directory. To go on with this data, leave join out.")
  }

  /// The node port of the node whose SQL port an address is; nil where it is none.
  private func nodePort(behind member: Address) -> Address? {
    var target = PostgresConnection.Target(host: member.host, port: member.port)
    (target.parameters["sslmode"], target.parameters["connect_timeout"]) = ("disable", "2")
    let query = "SELECT rpc_address FROM sys.nodes WHERE node = pg_backend_pid() >> \(ProcessID.connectionBits)"
    let rows = try? PostgresConnection(target).execute(query, timeout: .seconds(2)).rows
    return rows?.first?[0].flatMap { Address($0) }
  }

  /// The cluster's answer. Waits while no node answers: this one may have been started first.
  private func ask(_ configuration: NodeConfiguration, own: String, logger: Logger) async throws -> (
    UInt32, String, String
  ) {
    guard let member = Address(configuration.join) else {
      throw NodeStartError("join is \"\(configuration.join)\"; host:port is expected")
    }
    var asking = configuration
    asking.hasJoined = false
    let (client, runtime) = (try JoinClient(asking), RealRuntime.make(loops: 1))
    var complaint = ""
    while true {
      var answer = configuration.certificateDirectory == nil ? try askOverSQL(member, configuration, own: own) : nil
      do {
        if answer == nil { answer = try await client.ask(member, on: runtime) }
      } catch let error as SecurityError {
        throw NodeStartError("this node cannot join through \(member): \(error)")
      } catch {
        answer = .refused("\(error); is this a node's rpc_port, and are both nodes secure or neither?", mayPass: true)
      }
      if case .admitted(let node, let cluster, let members, _, _) = answer {
        await runtime.shutdown()
        return (node, cluster, members)
      }
      if case .refused(let reason, let mayPass) = answer {
        guard mayPass else { throw NodeStartError(reason) }
        if reason != complaint {
          logger.notice("waiting for the cluster", metadata: ["address": "\(member)", "reason": "\(reason)"])
        }
        complaint = reason
      }
      await runtime.sleep(nanoseconds: 1_000_000_000)
    }
  }

  /// A cluster without security also answers on the SQL port. Nil where that is not what the address is.
  private func askOverSQL(_ member: Address, _ configuration: NodeConfiguration, own: String) throws -> JoinAnswer? {
    do throws(PostgresError) {
      var target = PostgresConnection.Target(host: member.host, port: member.port)
      target.parameters["sslmode"] = "disable"
      let number = configuration.nodeIsGiven ? "\(configuration.node)" : nil
      let rows = try PostgresConnection(target).execute(
        "SELECT apus_join_node($1, $2)", [own, number], timeout: .seconds(60)
      ).rows
      let words = (rows.first?.first.flatMap { $0 } ?? "").split(separator: " ").map(String.init)
      guard words.count == 3, let node = UInt32(words[0]) else {
        return .refused("what answers on \(member) is not a node of this version", mayPass: false)
      }
      return .admitted(node: node, cluster: words[1], members: words[2], certificate: [], authorities: [])
    } catch {
      if let state = error.sqlState {
        let reason = error.message + (error.hint.map { "\nhint: \($0)" } ?? "")
        return .refused(reason, mayPass: state.hasPrefix("57") || state.hasPrefix("08"))
      }
      // libpq gives no SQLSTATE for a refused login.
      guard error.message.contains("FATAL:") else { return nil }
      let isForGood = error.message.contains("other hosts") || error.message.contains("requires TLS")
      return .refused(
        isForGood
          ? "\(member) is a SQL port\nhint: Name that node's rpc_port, and for a secure one a token." : error.message,
        mayPass: !isForGood)
    }
  }
}
