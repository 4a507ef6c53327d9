/// A keyspace event. Most follow from a command's name, and from the heads of its keys before and after it.
struct KeyEvent {
  let name: String
  let key: Bytes
  let database: Int
  /// Of its class.
  let letter: Character

  init(_ name: String, _ head: Head, class letter: Character? = nil) {
    self.name = name
    key = head.key
    database = head.table.database
    self.letter = letter ?? Array("g$hlszt")[Int(head.kind.rawValue)]
  }

  /// Of a head that has expired.
  static func expiry(of head: Head) -> [KeyEvent] {
    guard head.hasLostFields else { return [KeyEvent("expired", head, class: "x")] }
    return [KeyEvent("hexpired", head, class: "h"), KeyEvent("del", head, class: "g")]
  }

  /// The heads that a command may change.
  static func heads(of call: Call, in space: Keyspace) throws -> [Head] {
    var heads = try space.heads(Array(call.keys))
    let words = call.arguments
    let option = call.command.name == "copy" ? words.dropFirst(3).dropLast().lastIndex { $0.isKeyword("db") } : nil
    if let place = call.command.name == "move" ? 1 : option, let other = Numbers.integer(words[place + 1]),
      (0..<RedisLimits.databaseCount).contains(other)
    {
      heads = [heads[0], try space.head(heads[heads.count - 1].key, in: other)]
    }
    return heads
  }

  static func all(of call: Call, from before: [Head], to after: [Head]) -> [KeyEvent] {
    if call.command.name.hasPrefix("*") { return [] }
    if call.command.access == .reads { return before.filter { !$0.exists }.map { KeyEvent("keymiss", $0, class: "m") } }
    // Redis pushes before it pops, and tells both also where the two keys are the same.
    let movesElement = call.command.name.hasSuffix("lmove") || call.command.name.hasSuffix("poplpush")
    var seen: Set<Bytes> = []
    return (movesElement ? [1, 0] : Array(before.indices)).flatMap { place -> [KeyEvent] in
      let old = before[place]
      let new = after[place]
      guard old.version != new.version, old.exists || new.exists, seen.insert(new.documentKey).inserted || movesElement
      else { return [] }
      let events = names(of: call, at: place, old, new).map {
        KeyEvent($0, new.exists ? new : old, class: generic.contains($0) || $0.contains("_") ? "g" : nil)
      }
      return (old.exists ? [] : [KeyEvent("new", new, class: "n")]) + events
    }
  }

  private static let generic = ["del", "expire", "persist", "restore"]

  private static let otherNames = [
    "incr": "incrby", "decr": "incrby", "decrby": "incrby", "bitfield": "setbit", "pfmerge": "pfadd",
    "xdelex": "xdel", "xackdel": "xdel", "lpushx": "lpush", "rpushx": "rpush", "blpop": "lpop", "brpop": "rpop",
    "bzpopmin": "zpopmin",
    "bzpopmax": "zpopmax", "zincrby": "zincr", "geoadd": "zadd", "sort": "sortstore", "georadius": "georadiusstore",
    "georadiusbymember": "georadiusstore", "copy": "copy_to",
  ]

  /// - Parameter place: of the changed key among the command's keys.
  private static func names(of call: Call, at place: Int, _ old: Head, _ new: Head) -> [String] {
    let words = call.arguments
    var name = otherNames[call.command.name] ?? call.command.name
    // A `HashEdit` tells its own events.
    if name.hasPrefix("h") { return [] }
    switch name {
    case "xgroup", "xreadgroup", "xack", "xclaim", "xautoclaim", "pfcount": return []
    case "del", "unlink", "delex", "delifeq", "getdel", "getex", "expire", "pexpire", "expireat", "pexpireat":
      return [!new.exists ? "del" : new.expiry == nil ? "persist" : "expire"]
    case "set", "setnx", "setex", "psetex", "getset", "mset", "msetnx", "msetex", "bitop":
      let setsExpiry = new.expiry != nil && !words.dropFirst(3).contains { $0.isKeyword("keepttl") }
      return !new.exists ? ["del"] : setsExpiry ? ["set", "expire"] : ["set"]
    case "rename", "renamenx", "move": return [name.prefix(6) + (place == 0 ? "_from" : "_to")]
    case "increx": return [new.exists ? "incrby" : "del"]
    case "xadd": return new.size > old.size ? [name] : [name, "xtrim"]
    case "zadd" where words.dropFirst(2).dropLast(2).contains { $0.isKeyword("incr") }:
      if words.dropFirst(2).dropLast(2).allSatisfy({ Numbers.double($0) == nil }) { name = "zincr" }
    case "smove": name = place == 0 ? "srem" : "sadd"
    case "rpoplpush", "brpoplpush": name = place == 0 ? "rpop" : "lpush"
    case "lmove", "blmove": name = words[3 + place].keyword.prefix(1) + (place == 0 ? "pop" : "push")
    case "lmpop", "blmpop": name = words[call.keys.endIndex].keyword.prefix(1) + "pop"
    case "zmpop", "bzmpop": name = "zpop" + words[call.keys.endIndex].keyword
    default: if name.hasSuffix("store"), !new.exists { return ["del"] }
    }
    return new.exists ? [name] : [name, "del"]
  }
}
