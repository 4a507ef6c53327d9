/// Reads a stream. Each of its five encodings adds fields to the one before.
struct StreamReader {
  let input: RDBInput
  let type: RDBType

  private func has(_ encoding: RDBType) -> Bool { type.rawValue >= encoding.rawValue }

  func value() throws -> RDBValue {
    var stream = RDBStream()
    for _ in 0..<(try input.count()) { try readNode(into: &stream.entries) }
    try require(try input.count() == stream.entries.count, else: "a stream has a wrong length")
    stream.lastID = try id()
    stream.addedCount = stream.entries.count
    try require(stream.lastID >= stream.entries.last?.id ?? 0, else: "a stream has entries behind its last id")
    if has(.stream2) {
      _ = try id()
      stream.greatestDeletedID = try id()
      stream.addedCount = try input.count()
    }
    let groups = try input.list { try group(of: stream) }
    stream.groups = groups.compactMap { $0 }
    try require(Set(stream.groups.map(\.name)).count == stream.groups.count, else: "a group occurs twice")
    if has(.stream4), try skipProducers() > 0 { return .foreign("a stream with idempotent producers") }
    return groups.count == stream.groups.count ? .stream(stream) : .foreign("a stream with entries that XNACK released")
  }

  private func id() throws -> RDBStream.ID { .init(time: try input.number(), sequence: try input.number()) }

  private func rawID(_ input: RDBInput) throws -> RDBStream.ID {
    .init(time: try input.bigEndian(8), sequence: try input.bigEndian(8))
  }

  /// A node begins with two counts, and with fields that its entries may share. Their ids are differences from the node's.
  private func readNode(into entries: inout [RDBStream.Entry]) throws {
    let base = try rawID(RDBInput(try input.string()))
    var rest = try Packing.listpack.items(from: input)[...]
    func number() throws -> Int {
      guard let number = rest.popFirst().flatMap({ Int($0.text) }) else {
        throw RDBError.damaged("a stream's entry lacks a number")
      }
      return number
    }
    func items(_ count: Int, width: Int = 1) throws -> [Bytes] {
      try require(count >= 0 && count <= rest.count / width, else: "a stream's entry lacks fields")
      defer { rest = rest.dropFirst(count * width) }
      return Array(rest.prefix(count * width))
    }
    _ = try items(2)
    let fields = try items(try number())
    let fieldBytes = fields.reduce(0) { $0 + $1.count }
    _ = try number()
    while !rest.isEmpty {
      let flags = try number()
      let id = RDBStream.ID(
        time: base.time &+ UInt64(truncatingIfNeeded: try number()),
        sequence: base.sequence &+ UInt64(truncatingIfNeeded: try number()))
      let isDeleted = flags & 1 != 0
      let sharesFields = flags & 2 != 0
      if sharesFields { try input.hold(fieldBytes) }
      let own = try sharesFields ? zip(fields, items(fields.count)).flatMap { [$0, $1] } : items(number(), width: 2)
      _ = try number()
      if isDeleted { continue }
      try require(!own.isEmpty, else: "a stream's entry lacks fields")
      try require(id > entries.last?.id ?? 0, else: "a stream's ids do not ascend")
      entries.append(RDBStream.Entry(id: id, items: own))
    }
  }

  /// The first encoding lacks a group's count of entries read. Redis infers it for a group at either end of its stream.
  private static func count(through id: RDBStream.ID, in stream: RDBStream) -> Int? {
    guard let first = stream.entries.first?.id, id != stream.lastID else { return stream.entries.count }
    return id > first ? nil : id == first ? 1 : 0
  }

  /// Nil where it has pending entries that a consumer has given back.
  private func group(of stream: RDBStream) throws -> RDBStream.Group? {
    let name = try input.string()
    let lastID = try id()
    let readCount = has(.stream2) ? Int(exactly: try input.number()) : Self.count(through: lastID, in: stream)
    let all = try input.list {
      RDBStream.Delivery(id: try rawID(input), time: try input.signed(8), count: try input.count())
    }
    var unowned = Dictionary(all.map { ($0.id, $0) }) { first, _ in first }
    try require(unowned.count == all.count, else: "a pending entry occurs twice")
    func delivery() throws -> RDBStream.Delivery {
      guard let found = unowned.removeValue(forKey: try rawID(input)) else {
        throw RDBError.damaged("a consumer has an entry that is not pending")
      }
      return found
    }
    let consumers = try input.list {
      let name = try input.string()
      let seenTime = try input.signed(8)
      if has(.stream3) { _ = try input.signed(8) }
      return RDBStream.Consumer(name: name, seenTime: seenTime, pending: try input.list(delivery))
    }
    if has(.stream5), try !input.list(delivery).isEmpty { return nil }
    try require(unowned.isEmpty, else: "a pending entry has no consumer")
    try require(Set(consumers.map(\.name)).count == consumers.count, else: "a consumer occurs twice")
    return RDBStream.Group(name: name, lastID: lastID, readCount: readCount, consumers: consumers)
  }

  /// Two settings, the producers with their recent requests, and two counters.
  /// - Returns: the count of those requests.
  private func skipProducers() throws -> Int {
    try input.skipNumbers(2)
    let counts = try input.list {
      _ = try input.string()
      return try input.list { (try input.string(), try id()) }.count
    }
    try input.skipNumbers(2)
    return counts.reduce(0, +)
  }
}
