import RedisFiles
import RedisServer

/// A command for one database of Apus.
struct ImportedCommand {
  let database: Int
  let arguments: [Bytes]

  static func words(_ words: String...) -> [Bytes] { words.map { Bytes($0.utf8) } }

  var name: String { String(decoding: arguments[0], as: UTF8.self).uppercased() }

  /// Its bytes, and a share for the row that each argument may become.
  var weight: Int { arguments.reduce(0) { $0 + Self.weight(of: $1) } }

  /// Of one transaction, which then mostly takes one round trip to a leader.
  static var weightMax: Int { 256 << 10 }

  private static func weight(of argument: Bytes) -> Int { argument.count + 128 }

  /// Whether a node reads it, beside a full batch.
  var fits: Bool {
    weight < RedisLimits.requestBytesMax - 2 * Self.weightMax
      && arguments.allSatisfy { $0.count <= RedisLimits.valueBytesMax }
  }

  /// A source passes an approximate trim on as the exact one that it has made, and leaves the `LIMIT` in. Only a replica accepts that.
  var withoutTrimLimit: ImportedCommand {
    guard name == "XADD" || name == "XTRIM" else { return self }
    var kept = Array(arguments.prefix(2))
    var rest = arguments.dropFirst(2)
    // The options end at the id of `XADD`, behind which a field may have any name.
    while let word = rest.first.map({ String(decoding: $0, as: UTF8.self).uppercased() }) {
      let isExact = rest.dropFirst().first == Self.words("=")[0]
      let trimCount = isExact ? 3 : 2
      let counts = [
        "MAXLEN": trimCount, "MINID": trimCount, "LIMIT": 2, "NOMKSTREAM": 1, "KEEPREF": 1, "DELREF": 1, "ACKED": 1,
      ]
      guard let count = counts[word] else { break }
      if word != "LIMIT" { kept += rest.prefix(count) }
      rest = rest.dropFirst(count)
    }
    return ImportedCommand(database: database, arguments: kept + rest)
  }

  /// The commands that replace a key. A large collection takes many, and the expiry comes last, so that it cannot pass between them.
  static func replace(_ name: KeyName, by value: RDBValue, expiry: Int?, _ take: (ImportedCommand) throws -> Void)
    throws
  {
    func send(_ command: String, _ rest: [Bytes] = []) throws {
      try take(ImportedCommand(database: name.database, arguments: [Bytes(command.utf8), name.key] + rest))
    }
    func fill(_ command: String, count: Int, _ item: (Int) -> [Bytes]) throws {
      try send("DEL")
      var part: [Bytes] = []
      var room = weightMax / 2
      for place in 0..<count {
        for argument in item(place) {
          part.append(argument)
          room -= weight(of: argument)
        }
        guard room < 0 || place == count - 1 else { continue }
        try send(command, exchange(&part, with: []))
        room = weightMax / 2
      }
    }
    switch value {
    case .string(let string): return try send("SET", [string] + (expiry.map { words("PXAT", "\($0)") } ?? []))
    case .list(let items): try fill("RPUSH", count: items.count) { [items[$0]] }
    case .set(let members): try fill("SADD", count: members.count) { [members[$0]] }
    case .hash(let fields, let values, let expiries):
      try fill("HSET", count: fields.count) { [fields[$0], values[$0]] }
      for field in fields {
        if let time = expiries[field] { try send("HPEXPIREAT", words("\(time)", "FIELDS", "1") + [field]) }
      }
    case .sortedSet(let members, let scores):
      try fill("ZADD", count: members.count) { words("\(scores[$0])") + [members[$0]] }
    case .stream(let stream):
      try send("RESTORE", words("0") + [groups(of: stream)] + words("REPLACE"))
      for entry in stream.entries { try send("XADD", words(text(entry.id)) + entry.items) }
      try send("XSETID", words(text(stream.lastID), "ENTRIESADDED", "\(stream.addedCount)"))
    case .foreign(let what): preconditionFailure("\(what) was not refused")
    }
    if let expiry { try send("PEXPIREAT", words("\(expiry)")) }
  }

  static func counters(of group: RDBStream.Group, in name: KeyName) -> ImportedCommand {
    let counters = words(text(group.lastID), "ENTRIESREAD", "\(group.readCount ?? -1)")
    return ImportedCommand(
      database: name.database, arguments: words("XGROUP", "SETID") + [name.key, group.name] + counters)
  }

  private static func text(_ id: RDBStream.ID) -> String { "\(id.time)-\(id.sequence)" }

  /// The payload of an empty stream with the same groups. No other command creates a pending entry that the stream has deleted.
  private static func groups(of stream: RDBStream) -> Bytes {
    var empty = RDBStream()
    // `XSETID` refuses one above the last id, which Redis 7.0 can have.
    empty.greatestDeletedID = stream.greatestDeletedID
    empty.groups = stream.groups
    let writer = RDBWriter()
    writer.add(.stream(empty))
    return writer.endPayload()
  }

  /// Why a key cannot be imported, if so.
  static func refusal(of name: KeyName, _ value: RDBValue) -> String? {
    if name.database >= RedisLimits.databaseCount { return "Apus has \(RedisLimits.databaseCount) databases" }
    if name == ImportTarget.stateName { return "the import needs this name for its own state" }
    if case .stream(let stream) = value, groups(of: stream).count > RedisLimits.valueBytesMax {
      return "its groups have too many pending entries"
    }
    return RedisLimits.refusal(of: value, key: name.key)
  }
}
