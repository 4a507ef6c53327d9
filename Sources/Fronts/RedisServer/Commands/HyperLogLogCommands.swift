enum HyperLogLogCommands {
  static let all: [Command] = [
    .write("pfadd", -2, add), .read("pfcount", -2, keys: .all, count), .write("pfmerge", -2, keys: .all, merge),
  ]

  private static func add(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next(), of: .string)
    var sketch = try HyperLogLog(head, in: space)
    guard try sketch.add(args.rest()) || !head.exists else { return .integer(0) }
    head.update(sketch.bytes)
    space.save(head)
    return .integer(1)
  }

  private static func union(of keys: [Bytes], in space: Keyspace) throws -> (registers: Bytes, isDense: Bool) {
    try space.steps.reserve(bytes: keys.count * HyperLogLog.registerCount)
    var union = (registers: HyperLogLog.emptyRegisters, isDense: false)
    for key in keys {
      let sketch = try HyperLogLog(try space.head(key, of: .string), in: space)
      try sketch.merge(into: &union.registers)
      if sketch.isDense { union.isDense = true }
    }
    return union
  }

  /// It caches nothing in the string, so that it only reads.
  private static func count(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .integer(HyperLogLog.estimate(try union(of: args.rest(), in: space).registers))
  }

  private static func merge(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (registers, isDense) = try union(of: args.rest(), in: space)
    var head = try space.head(args.all[1])
    var sketch = try HyperLogLog(head, in: space)
    sketch.store(registers, mayBeSparse: !isDense)
    head.update(sketch.bytes)
    space.save(head)
    return .ok
  }
}
