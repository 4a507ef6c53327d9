import Keys
import Runtime
import Synchronization
import Tablet
import Transport

/// This node's data folder, and what the members of the cluster tell each other of theirs.
final class DataFolder: Sendable {
  private struct State {
    var file: NodeIdentityFile
    var founding: Founding
    var isStopped = false
    var isWaiting: Bool { founding.founders == nil && !isStopped }
  }
  private let state: Mutex<State>
  private let identity: NodeIdentity
  private let members: ClusterMembers
  private let runtime: Runtime
  private let transport: Transport
  private let tablets: TabletDirectory

  init(
    _ file: NodeIdentityFile, members: ClusterMembers, runtime: Runtime, transport: Transport, tablets: TabletDirectory
  ) {
    identity = file.identity
    self.members = members
    self.runtime = runtime
    self.transport = transport
    self.tablets = tablets
    state = Mutex(
      State(
        file: file,
        founding: Founding(
          node: file.identity.node, incarnation: file.identity.incarnation, members: Set(members.nodes))))
  }

  /// Whether the folder belongs to a cluster; until then the node must not take part in anything.
  var isFounded: Bool { founders != nil }
  /// The folders that the cluster began with, once this one belongs to it.
  var founders: Folders? { state.withLock { $0.file.founders } }

  func serve() {
    transport.handle(NodeService.folder.rawValue, on: runtime.loops[0]) { _, _, _ in await self.report().encoded() }
  }

  private func report() async -> FolderReport {
    let isCatalogDamaged = await tablets.host(of: .catalog).isRebuilding(.catalog)
    return state.withLock { state in
      FolderReport(
        incarnation: identity.incarnation,
        state: state.file.founders.map { .founded(with: $0) } ?? .empty(heard: state.founding.heard),
        isCatalogDamaged: isCatalogDamaged)
    }
  }

  private func ask(_ peer: NodeID) async -> FolderReport? {
    let answer = try? await transport.call(NodeService.folder.rawValue, [], to: peer, timeoutNanoseconds: 1_000_000_000)
    return answer.flatMap { try? FolderReport(decodingStartOf: $0) }
  }

  // MARK: An empty folder

  /// Waits until it is known which cluster the folder belongs to.
  /// - Returns: whether the cluster begins with it. Otherwise the node had another one, and has lost its data.
  func awaitFounders() async -> Bool {
    await withTaskGroup(of: Void.self) { group in
      for peer in members.nodes where peer != identity.node { group.addTask { await self.keepAsking(peer) } }
    }
    return state.withLock { $0.founding.founders?[identity.node] == identity.incarnation }
  }

  /// One question after the other, so that answers come in their order.
  private func keepAsking(_ peer: NodeID) async {
    while state.withLock(\.isWaiting) {
      if let report = await ask(peer) { state.withLock { $0.founding.answered(report, by: peer) } }
      await runtime.loops[0].sleep(nanoseconds: 20_000_000)
    }
  }

  /// The node stops asking the others for their folders.
  func stop() { state.withLock { $0.isStopped = true } }

  /// From now on the folder belongs to the cluster. Durable when it returns.
  func join() throws {
    try state.withLock { state in
      if let founders = state.founding.founders { try state.file.join(founders, files: runtime.files) }
    }
  }

  /// Marks the directory with a cluster version, so that releases which do not know it refuse the directory. Blocks.
  func mark(_ version: UInt32) throws {
    try state.withLock { try $0.file.raiseFormat(to: version, files: runtime.files) }
  }

  /// The last encrypted file has gone. Blocks.
  func markPlain() throws {
    try state.withLock { try $0.file.mark(isEncrypted: false, files: runtime.files) }
  }

  // MARK: What keeps the cluster from going on

  /// The members that are away or without their data, each in a few words; nil where there are none.
  func absentees() async -> String? {
    let status = transport.peerStatus()
    let members = members.nodes
    let reports = await withTaskGroup(of: (NodeID, FolderReport?).self) { group in
      for peer in members where status[peer]?.isConnected == true { group.addTask { (peer, await self.ask(peer)) } }
      var all: [NodeID: FolderReport] = [:]
      for await (peer, report) in group { all[peer] = report }
      return all
    }
    let reasons = members.filter { $0 != identity.node }.compactMap { peer -> String? in
      let name = "node \(peer.rawValue)"
      guard let report = reports[peer] else {
        return "\(name) is not heard" + (status[peer]?.lastError.map { " (\($0))" } ?? "")
      }
      if case .empty = report.state { return "\(name) has an empty data directory" }
      return report.isCatalogDamaged ? "\(name) has lost data and waits to be rebuilt" : nil
    }
    return reasons.isEmpty ? nil : reasons.joined(separator: "; ")
  }
}
