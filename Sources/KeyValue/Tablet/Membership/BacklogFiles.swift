import Coding
import Raft
import Runtime
import Schema
import Storage
import WriteAheadLog

/// Where one message of a `Backlog` lies.
package struct BacklogExtent: Sendable {
  var path: String
  var offset: Int
  var byteCount: Int
  var checksum: UInt32
}

/// Writes and reads the files of backlogs. All calls block.
///
/// Format: version `1` · length of the table (4) · its CRC32C (4) · table · one Raft append for each piece. The table has the time of
/// the file (8), a count, and for each piece: the previous term and index · the last index · the bytes of its entries · the length of
/// its message · that one's CRC32C (4).
package struct BacklogFiles: Sendable {
  static let namePrefix = "backlog-"
  private static let headByteCount = 9

  let files: any FileSystem
  /// On a node with a key. It encrypts the files as those of stores, so a rotation of keys rewrites them, too.
  private let encrypted: StoreFiles?

  package init(_ files: any FileSystem, encrypted: StoreFiles? = nil) {
    self.files = files
    self.encrypted = encrypted
  }

  /// Makes a file and syncs it.
  package func write(_ file: Backlog.File, of appends: [Append]) throws -> [BacklogExtent] {
    let messages = appends.map { Message(term: .zero, body: .append($0)).encoded() }
    let checksums = messages.map { CRC32C.of($0[...]) }
    let lines = file.pieces.enumerated().map { place, piece in
      Table.Line(piece: piece, messageByteCount: messages[place].count, checksum: checksums[place])
    }
    let table = Table(created: file.created, lines: lines).encoded()
    var bytes = Head(tableByteCount: UInt32(table.count), checksum: CRC32C.of(table[...])).encoded() + table
    var extents: [BacklogExtent] = []
    for (message, checksum) in zip(messages, checksums) {
      extents.append(BacklogExtent(path: file.path, offset: bytes.count, byteCount: message.count, checksum: checksum))
      bytes += message
    }
    try create(file.path, with: bytes)
    return extents
  }

  /// Reads the table of a file that an earlier process has written.
  package func file(at path: String) throws -> Backlog.File {
    let head = try Head(decodingStartOf: read(path, offset: 0, count: Self.headByteCount))
    guard head.version == Format.backlog.version else { throw Self.damage(of: path) }
    let length = Int(head.tableByteCount)
    guard length <= (try files.size(path)) else { throw Self.damage(of: path) }
    let bytes = try read(path, offset: Self.headByteCount, count: length)
    guard CRC32C.of(bytes[...]) == head.checksum else { throw Self.damage(of: path) }

    let table = try Table(decodingStartOf: bytes)
    var file = Backlog.File(path: path, created: table.created, pieces: table.lines.map(\.piece))
    var extents: [BacklogExtent] = []
    var offset = Self.headByteCount + length
    for line in table.lines {
      extents.append(
        BacklogExtent(path: path, offset: offset, byteCount: line.messageByteCount, checksum: line.checksum))
      offset += line.messageByteCount
    }
    // A crash may have cut the file short.
    guard !extents.isEmpty, try read(path, offset: offset - 1, count: 2).count == 1 else { throw Self.damage(of: path) }
    file.extents = extents
    return file
  }

  package func append(at extent: BacklogExtent) throws -> Append {
    let bytes = try read(extent.path, offset: extent.offset, count: extent.byteCount)
    guard CRC32C.of(bytes[...]) == extent.checksum, case .append(let append) = try Message(decoding: bytes).body else {
      throw Self.damage(of: extent.path)
    }
    return append
  }

  /// Finds the backlog that ends where a replica's log begins, and removes all other files of backlogs.
  /// - Parameter base: nil to remove all.
  package func restore(in directory: String, endingAt base: LogIndex?) throws -> Backlog {
    let paths = try files.list(directory).filter { $0.hasPrefix(Self.namePrefix) }.map { "\(directory)/\($0)" }
    let found = base == nil ? [] : paths.compactMap { try? file(at: $0) }
    var byEnd = Dictionary(found.map { ($0.last, $0) }) { first, _ in first }
    var chain: [Backlog.File] = []
    while let end = chain.last?.pieces[0].previous.index ?? base, let file = byEnd.removeValue(forKey: end) {
      chain.append(file)
    }
    try remove(Set(paths).subtracting(chain.map(\.path)).sorted(), in: directory)
    var backlog = Backlog()
    for file in chain.reversed() { backlog.append(file) }
    return backlog
  }

  /// Removes files for good, since they may have values that a placement rule has erased. A file that was never made is no error.
  func remove(_ paths: [String], in directory: String) throws {
    if paths.isEmpty { return }
    // The other files may have values that a placement rule forbids here, so one failure does not spare them.
    var failure: (any Error)?
    for path in paths where files.exists(path) {
      do {
        if let encrypted { try encrypted.remove(path) } else { try files.remove(path) }
      } catch {
        failure = failure ?? error
      }
    }
    try files.syncDirectory(directory)
    if let failure { throw failure }
  }

  private func create(_ path: String, with bytes: [UInt8]) throws {
    if let encrypted {
      try encrypted.append(bytes, to: path)
    } else {
      let file = try files.openForAppend(path)
      defer { file.close() }
      try file.append(bytes)
      try file.sync()
    }
    try files.syncDirectory(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]))
  }

  private func read(_ path: String, offset: Int, count: Int) throws -> [UInt8] {
    try encrypted?.read(path, offset: offset, count: count) ?? files.read(path, offset: UInt64(offset), count: count)
  }

  private static func damage(of path: String) -> CheckpointError { CheckpointError(description: "\(path) is damaged") }
}

private struct Head: Record {
  var version = Format.backlog.version
  var tableByteCount: UInt32 = 0
  var checksum: UInt32 = 0

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&version)
    try coder.fixed(&tableByteCount)
    try coder.fixed(&checksum)
  }
}

private struct Table: Record {
  struct Line: Record {
    var piece = Backlog.Piece(previous: LogPosition(term: .zero, index: .zero), last: .zero, byteCount: 0)
    var messageByteCount = 0
    var checksum: UInt32 = 0

    static var blank: Self { Self() }

    mutating func code(_ coder: inout Coder) throws(CodingError) {
      try coder.field(&piece.previous.term.raw)
      try coder.field(&piece.previous.index.raw)
      try coder.field(&piece.last.raw)
      try coder.field(&piece.byteCount)
      try coder.field(&messageByteCount)
      try coder.fixed(&checksum)
    }
  }

  var created: UInt64 = 0
  var lines: [Line] = []

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&created)
    try coder.field(&lines)
  }
}
