import Coding
import Keys
import Runtime
import Transport

/// Whom a data folder belongs to. Written when the folder is new, and again when its cluster begins.
///
/// Format: magic "apusnode" · format version (4) · cluster (16) · node (4) · incarnation (8) · behind a presence byte, the
/// folders that the cluster began with: their count, and for each its node (4) and incarnation (8) · the members as they were
/// configured when the folder was made: their count, and for each its node (4) and address. Integers are little-endian.
/// An encrypted directory adds 1000 to its format version, so that releases without encryption refuse it.
package struct NodeIdentityFile: Sendable {
  private static let name = "identity"
  private static let magic = Array("apusnode".utf8)
  private static let encryptedFormats: UInt32 = 1000

  /// The format of the directory: the highest cluster version that the node has heard of. A release that does not know it leaves
  /// the directory alone.
  package private(set) var format: UInt32
  /// Whether the directory may have encrypted files.
  package private(set) var isEncrypted = false
  package let identity: NodeIdentity
  /// The folders that the cluster began with; nil while this one belongs to no cluster. Then the node has promised nothing.
  package private(set) var founders: Folders?
  /// Whom the node was to talk to when the folder was made. One that joined a cluster has it from there, and from nowhere else.
  package let members: [NodeID: Address]
  private let path: String

  /// Reads the identity of a data folder, or gives a new one its own.
  /// - Throws: `NodeStartError` where the folder belongs to another node, cluster or version.
  package static func open(
    directory: String, cluster: ClusterID, node: NodeID, members: [NodeID: Address],
    versions: ClosedRange<UInt32> = ClusterVersion.known, runtime: Runtime
  ) throws -> NodeIdentityFile {
    guard let file = try read(from: directory, versions: versions, files: runtime.files) else {
      let leftovers = try runtime.files.list(directory).filter { $0 == "wal" || $0 == "tablets" }
      guard leftovers.isEmpty else {
        throw NodeStartError(
          "\(directory) holds data but no identity file",
          hint: "Restore the file, or start with an empty directory: the other nodes rebuild what was in it.")
      }
      let identity = NodeIdentity(cluster: cluster, node: node, incarnation: runtime.random.next() | 1)
      let file = NodeIdentityFile(
        format: ClusterVersion.initial, identity: identity, members: members, path: "\(directory)/\(name)")
      try file.save(to: runtime.files)
      return file
    }
    let found = file.identity
    guard found.cluster == cluster, found.node == node else {
      throw NodeStartError(
        "\(directory) belongs to node \(found.node.rawValue) of cluster \(found.cluster), not to node \(node.rawValue) of "
          + "cluster \(cluster)",
        hint: "Give each node a data directory of its own.")
    }
    return file
  }

  /// What a data folder says of itself; nil for one that is new.
  package static func read(
    from directory: String, versions: ClosedRange<UInt32> = ClusterVersion.known, files: any FileSystem
  ) throws -> NodeIdentityFile? {
    let path = "\(directory)/\(name)"
    guard files.exists(path) else { return nil }
    let bytes = try files.read(path)
    guard bytes.count > 12, bytes.starts(with: magic) else {
      throw NodeStartError("\(path) is not the identity file of a node", hint: "Is this the right directory?")
    }
    let stored = try FullWidth<UInt32>(decoding: Array(bytes[magic.count..<12])).value
    let isEncrypted = stored / encryptedFormats == 1
    let format = stored - (isEncrypted ? encryptedFormats : 0)
    let known = UInt32(Format.oldestDirectory)...versions.upperBound
    guard known.contains(format) else {
      throw NodeStartError(
        "\(directory) was written in format \(format), and this program knows formats \(known.lowerBound) to "
          + "\(known.upperBound)",
        hint: format > known.upperBound
          ? "The data is unchanged. Start the release of Apus that wrote it, or a later one."
          : "The data is unchanged. Start the release of Apus that wrote it, and copy it into a new cluster through SQL."
      )
    }
    let content = try Content(decodingStartOf: Array(bytes[12...]))
    let members = try content.addresses.mapValues { text in
      guard let address = Address(text) else { throw CodingError.malformed(what: "address of a node") }
      return address
    }
    var file = NodeIdentityFile(
      format: format, identity: content.identity, founders: content.founders, members: members, path: path)
    file.isEncrypted = isEncrypted
    return file
  }

  private init(
    format: UInt32, identity: NodeIdentity, founders: Folders? = nil, members: [NodeID: Address], path: String
  ) {
    self.format = format
    self.identity = identity
    self.founders = founders
    self.members = members
    self.path = path
  }

  /// - Parameter peers: the nodes that this one has talked to.
  /// - Throws: `NodeStartError` where `members` or `join` name another cluster than the directory's.
  func requireAgreement(with configuration: NodeCoreConfiguration, heardOf peers: Set<NodeID>) throws {
    let (directory, own) = (configuration.dataDirectory, identity.node)
    func list(_ nodes: Set<NodeID>) -> String { nodes.sorted().map { "\($0.rawValue)" }.joined(separator: ", ") }
    let founders = founders.map { Set($0.keys) }
    if configuration.hasJoined {
      guard (founders ?? Set(members.keys)).union(peers) == [own] else { return }
      throw NodeStartError(
        "join is set, but \(directory) belongs to a cluster of its own, which has no other node",
        hint: "To join, start with an empty data directory. To go on with this data, leave join out.")
    }
    guard let founders else { return }
    let known = founders.union(peers).union(founders.contains(own) ? [] : Array(members.keys))
    let strangers = Set(configuration.members.keys).subtracting(known).subtracting([own])
    guard !strangers.isEmpty else { return }
    throw NodeStartError(
      "members lists nodes that the cluster of \(directory) does not have: \(list(strangers)). It began with: \(list(founders))",
      hint: "To keep the data, list only the nodes that it began with, and start the others with --join. "
        + "To begin a new cluster, give every member an empty data directory.")
  }

  /// From now on the folder belongs to the cluster that began with these; not yet where it throws.
  package mutating func join(_ founders: Folders, files: any FileSystem) throws {
    var joined = self
    joined.founders = founders
    try joined.save(to: files)
    self = joined
  }

  /// Durable when it returns; unchanged where it throws.
  package mutating func raiseFormat(to version: UInt32, files: any FileSystem) throws {
    guard version > format else { return }
    var raised = self
    raised.format = version
    try raised.save(to: files)
    self = raised
  }

  /// Durable when it returns; unchanged where it throws.
  mutating func mark(isEncrypted: Bool, files: any FileSystem) throws {
    guard isEncrypted != self.isEncrypted else { return }
    var marked = self
    marked.isEncrypted = isEncrypted
    try marked.save(to: files)
    self = marked
  }

  private func save(to files: any FileSystem) throws {
    let stored = FullWidth(format + (isEncrypted ? Self.encryptedFormats : 0))
    let content = Content(identity: identity, founders: founders, addresses: members.mapValues { "\($0)" })
    try files.replace(path, with: Self.magic + stored.encoded() + content.encoded())
  }
}

/// Why a node cannot start or go on: what happened, and what to do.
package struct NodeStartError: Error, CustomStringConvertible {
  /// For the errors that a caller tells apart.
  package enum Cause: Sendable { case folderInUse, olderCopy }

  package var message: String
  package var hint: String?
  package var cause: Cause?
  package init(_ message: String, hint: String? = nil, cause: Cause? = nil) {
    self.message = message
    self.hint = hint
    self.cause = cause
  }
  package var description: String { hint.map { "\(message)\nhint: \($0)" } ?? message }
}

/// What follows the magic and the format in the file.
private struct Content: Record {
  var identity = NodeIdentity.blank
  var founders: Folders?
  var addresses: [NodeID: String] = [:]

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&identity)
    try coder.optional(&founders, blank: [:]) { coder, folders throws(CodingError) in try coder.folders(&folders) }
    try coder.entries(&addresses, blank: (NodeID(0), ""), minimumSize: 5) { coder, member throws(CodingError) in
      try coder.fixed(&member.key)
      try coder.field(&member.value)
    }
  }
}
