import Coding
import Keys

extension LeaderBatch {
  package func write(to writer: inout ByteWriter) {
    writer.writeArray(jobs) { writer, requests in
      writer.writeCount(requests.count)
      for request in requests { request.write(to: &writer) }
    }
  }

  package init(from reader: inout ByteReader, database: Int) throws(CodingError) {
    jobs = try reader.readArray { reader throws(CodingError) in
      try reader.readArray { reader throws(CodingError) in try Request(from: &reader, database: database) }[...]
    }
  }

  /// A batch that only reads, and whether its keys lie in several tablets.
  static func read(decoding bytes: Bytes, database: Int) throws(CodingError) -> (batch: LeaderBatch, isSpread: Bool) {
    var reader = ByteReader(bytes)
    return (try LeaderBatch(from: &reader, database: database), !reader.isAtEnd)
  }
}

extension BatchTarget {
  private static let mark: Bytes = [0xff] + Bytes(text: "redis")

  static func begins(_ bytes: Bytes) -> Bool { bytes.starts(with: mark) }

  package init(from reader: inout ByteReader) throws(CodingError) {
    _ = try reader.readRaw(count: Self.mark.count)
    (table, version, database) = (TableID(try reader.readFixed()), try reader.readFixed(), Int(try reader.readByte()))
  }

  package var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.writeRaw(Self.mark)
    writer.writeFixed(table.rawValue)
    writer.writeFixed(version)
    writer.write(UInt8(database))
    return writer.bytes
  }

  init(decodingStartOf bytes: Bytes) throws(CodingError) {
    var reader = ByteReader(bytes)
    try self.init(from: &reader)
  }
}

extension WriteBatchProgram {
  var encoded: [UInt8] {
    var writer = ByteWriter(reservingCapacity: 4096)
    writer.writeRaw(target.encoded)
    batch.write(to: &writer)
    if commitsLater { writer.write(true) }
    return writer.bytes
  }

  init(decoding bytes: Bytes, _ services: RedisServices?) throws(CodingError) {
    var reader = ByteReader(bytes)
    let target = try BatchTarget(from: &reader)
    let batch = try LeaderBatch(from: &reader, database: target.database)
    let commitsLater = reader.isAtEnd ? false : try reader.readBool()
    self.init(target: target, batch: batch, commitsLater: commitsLater, services: services)
  }
}

extension Request {
  /// A flag beside the mode.
  private static var hasAudiences: UInt8 { 0x80 }
  /// The scope has two bits from here up.
  private static var scopeShift: UInt8 { 5 }

  /// Without its database, which is the same for a whole batch.
  func write(to writer: inout ByteWriter) {
    writer.write(mode.rawValue | scope.rawValue << Self.scopeShift | (audiences.isEmpty ? 0 : Self.hasAudiences))
    if !audiences.isEmpty {
      writer.writeArray(audiences) { writer, audience in
        writer.write(audience.channel)
        writer.writeCount(audience.count)
      }
    }
    writer.writeCount(guardCount)
    writer.writeArray(calls) { writer, call in writer.writeArray(call.arguments) { $0.write($1) } }
  }

  init(from reader: inout ByteReader, database: Int) throws(CodingError) {
    let first = try reader.readByte()
    guard let mode = Mode(rawValue: first & (1 << Self.scopeShift - 1)),
      let scope = Sighting.Scope(rawValue: (first & ~Self.hasAudiences) >> Self.scopeShift)
    else { throw .malformed(what: "mode of a request") }
    var audiences: [(channel: Bytes, count: Int)] = []
    if first & Self.hasAudiences != 0 {
      audiences = try reader.readArray { r throws(CodingError) in (try r.readBytes(), Int(clamping: try r.readVarint()))
      }
    }
    let guardCount = Int(clamping: try reader.readVarint())
    let calls = try reader.readArray { reader throws(CodingError) -> Call in
      let arguments = try reader.readArray { reader throws(CodingError) in try reader.readBytes() }
      guard let name = arguments.first,
        let command = CommandTable.command(named: name) ?? InternalCommands.command(named: name),
        command.accepts(count: arguments.count)
      else { throw .malformed(what: "command") }
      return Call(command, arguments, in: database)
    }
    guard !calls.isEmpty else { throw .malformed(what: "request") }
    self.init(calls, mode: mode, guardCount: guardCount, scope: scope, audiences: audiences)
  }
}

extension Outcome {
  var encodedRest: Bytes {
    var writer = ByteWriter(reservingCapacity: 16)
    for count in [tally.hits, tally.misses, tally.expired] { writer.writeCount(count) }
    writer.writeArray(messages) { $1.write(to: &$0) }
    writer.writeOptional(turn) { $1.write(to: &$0) }
    let (tag, name): (UInt8, Bytes) =
      switch lack {
      case nil: (0, [])
      case .lock(let key): (1, key)
      case .script: (2, [])
      case .audience(let channel): (3, channel)
      }
    writer.write(tag)
    writer.write(name)
    if !sightings.isEmpty { writer.writeArray(sightings) { $1.write(to: &$0) } }
    return writer.bytes
  }

  mutating func decode(rest bytes: Bytes) throws(CodingError) {
    var reader = ByteReader(bytes)
    func count() throws(CodingError) -> Int { Int(try reader.readNarrow() as UInt32) }
    tally = try KeyTally(hits: count(), misses: count(), expired: count())
    messages = try reader.readArray { r throws(CodingError) in try Publication(from: &r) }
    turn = try reader.readOptional { r throws(CodingError) in try MessageOrder.Turn(from: &r) }
    switch try (reader.readByte(), reader.readBytes()) {
    case (0, _): break
    case (1, let key): lack = .lock(key: key)
    case (2, _): lack = .script
    case (3, let channel): lack = .audience(channel: channel)
    default: throw .malformed(what: "outcome")
    }
    if !reader.isAtEnd { sightings = try reader.readArray { r throws(CodingError) in try Sighting(from: &r) } }
  }
}

extension Sighting {
  init(from reader: inout ByteReader) throws(CodingError) {
    let database = Int(try reader.readByte())
    guard database < RedisLimits.databaseCount else { throw .malformed(what: "database of a sighting") }
    try self.init(
      database: database, key: reader.readBytes(),
      version: Int(truncatingIfNeeded: reader.readFixed() as UInt64),
      replaced: reader.readOptional { r throws(CodingError) in Int(truncatingIfNeeded: try r.readFixed() as UInt64) })
  }

  func write(to writer: inout ByteWriter) {
    writer.write(UInt8(key.database))
    writer.write(key.name)
    writer.writeFixed(UInt64(truncatingIfNeeded: version))
    writer.writeOptional(replaced) { $0.writeFixed(UInt64(truncatingIfNeeded: $1)) }
  }
}
