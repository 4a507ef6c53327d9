import Coding
import Keys

/// Data folders, each by its node and its incarnation.
package typealias Folders = [NodeID: UInt64]

extension Folders {
  /// Of a cluster's founders: tells it from every other one, also from one with the same id.
  package var lineage: UInt64 { values.reduce(0, ^) }
}

/// What a node says of its data folder.
struct FolderReport: Hashable, Sendable {
  enum State: Hashable, Sendable {
    /// It belongs to no cluster yet. `heard` are the empty folders that its node has heard of, its own included.
    case empty(heard: Folders)
    /// It belongs to the cluster that began with these folders.
    case founded(with: Folders)
  }
  var incarnation: UInt64
  var state: State
  /// The node's replica of the catalog has lost data, and waits to be rebuilt.
  var isCatalogDamaged: Bool
}

/// How nodes with empty data folders find out whether their cluster is new, or whether they have lost their data.
///
/// A cluster is new only if the folders of all members were empty at one moment. Each node asks all others, again and again,
/// and keeps the incarnations of those that are empty. It founds the cluster when every member has reported the same folders
/// as it has itself: each of them was then heard by all others while it was empty, so all were empty when the youngest was
/// made. A node that hears of a cluster which began with its own folder joins the founders; one that hears of a cluster
/// which began with another folder of its number has lost its data (see the module's page).
struct Founding: Sendable {
  private let node: NodeID
  private let members: Set<NodeID>
  /// The empty folders that this node knows of, its own included.
  private(set) var heard: Folders
  /// What each member said that it had heard.
  private var reported: [NodeID: Folders] = [:]
  /// The folders that the cluster began with, once this is known. It stays as it is from then on.
  private(set) var founders: Folders?

  init(node: NodeID, incarnation: UInt64, members: Set<NodeID>) {
    self.node = node
    self.members = members
    heard = [node: incarnation]
    decide()
  }

  /// Takes an answer. Answers of one node have to come in the order in which it gave them.
  mutating func answered(_ report: FolderReport, by peer: NodeID) {
    guard founders == nil, members.contains(peer), peer != node else { return }
    switch report.state {
    case .founded(let folders): founders = folders
    case .empty(let theirs):
      heard[peer] = report.incarnation
      reported[peer] = theirs
      decide()
    }
  }

  private mutating func decide() {
    let isAgreed = members.allSatisfy { heard[$0] != nil && ($0 == node || reported[$0] == heard) }
    if isAgreed { founders = heard }
  }
}

extension Coder {
  mutating func folders(_ folders: inout Folders) throws(CodingError) {
    try entries(&folders, blank: (NodeID(0), 0), minimumSize: 12) { coder, folder throws(CodingError) in
      try coder.fixed(&folder.key)
      try coder.fixed(&folder.value)
    }
  }
}

extension FolderReport: Record {
  static var blank: Self { Self(incarnation: 0, state: .empty(heard: [:]), isCatalogDamaged: false) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    var (isFounded, folders) =
      switch state {
      case .empty(let heard): (false, heard)
      case .founded(let founders): (true, founders)
      }
    try coder.fixed(&incarnation)
    try coder.field(&isFounded)
    try coder.folders(&folders)
    try coder.field(&isCatalogDamaged)
    state = isFounded ? .founded(with: folders) : .empty(heard: folders)
  }
}
