import Foundation
import RedisFiles
import RedisServer

/// A key; or, in the functions' database, a library by its whole source.
struct KeyName: Hashable, CustomStringConvertible {
  let database: Int
  let key: Bytes

  var isLibrary: Bool { database == RedisLimits.functionDatabase }

  var description: String { isLibrary ? "library \(quoted)" : asKey }
  var asKey: String { "key \(quoted) of database \(database)" }

  private var quoted: String { String(decoding: key.prefix(80), as: UTF8.self).debugDescription }

  static func == (a: Self, b: Self) -> Bool { a.database == b.database && Data(a.key) == Data(b.key) }

  func hash(into hasher: inout Hasher) { key.withUnsafeBytes { hasher.combine(bytes: $0) } }
}

/// An RDB file that was read to its end, with a digest of each value.
struct RDBSnapshot {
  private(set) var summaries: [KeyName: KeySummary] = [:]
  /// The keys that cannot be imported, each with the reason.
  private(set) var refusals: [(text: String, expiry: Int?)] = []
  /// The keys and libraries beside the chosen database.
  private(set) var otherCount = 0
  private(set) var replicatedDatabase = 0
  private let file: LocalFile
  private let title: String
  private let report: ImportReport

  /// - Parameter refusal: says why a key is left out.
  init(
    _ file: LocalFile, called title: String, database: Int? = nil, _ report: ImportReport,
    refusal: (KeyName, RDBValue) -> String?
  ) throws {
    self.file = file
    self.title = title
    self.report = report
    replicatedDatabase = try read(saying: "Read") { name, expiry, value in
      guard database ?? name.database == name.database else { return otherCount += 1 }
      if let reason = value.flatMap({ refusal(name, $0) }) {
        return refusals.append(("\(name.asKey): \(reason)", expiry))
      }
      let summary = KeySummary(value?.canonical, expiry: expiry)
      guard summaries.updateValue(summary, forKey: name) == nil else { throw RDBError.damaged("\(name) occurs twice") }
    }
  }

  /// - Parameter take: gets each name with its expiry and its value, which a library lacks.
  /// - Returns: the database that the commands behind the file begin in.
  @discardableResult
  func read(saying verb: String, _ take: (KeyName, Int?, RDBValue?) throws -> Void) throws -> Int {
    var offset = 0
    var count = 0
    do {
      var reader = try RDBReader { [file] in try file.read(at: &offset) }
      while let record = try reader.next() {
        switch record {
        case .key(let key, let database, let expiry, let value):
          try take(KeyName(database: database, key: key), expiry, value)
        case .library(let source): try take(KeyName(database: RedisLimits.functionDatabase, key: source), nil, nil)
        }
        count += 1
        report.progress("\(verb) \(reader.offset * 100 / max(1, file.size)) % of \(title): \(counted(count, "key")).")
      }
      return reader.replicatedDatabase
    } catch let error as RDBError {
      throw ImportFailure("\(title) cannot be read\(count > 0 ? " behind key number \(count)" : ""): \(error)")
    }
  }

  /// The names whose values or expiries differ. A key or field that has expired counts as absent.
  func differences(from other: RDBSnapshot, at time: Int) -> Set<KeyName> {
    var names: Set<KeyName> = []
    for (one, another) in [(self, other), (other, self)] {
      for (name, summary) in one.summaries where summary.isAlive(at: time) {
        if another.summaries[name]?.equals(summary, at: time) != true { names.insert(name) }
      }
    }
    return names
  }

  /// When the key or the fields that a command deletes would have expired; `Int.max` for any other command.
  func end(ofWhatIsDeletedBy change: ImportedCommand) -> Int {
    guard let key = change.arguments.dropFirst().first,
      let summary = summaries[KeyName(database: change.database, key: key)]
    else { return .max }
    switch change.name {
    case "DEL", "UNLINK": return change.arguments.count == 2 ? summary.end : .max
    case "HDEL": return change.arguments.dropFirst(2).map(summary.end(of:)).max() ?? .max
    default: return .max
    }
  }

  func contents(at time: Int) -> String {
    let alive = summaries.count { $0.value.isAlive(at: time) }
    let libraries = summaries.keys.count(where: \.isLibrary)
    return counted(alive - libraries, "key")
      + (libraries > 0 ? " and \(counted(libraries, "library", "libraries"))" : "")
      + (alive < summaries.count ? " (\(summaries.count - alive) more expired)" : "")
  }
}
