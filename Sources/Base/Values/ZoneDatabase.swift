import Foundation
import Synchronization

/// The system's time zone database, which Debian's PostgreSQL reads too. Each file is read once, at its first use.
///
/// Foundation's `TimeZone` is not used: it lacks links such as `US/Eastern` and the abbreviations of past periods, and
/// takes `CET` for a fixed offset.
enum ZoneDatabase {
  private static let directory = "/usr/share/zoneinfo"

  private struct Cache {
    /// For each directory, its entries by their names in lower case.
    var listings: [String: [String: String]] = [:]
    /// By path; nil for what is no zone.
    var zones: [String: ZoneHistory?] = [:]

    mutating func entries(of path: String) -> [String: String] {
      if let known = listings[path] { return known }
      guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return [:] }
      let entries = Dictionary(names.map { ($0.asciiLowercased, $0) }, uniquingKeysWith: { min($0, $1) })
      listings[path] = entries
      return entries
    }
  }

  private static let cache = Mutex(Cache())

  /// Finds a zone by its name in any case. A path is made of listed entries only, so no name leads out of the directory.
  static func zone(named name: String) -> (name: String, history: ZoneHistory)? {
    guard name.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
    return cache.withLock { cache in
      var path = directory
      for part in name.asciiLowercased.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
        guard let entry = cache.entries(of: path)[String(decoding: part, as: UTF8.self)] else { return nil }
        path += "/" + entry
      }
      if cache.zones[path] == nil, let file = FileManager.default.contents(atPath: path) {
        cache.zones[path] = .some(ZoneHistory(file: Array(file)))
      }
      guard case let history?? = cache.zones[path] else { return nil }
      return (String(decoding: path.utf8.dropFirst(directory.utf8.count + 1), as: UTF8.self), history)
    }
  }

  /// The names of all zones, sorted.
  static let names: [String] = {
    var (names, pending) = ([String](), [""])
    while let prefix = pending.popLast() {
      for entry in cache.withLock({ $0.entries(of: directory + "/" + prefix) }).values {
        if zone(named: prefix + entry) == nil {
          pending.append(prefix + entry + "/")
        } else {
          names.append(prefix + entry)
        }
      }
    }
    return names.sorted()
  }()
}
