import Encryption
import Foundation
import Runtime

/// A directory that goes away with the test.
final class Scratch: Sendable {
  let path = FileManager.default.temporaryDirectory.appendingPathComponent("apus-encryption-\(UUID())").path
  let files = PosixFileSystem()

  init() throws { try files.createDirectory(path) }
  deinit { try? files.removeTree(path) }

  /// The setting for a key whose bytes are all the same.
  static func key(_ byte: Int) -> String { "exec:echo " + String(repeating: String(format: "%02x", byte), count: 32) }

  func keys(_ key: String, previous: String = "") throws -> DirectoryKeys? {
    let keys = try DirectoryKeys(directory: path, key: key, previousKey: previous, files: files, clock: RealClock())
    try keys?.open(hasPlainData: false)
    return keys
  }

  func change(_ name: String, _ body: (inout [UInt8]) -> Void) throws {
    var bytes = try files.read("\(path)/\(name)")
    body(&bytes)
    try Data(bytes).write(to: URL(fileURLWithPath: "\(path)/\(name)"))
  }

  /// The files below a directory that have these bytes.
  func files(with bytes: [UInt8], in name: String = "") throws -> [String] {
    try FileManager.default.subpathsOfDirectory(atPath: "\(path)/\(name)").filter {
      FileManager.default.contents(atPath: "\(path)/\(name)/\($0)")?.range(of: Data(bytes)) != nil
    }
  }
}

/// Bytes that do not compress.
func planted(_ seed: Int, count: Int = 40) -> [UInt8] {
  var state = UInt64(seed) &* 0x9e37_79b9_7f4a_7c15 | 1
  return (0..<count).map { _ in
    state = state &* 6_364_136_223_846_793_005 &+ 1
    return UInt8(state >> 56)
  }
}

/// The message of the error that a call throws; empty where it throws none.
func refusal(_ call: () throws -> Any?) -> String {
  do {
    _ = try call()
    return ""
  } catch {
    return "\(error)"
  }
}
