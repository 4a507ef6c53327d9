import Coding
import Keys
import Runtime
import Synchronization
import Transport

/// How far data folders have come: this node's own, and those of the others as far as this node has heard (see "An older copy"
/// on the module's page).
///
/// Format of the file `folders`: version byte `1` · whether this folder is an older copy (1) · how often it has lost a part of its
/// log (2) · count · for each node its number (4), incarnation (8) and progress (8).
package final class FolderRecord: Sendable {
  private struct Heard: Equatable {
    var incarnation: UInt64
    var progress: UInt64
  }
  private struct State: Record, Equatable {
    var isOlderCopy = false
    var losses: UInt16 = 0
    var heard: [NodeID: Heard] = [:]

    static var blank: Self { Self() }

    mutating func code(_ coder: inout Coder) throws(CodingError) {
      try coder.version(Format.folderRecord.version, of: "the file of folders")
      try coder.field(&isOlderCopy)
      try coder.fixed(&losses)
      try coder.entries(&heard, blank: (NodeID(0), Heard(incarnation: 0, progress: 0)), minimumSize: 20) {
        coder, entry throws(CodingError) in
        try coder.fixed(&entry.key)
        try coder.fixed(&entry.value.incarnation)
        try coder.fixed(&entry.value.progress)
      }
    }
  }
  private let state: Mutex<State>
  private let saved: Mutex<State>
  private let path: String
  private let files: any FileSystem

  /// - Throws: `NodeStartError` where another node has said that this folder is an older copy.
  package init(directory: String, files: any FileSystem) throws {
    path = "\(directory)/folders"
    self.files = files
    let state = files.exists(path) ? try State(decodingStartOf: files.read(path)) : State()
    if state.isOlderCopy { throw NodeStartError.olderCopy(directory) }
    saved = Mutex(state)
    self.state = Mutex(state)
  }

  /// The log may count on from a lower number than it had reached. Blocks.
  package func countLoss() throws(FileError) {
    state.withLock { $0.losses &+= 1 }
    try save()
  }

  /// Grows with every frame of the log, and most with every loss.
  func progress(with sequence: UInt64) -> UInt64 {
    UInt64(state.withLock { $0.losses }) << 48 | sequence & (1 << 48 - 1)
  }

  /// Another node says how far its folder has come.
  /// - Returns: the most that it has ever said.
  package func heard(_ node: NodeIdentity, _ progress: UInt64) -> UInt64 {
    state.withLock { state in
      if let known = state.heard[node.node], known.incarnation == node.incarnation, known.progress > progress {
        return known.progress
      }
      state.heard[node.node] = Heard(incarnation: node.incarnation, progress: progress)
      return progress
    }
  }

  /// The nodes that this one has ever talked to.
  var nodes: Set<NodeID> { state.withLock { Set($0.heard.keys) } }

  /// What a crash of this node would leave of what it has heard, without the other's losses.
  func savedFrames(of node: NodeID) -> UInt64? {
    saved.withLock { $0.heard[node].map { $0.progress & (1 << 48 - 1) } }
  }

  /// Another node has said so. From here on this one does not start with the folder. Blocks.
  func isOlderCopy() throws(FileError) {
    state.withLock { $0.isOlderCopy = true }
    try save()
  }

  /// Brings it to the disk if there is news. Blocks.
  package func save() throws(FileError) {
    try saved.withLock { saved throws(FileError) in
      let state = state.withLock { $0 }
      if state == saved { return }
      try files.replace(path, with: state.encoded())
      saved = state
    }
  }
}

extension NodeStartError {
  static func olderCopy(_ directory: String) -> NodeStartError {
    NodeStartError(
      "\(directory) is an older copy of this node's data directory: the node has forgotten what it promised since",
      hint: "Start it with the newer one, or with an empty one: the other nodes rebuild what was in it.",
      cause: .olderCopy)
  }
}
