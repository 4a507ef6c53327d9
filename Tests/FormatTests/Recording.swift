import Coding
import Foundation

/// The samples of one version of a format: the file `Samples/<release>/<format>.txt`.
///
/// A release is named by its directory format. The first line has the version, and each other one a name and bytes in hexadecimal.
struct Recording {
  let format: Format
  let release: UInt8
  var version: UInt8
  var samples: [(name: String, bytes: [UInt8])]

  struct Unreadable: Error { var line: String }

  private static func file(of format: Format, in release: UInt8) -> URL {
    URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Samples/\(release)/\(format).txt")
  }

  /// One for each release that changed the format, oldest first.
  static func all(of format: Format) throws -> [Recording] {
    try (Format.oldestDirectory...Format.directory.version).compactMap { release in
      let file = file(of: format, in: release)
      guard FileManager.default.fileExists(atPath: file.path) else { return nil }
      let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
      guard let version = lines.first.flatMap({ UInt8($0.trimmingPrefix("version ")) }) else {
        throw Unreadable(line: file.path)
      }
      return Recording(format: format, release: release, version: version, samples: try lines.dropFirst().map(sample))
    }
  }

  private static func sample(in line: Substring) throws -> (name: String, bytes: [UInt8]) {
    guard let colon = line.lastIndex(of: ":") else { throw Unreadable(line: String(line)) }
    let digits = Array(line[colon...].dropFirst(2).utf8)
    let bytes = try stride(from: 0, to: digits.count, by: 2).map { start in
      guard let byte = UInt8(String(decoding: digits[start...].prefix(2), as: UTF8.self), radix: 16) else {
        throw Unreadable(line: String(line))
      }
      return byte
    }
    return (String(line[..<colon]), bytes)
  }

  static func hexadecimal(_ bytes: [UInt8]) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  /// Writes down today's samples. A version that an earlier release has written only gets those that it lacks.
  static func record(_ samples: [Sample], of format: Format) throws {
    let release = Format.directory.version
    var recording = Recording(format: format, release: release, version: format.version, samples: [])
    if let released = try all(of: format).last(where: { $0.release < release }), released.version == format.version {
      recording = released
    }
    let names = Set(recording.samples.map(\.name))
    recording.samples += samples.filter { !names.contains($0.name) }.map { ($0.name, $0.bytes) }
    let lines = ["version \(recording.version)"] + recording.samples.map { "\($0.name): \(hexadecimal($0.bytes))" }
    let file = file(of: format, in: recording.release)
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try (lines.joined(separator: "\n") + "\n").write(to: file, atomically: true, encoding: .utf8)
  }
}
