import ArgumentParser
import Backups
import Foundation
import Standby

/// The report of `apus standby follow --lost-writes`, as lines of JSON. It appears whole or not at all, and only its owner may read it.
final class LostWritesFile {
  private let path: String
  private let draft: String
  private let handle: FileHandle
  /// By object and action.
  private var counts: [String: [String: Int]] = [:]

  init(_ path: String) throws {
    self.path = path
    draft = "\(path).\(UUID().uuidString.prefix(8)).partial"
    let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL, 0o600)
    guard descriptor >= 0 else { throw Self.failure(path) }
    handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
  }

  deinit { unlink(draft) }

  /// A line for each object.
  var summary: String {
    let lines = counts.map { object, actions in
      "  \(object): " + actions.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }.joined(separator: ", ")
    }
    return lines.isEmpty ? "  nothing" : lines.sorted().joined(separator: "\n")
  }

  func append(_ lines: [LostWrite]) throws {
    try handle.write(contentsOf: try lines.flatMap { try $0.json + [UInt8(ascii: "\n")] })
    for line in lines {
      let name = [line.database, line.schema, line.name].compactMap { $0 }.joined(separator: ".")
      counts["\(line.kind) \(name)", default: [:]][line.action.rawValue, default: 0] += 1
    }
  }

  /// Returns when the file is on its disk. An earlier attempt may have written the same one; any other may be the only copy of its rows.
  func finish() throws {
    try handle.synchronize()
    let files = FileManager.default
    guard !files.fileExists(atPath: path) || files.contentsEqual(atPath: path, andPath: draft) else {
      throw CleanExit.failure(
        "\(path) exists, and has other contents", detail: "The cluster takes no more writes, and has dropped none.",
        hint: "Name another file.")
    }
    let directory = open(URL(fileURLWithPath: path).deletingLastPathComponent().path, O_RDONLY)
    guard directory >= 0 else { throw Self.failure(path) }
    defer { close(directory) }
    guard rename(draft, path) == 0, fsync(directory) == 0 else { throw Self.failure(path) }
  }

  private static func failure(_ path: String) -> any Error {
    CleanExit.failure("\(path) cannot be written: \(String(cString: strerror(errno)))")
  }
}
