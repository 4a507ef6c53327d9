/// Every format that a node stores or sends, with the version that this release writes.
///
/// `Tests/Product/FormatTests` compares the bytes of each with recorded samples. The module's page says how to change one.
public enum Format: String, CaseIterable, Sendable {
  // MARK: Stored

  /// The data directory as a whole, and its file `identity`. It gets a new version in each release that changes a format.
  case directory
  /// The file `folders`: how far the other nodes' logs have come.
  case folderRecord
  /// The file `reached-time`.
  case reachedTime
  /// A segment of the write-ahead log. The version is the last character of its magic.
  case logSegment
  /// The file `keyring`, and the encrypted files of stores and records of the log.
  case encryption
  /// Raft's entries, hard states and configurations, in the log and in messages. They do not carry their version.
  case raftRecord
  /// What a Raft entry tells a tablet to do.
  case logCommand
  /// What a replica saves in its store before a flush, with its retry table and its transaction ledger.
  case tabletMeta
  /// A file with log entries that a replica keeps for another one.
  case backlog
  /// Which rows of another store's files the store of a branch shows.
  case link
  /// The keys of rows and index entries, and their versions. They do not carry their version.
  case key
  /// A packed row.
  case row
  /// The centers of a vector index, and the codes of its entries. The codes do not carry their version.
  case vectorModel
  /// The records of the catalog, with the expressions and values in them.
  case descriptor
  /// Reads, mutations, catalog changes and their results. The results of mutations are stored, in logs and retry tables.
  case operation
  /// The files of a backup. They hold keys, rows and descriptors in the formats above.
  case backup

  // MARK: Sent only

  /// The transport's frames and handshake, and all requests and answers between nodes.
  case nodeProtocol
  /// The Raft messages that leave for one node together.
  case raftFrame
  /// What a tablet does with the rows that it reads.
  case pipeline
  /// A partial aggregate on its way from a tablet to the gateway.
  case aggregateState
  /// Where a read goes on.
  case resumeToken

  @inlinable public var version: UInt8 {
    switch self {
    case .directory: 15
    case .folderRecord: 1
    case .reachedTime: 1
    case .logSegment: 1
    case .encryption: 1
    case .raftRecord: 1
    case .logCommand: 4
    case .tabletMeta: 5
    case .backlog: 1
    case .link: 1
    case .key: 1
    case .row: 1
    case .vectorModel: 1
    case .descriptor: 8
    case .operation: 1
    case .backup: 1
    case .nodeProtocol: 3
    case .raftFrame: 2
    case .pipeline: 1
    case .aggregateState: 2
    case .resumeToken: 1
    }
  }

  /// Whether it reaches a disk. Then every later release has to read it.
  public var isStored: Bool {
    switch self {
    case .directory, .folderRecord, .reachedTime, .logSegment, .raftRecord, .logCommand, .tabletMeta, .link, .key, .row,
      .vectorModel, .descriptor, .operation, .backup:
      true
    case .encryption, .backlog: true
    case .nodeProtocol, .raftFrame, .pipeline, .aggregateState, .resumeToken: false
    }
  }

  /// The oldest version of `directory` that this release opens.
  public static let oldestDirectory: UInt8 = 9
}
