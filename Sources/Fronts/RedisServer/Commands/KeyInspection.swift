/// `OBJECT` and `MEMORY USAGE`.
enum KeyInspection {
  static let all: [Command] = [
    Subcommand.command(
      "object", .reads, Subcommand("ENCODING <key>", 3, describe), Subcommand("REFCOUNT <key>", 3, describe),
      Subcommand("IDLETIME <key>", 3, describe), Subcommand("FREQ <key>", 3, describe)),
    Subcommand.command("memory", .reads, Subcommand("USAGE <key> [SAMPLES <count>]", -3, usage)),
  ]

  private static func describe(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next())
    guard head.exists else { return .null }
    switch args.all[1].keyword {
    case "encoding": return .text(encoding(of: head.kind))
    case "refcount": return .integer(1)
    case let word: throw CommandError("OBJECT \(word.uppercased()) is not supported: reads of a key are not tracked")
    }
  }

  /// Redis's name for the general form of a type. Apus has no compact forms.
  private static func encoding(of kind: Head.Kind) -> String {
    switch kind {
    case .none, .string: "raw"
    case .hash, .set: "hashtable"
    case .list: "quicklist"
    case .sortedSet: "skiplist"
    case .stream: "stream"
    }
  }

  /// About what the key's rows take in memory, judged by its first members.
  private static func usage(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var limit = 5
    while limit >= 0, args.take("samples", before: 1) { limit = try args.integer() }
    guard limit >= 0, args.isAtEnd else { throw CommandError.syntax }
    let head = try space.head(key)
    guard head.exists else { return .null }
    let rowBytes = key.count + 2 * RedisLimits.overheadBytes
    if head.kind == .string { return .integer(rowBytes + head.length) }
    let isOrdered = head.kind == .list || head.kind == .stream
    let ids = isOrdered ? Member.ID(Member.id(at: head.position))..<Member.ordered.upperBound : Member.named
    limit = limit == 0 ? head.size : min(limit, head.size)
    let sample = try space.walk(ids, of: head, expecting: limit, (count: 0, bytes: 0)) { sample, member in
      sample.count += 1
      sample.bytes += rowBytes + member.id.count + (member.value?.count ?? 0)
      return sample.count < limit
    }
    let rowCount = head.size * (head.kind == .sortedSet ? 2 : 1)
    return .integer(rowBytes + Int(Double(sample.bytes) / Double(max(1, sample.count)) * Double(rowCount)))
  }
}
