import ArgumentParser
import BackupFiles
import Foundation
import Keys
import Runtime
import S3Client

/// The secrets of a destination.
struct AccessOptions: ParsableArguments {
  @Option(help: "A file with the encryption key: 32 bytes in hexadecimal or base 64, as from `openssl rand -hex 32`.")
  var keyFile: String?
  @Option(name: .customLong("s3-endpoint"), help: "The store's address. (default: AWS_ENDPOINT_URL, or AWS)")
  var endpoint: String?
  @Option(name: .customLong("s3-region"), help: "The bucket's region. (default: AWS_REGION, or us-east-1)")
  var region: String?

  func access(_ location: String) throws -> BackupAccess {
    guard !location.isEmpty, location.hasPrefix("s3://") || !location.contains("://") else {
      throw ValidationError("a destination is a directory, or s3://bucket/path")
    }
    var access = BackupAccess(
      location: location.hasPrefix("s3://") ? location : URL(fileURLWithPath: location).standardized.path)
    try CleanExit.reporting {
      let own = try S3Settings(environment: ProcessInfo.processInfo.environment) { path in
        FileManager.default.isReadableFile(atPath: path) ? try TextFile.read(path) : nil
      }
      access.store = S3Settings(endpoint: endpoint, region: region).completed(by: own)
    }
    guard let keyFile else { return access }
    guard let key = BackupKey(text: try CleanExit.reporting { try TextFile.read(keyFile) }) else {
      throw CleanExit.failure(
        "\(keyFile) has no key: 64 hexadecimal digits, or 32 bytes in base 64", detail: nil,
        hint: "openssl rand -hex 32 makes one.")
    }
    access.key = key
    return access
  }

  func repository(_ location: String) throws -> Repository {
    Repository(try access(location), open: BackupAccess.opener(files: PosixFileSystem()))
  }
}

/// A length of time with its unit, as `30s`, `15m`, `12h` or `7d`.
struct TimeSpan: ExpressibleByArgument, CustomStringConvertible {
  private static let units: [(mark: Character, seconds: Int)] = [("d", 86_400), ("h", 3_600), ("m", 60), ("s", 1)]
  var seconds: Int

  init(seconds: Int) { self.seconds = seconds }

  init?(argument: String) {
    guard let unit = Self.units.first(where: { $0.mark == argument.last }), let count = UInt32(argument.dropLast())
    else { return nil }
    seconds = min(Int(count) * unit.seconds, 100 * 365 * 86_400)
  }

  var description: String {
    let unit = Self.units.first { seconds % $0.seconds == 0 && seconds > 0 } ?? (mark: "s", seconds: 1)
    return "\(seconds / unit.seconds)\(unit.mark)"
  }
}

/// A time as PostgreSQL reads it, in UTC unless it names a zone.
struct Moment: ExpressibleByArgument {
  var time: HybridTime

  static var now: HybridTime { HybridTime(microseconds: UInt64(Date().timeIntervalSince1970 * 1e6)) }

  init?(argument: String) {
    guard let time = try? HybridTime(parsing: argument, now: Self.now) else { return nil }
    self.time = time
  }
}

func utc(_ rawTime: UInt64) -> String { HybridTime(rawValue: rawTime).utc }
