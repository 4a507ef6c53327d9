import Encryption
import Foundation
import Keys
import Node
import Runtime
import Tablet
import Transactions
import Transport
import Values

/// The page `/encryption`.
package struct EncryptionDocument: Codable, Sendable {
  package struct Node: Codable, Sendable {
    package var id: UInt32
    /// Nil where the node does not answer.
    package var status: EncryptionStatus?
  }

  package var nodes: [Node]
}

/// Asks all nodes for their encryption, and has them rotate their keys. Nodes share no key.
struct ClusterEncryption: Sendable {
  let node: NodeCore
  /// Longer than a key's command may take.
  private static let rotationNanoseconds: UInt64 = 90_000_000_000

  func serve() {
    let loop = node.runtime.loops[0]
    node.transport.handle(NodeService.encryptionStatus.rawValue, on: loop) { _, _, _ in
      Array(try JSONEncoder().encode(node.encryptionStatus))
    }
    node.transport.handle(NodeService.rotateKey.rawValue, on: loop) { _, _, _ in
      Array(try JSONEncoder().encode(await rotateOwnKey()))
    }
  }

  func document() async -> EncryptionDocument {
    let statuses = await ask(.encryptionStatus, within: 2_000_000_000) { node.encryptionStatus }
    return EncryptionDocument(nodes: statuses.map { .init(id: $0.node.rawValue, status: $0.answer) })
  }

  /// - Returns: how many nodes have a new key.
  /// - Throws: where a node keeps its key, or none has one. The other nodes have rotated theirs.
  func rotate() async throws(SQLError) -> Int {
    let outcomes = await ask(.rotateKey, within: Self.rotationNanoseconds) { await rotateOwnKey() }
    let count = outcomes.count { $0.answer == .rotated }
    let failures = outcomes.compactMap { node, answer -> String? in
      switch answer {
      case nil: "node \(node.rawValue) does not answer"
      case .failed(let reason): "node \(node.rawValue) keeps its key: \(reason)"
      case .rotated, .plain: nil
      }
    }
    guard failures.isEmpty else {
      throw SQLError(
        .objectNotInPrerequisiteState, failures.joined(separator: "; "),
        detail: "\(count) of \(outcomes.count) nodes have a new key.", hint: "Mend that, and rotate again.")
    }
    guard count > 0 else {
      throw SQLError(
        .objectNotInPrerequisiteState, "no node is encrypted", hint: "Start each node with the setting encryption_key.")
    }
    return count
  }

  private enum Outcome: Codable, Equatable {
    case rotated, plain
    case failed(String)
  }

  private func rotateOwnKey() async -> Outcome {
    guard let rotation = node.keyRotation, ![.plain, .decrypting].contains(rotation.status.state) else { return .plain }
    do {
      try await rotation.rotate()
      return .rotated
    } catch {
      return .failed((error as? EncryptionError)?.message ?? "\(error)")
    }
  }

  /// All members at the same time, in the order of their numbers.
  private func ask<Answer: Decodable & Sendable>(
    _ service: NodeService, within nanoseconds: UInt64, own: @escaping @Sendable () async -> Answer
  ) async -> [(node: NodeID, answer: Answer?)] {
    let node = node
    return await withTaskGroup(of: (node: NodeID, answer: Answer?).self) { group in
      for other in Set(node.catalog.current.nodes.keys).union([node.configuration.node]) {
        group.addTask {
          if other == node.configuration.node { return (other, await own()) }
          let bytes = try? await node.transport.call(service.rawValue, [], to: other, timeoutNanoseconds: nanoseconds)
          return (other, bytes.flatMap { try? JSONDecoder().decode(Answer.self, from: Data($0)) })
        }
      }
      var answers: [(node: NodeID, answer: Answer?)] = []
      for await answer in group { answers.append(answer) }
      return answers.sorted { $0.node < $1.node }
    }
  }
}

extension NodeCore {
  var encryptionStatus: EncryptionStatus { keyRotation?.status ?? EncryptionStatus() }
}

extension NodeConfiguration {
  /// Gets the operator's key, and checks it against the data directory, which it does not change. Blocks.
  /// - Returns: nil for a plain node.
  package func directoryKeys(for absoluteDataDirectory: String) throws -> DirectoryKeys? {
    let (directory, files) = (absoluteDataDirectory, PosixFileSystem())
    let keys = try DirectoryKeys(
      directory: directory, key: encryptionKey, previousKey: previousEncryptionKey, files: files, clock: RealClock())
    // The start reports an identity that cannot be read.
    let identity = try? NodeIdentityFile.read(from: directory, versions: ApusVersion.clusterVersions, files: files)
    try identity?.requireFit(isKeyGiven: keys != nil, in: directory, files: files)
    return keys
  }
}
