import Coding
import Foundation

/// The samples of a format that one release has added or changed: the file `Samples/<release>/<format>.txt`.
///
/// A release is named by its directory format. The first line has the version, and each other one a name and bytes in hexadecimal.
struct Recording {
  let release: UInt8
  let version: UInt8
  let samples: [(name: String, bytes: [UInt8])]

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
      return Recording(release: release, version: version, samples: try lines.dropFirst().map(sample))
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

  /// Writes down today's samples, but for those that an earlier release has recorded under today's version.
  static func record(_ samples: [Sample], of format: Format) throws {
    let release = Format.directory.version
    let released = try all(of: format).filter { $0.release < release && $0.version == format.version }
    let names = Set(released.flatMap(\.samples).map(\.name))
    let lines = samples.filter { !names.contains($0.name) }.map { "\($0.name): \(hexadecimal($0.bytes))\n" }
    if lines.isEmpty { return }
    let file = file(of: format, in: release)
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try ("version \(format.version)\n" + lines.joined()).write(to: file, atomically: true, encoding: .utf8)
  }
}
