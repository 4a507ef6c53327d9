import Foundation
import NIOCore
import RedisClient

/// A place in a source's stream of changes.
struct Position: Codable, Equatable {
  /// The source's replication id.
  var history: String
  var offset: Int
  /// The one that the stream has selected there.
  var database = 0
}

/// A replica's connection to the source.
///
/// A source drops a replica that reads slowly or is silent. So a thread stores the changes in a file, and sends the acknowledgements.
final class ReplicaLink: @unchecked Sendable {
  // `@unchecked`: after `init` only the thread uses the connection, and all variables are behind `condition`.

  let start: Position
  /// Nil where the source goes on from the requested position.
  let snapshot: LocalFile?
  private let connection: RedisConnection
  private let condition = NSCondition()
  private let backlog: LocalFile
  private var readOffset = 0
  private var appliedOffset = 0
  private var end: (any Error)?

  init(to source: RedisSource, after position: Position?, _ report: ImportReport) throws {
    backlog = try LocalFile()
    connection = try source.connect()
    try connection.require("REPLCONF", "capa", "eof", "capa", "psync2")
    // Valkey sends its present format only to a replica that names a release. Redis refuses the option.
    try connection.call("REPLCONF", "version", "9.0.0")
    let reply = try connection.require("PSYNC", position?.history ?? "?", "\(position.map { $0.offset + 1 } ?? -1)")
    let words: [String] = if case .status(let text) = reply { text.components(separatedBy: " ") } else { [] }
    if words.first == "CONTINUE", var position {
      position.history = words.dropFirst().first ?? position.history
      start = position
      snapshot = nil
    } else if words.first == "FULLRESYNC", words.count == 3, let offset = Int(words[2]) {
      let file = try LocalFile()
      try connection.replies.snapshot {
        try file.append($0)
        report.progress("Received \(file.size >> 20) MiB of the source's snapshot.")
      }
      start = Position(history: words[1], offset: offset)
      snapshot = file
    } else {
      throw ImportFailure("the source answers PSYNC in an unknown way", hint: "Import an RDB file of it.")
    }
    Thread.detachNewThread { [self] in
      do { try receive() } catch { condition.withLock { end = error } }
      condition.signal()
    }
  }

  private func receive() throws {
    var acknowledged = ContinuousClock.now - .seconds(1)
    while let offset = condition.withLock({ end == nil ? appliedOffset : nil }) {
      // They also show when the source's machine is gone.
      if .now - acknowledged >= .milliseconds(100) {
        try connection.send([ImportedCommand.words("REPLCONF", "ACK", "\(offset)")])
        acknowledged = .now
      }
      guard connection.awaitInput(milliseconds: 100) else { continue }
      let bytes = try connection.replies.bytes()
      try condition.withLock { try backlog.append(bytes) }
      condition.signal()
    }
  }

  /// The bytes that have arrived and were not read.
  var backlogBytes: Int { condition.withLock { backlog.size - readOffset } }

  /// Waits a second at most.
  /// - Returns: whether there is something to read.
  func awaitChanges() throws -> Bool {
    try condition.withLock {
      if readOffset == backlog.size {
        if let end { throw end }
        _ = condition.wait(until: Date() + 1)
      }
      return readOffset < backlog.size
    }
  }

  func read() throws -> ByteBuffer {
    while try !awaitChanges() {}
    return try condition.withLock {
      let bytes = try backlog.read(at: &readOffset)
      if readOffset == backlog.size {
        try backlog.removeAll()
        readOffset = 0
      }
      return ByteBuffer(bytes: bytes)
    }
  }

  /// The source's `WAIT` counts this replica for the changes up to here.
  func acknowledge(through offset: Int) { condition.withLock { appliedOffset = offset } }

  func close() { condition.withLock { end = CancellationError() } }
}
