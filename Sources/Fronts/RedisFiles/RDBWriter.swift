/// Writes a file or a payload piece by piece, in the plain encodings of Redis 7.0. A hash whose fields expire has that of Redis 7.4.
package final class RDBWriter {
  private var bytes = Bytes()
  private var checksum = Checksum()
  private var payloadVersion = RDBVersion.written
  /// Of the hash that is being written, if fields of it expire.
  private var expiryBase: Int?
  /// Of the stream that is being written.
  private var node: [RDBStream.Entry] = []
  private var firstID: RDBStream.ID?
  private var entryCount = 0

  /// Entries of 16 MiB still stay below Redis's limit of 1 GiB for a node.
  private static var nodeEntriesMax: Int { 32 }

  package init() {}

  /// Of what `take` would yield.
  package var byteCount: Int { bytes.count }

  /// The bytes since the last call.
  package func take() -> [UInt8] {
    checksum.add(bytes[...])
    return exchange(&bytes, with: [])
  }

  // MARK: Records

  package func beginFile() { bytes += "REDIS00\(RDBVersion.written)".utf8 }

  package func select(database: Int) {
    bytes.append(Opcode.database.rawValue)
    add(number: database)
  }

  package func add(library source: [UInt8]) {
    bytes.append(Opcode.library.rawValue)
    add(source)
  }

  /// That of the next key.
  package func add(expiry: Int) {
    bytes.append(Opcode.expiry.rawValue)
    bytes.append(littleEndian: expiry, size: 8)
  }

  /// - Returns: the last bytes.
  package func endFile() -> [UInt8] { end(with: [Opcode.end.rawValue]) }

  package func endPayload() -> [UInt8] { end(with: [UInt8(payloadVersion), 0]) }

  private func end(with footer: Bytes) -> Bytes {
    bytes += footer
    var last = take()
    last.append(bigEndian: checksum.value.byteSwapped, size: 8)
    return last
  }

  // MARK: Values

  /// - Parameters:
  ///   - key: nil in a payload.
  ///   - count: of the elements, fields, members or entries that follow.
  ///   - expiryBase: of a hash whose fields expire, a time at or before the first expiry.
  package func begin(_ type: RDBType, key: [UInt8]?, count: Int, expiryBase: Int? = nil) {
    precondition(expiryBase == nil || type == .hash, "a \(type) has no fields")
    self.expiryBase = expiryBase
    bytes.append((expiryBase == nil ? type : .expiringHash).rawValue)
    if let key { add(key) }
    if let expiryBase {
      payloadVersion = RDBVersion.expiringFields
      bytes.append(littleEndian: expiryBase, size: 8)
    }
    if type == .string { return }
    add(number: type == .stream2 ? (count + Self.nodeEntriesMax - 1) / Self.nodeEntriesMax : count)
  }

  package func add(_ string: [UInt8]) {
    add(number: string.count)
    bytes += string
  }

  package func add(field: [UInt8], value: [UInt8], expiry: Int?) {
    if let expiryBase { add(number: expiry.map { $0 &- expiryBase &+ 1 } ?? 0) }
    add(field)
    add(value)
  }

  package func add(score: Double) { bytes.append(bigEndian: score.bitPattern.byteSwapped, size: 8) }

  /// A whole value, which is not foreign.
  package func add(_ value: RDBValue, key: [UInt8]? = nil) {
    switch value {
    case .string(let string):
      begin(.string, key: key, count: 1)
      add(string)
    case .list(let items):
      begin(.list, key: key, count: items.count)
      for item in items { add(item) }
    case .set(let members):
      begin(.set, key: key, count: members.count)
      for member in members { add(member) }
    case .hash(let fields, let values, let expiries):
      begin(.hash, key: key, count: fields.count, expiryBase: expiries.values.min())
      for (field, value) in zip(fields, values) { add(field: field, value: value, expiry: expiries[field]) }
    case .sortedSet(let members, let scores):
      begin(.sortedSet, key: key, count: members.count)
      for (member, score) in zip(members, scores) {
        add(member)
        add(score: score)
      }
    case .stream(let stream):
      begin(.stream2, key: key, count: stream.entries.count)
      for entry in stream.entries { add(entry) }
      end(stream)
    case .foreign(let what): preconditionFailure("\(what) cannot be written")
    }
  }

  private func add(number: some BinaryInteger) {
    let number = UInt64(truncatingIfNeeded: number)
    switch number {
    case ..<0x40: bytes.append(UInt8(number))
    case ..<0x4000: bytes.append(bigEndian: 0x4000 | number, size: 2)
    case ..<0x1_0000_0000: bytes.append(bigEndian: 0x80 << 32 | number, size: 5)
    default:
      bytes.append(0x81)
      bytes.append(bigEndian: number, size: 8)
    }
  }

  // MARK: Streams

  package func add(_ entry: RDBStream.Entry) {
    firstID = firstID ?? entry.id
    entryCount += 1
    node.append(entry)
    if node.count == Self.nodeEntriesMax { endNode() }
  }

  /// Writes all of a stream that follows its entries.
  package func end(_ stream: RDBStream) {
    endNode()
    add(number: exchange(&entryCount, with: 0))
    for id in [stream.lastID, firstID.take() ?? 0, stream.greatestDeletedID] { add(id: id) }
    add(number: stream.addedCount)
    add(number: stream.groups.count)
    for group in stream.groups {
      add(group.name)
      add(id: group.lastID)
      add(number: group.readCount ?? -1)
      let pending = group.consumers.flatMap(\.pending).sorted { $0.id < $1.id }
      add(number: pending.count)
      for delivery in pending {
        add(rawID: delivery.id)
        bytes.append(littleEndian: delivery.time, size: 8)
        add(number: delivery.count)
      }
      add(number: group.consumers.count)
      for consumer in group.consumers {
        add(consumer.name)
        bytes.append(littleEndian: consumer.seenTime, size: 8)
        add(number: consumer.pending.count)
        for delivery in consumer.pending { add(rawID: delivery.id) }
      }
    }
  }

  private func endNode() {
    guard let first = node.first else { return }
    func column(_ start: Int, of entry: RDBStream.Entry) -> [Bytes] {
      stride(from: start, to: entry.items.count, by: 2).map { entry.items[$0] }
    }
    let fields = column(0, of: first)
    var pack = Listpack()
    for number in [node.count, 0, fields.count] { pack.add(number) }
    for field in fields { pack.add(field) }
    pack.add(0)
    for entry in exchange(&node, with: []) {
      let sharesFields = column(0, of: entry) == fields
      pack.add(sharesFields ? 2 : 0)
      pack.add(Int(truncatingIfNeeded: entry.id.time &- first.id.time))
      pack.add(Int(truncatingIfNeeded: entry.id.sequence &- first.id.sequence))
      if !sharesFields { pack.add(entry.items.count / 2) }
      for item in sharesFields ? column(1, of: entry) : entry.items { pack.add(item) }
      pack.add(sharesFields ? fields.count + 3 : entry.items.count + 4)
    }
    add(number: 16)
    add(rawID: first.id)
    add(pack.bytes)
  }

  private func add(id: RDBStream.ID) { for half in [id.time, id.sequence] { add(number: half) } }

  private func add(rawID id: RDBStream.ID) {
    for half in [id.time, id.sequence] { bytes.append(bigEndian: half, size: 8) }
  }
}
