import Values

/// The row that says what a key is. Its lock stands for all rows of the key.
package struct Head {
  package enum Kind: Int16, CaseIterable, Sendable {
    /// The key does not exist. A row of this kind carries a lock, or a version for `WATCH`.
    case none
    case string, hash, list, set, sortedSet, stream

    /// As `TYPE` says it.
    var name: String {
      switch self {
      case .none: "none"
      case .string: "string"
      case .hash: "hash"
      case .list: "list"
      case .set: "set"
      case .sortedSet: "zset"
      case .stream: "stream"
      }
    }
  }

  let table: KeyTable
  let key: Bytes
  let documentKey: Bytes
  var kind = Kind.none
  /// Random for a new key, and one more after each write; 0 where the key has no row that counts.
  var version = 0
  /// The last millisecond in which the key may exist.
  var expiry: Int?
  /// Nil unless it is a hash in which a field has an expiry.
  var fields: FieldExpiries?
  /// Of a collection's rows. It is random and never used again, so a collection is deleted with its head.
  var generation = 0
  /// The name in its `Origin`, if it has one.
  var formerKey: Bytes?
  /// The members of a collection; the bytes in the chunks of a string.
  var size = 0
  /// A list's first position; a hash's next field number; a bound below the first entry of a stream; the form of a `RankIndex`.
  var position = 0
  /// A string without chunks; a stream's counters; the top of a `RankIndex`. Commands read a string by `Keyspace.string`.
  var value: Bytes = []
  /// Whether the key has a row that has expired.
  private(set) var isExpired = false
  /// Whether that row is of a hash which has ended with its last field.
  private(set) var hasLostFields = false
  /// The first version of a key that takes the place of an expired one.
  private(set) var versionAfterExpiry: Int?
  /// Whether this command has created the collection.
  var isNew = false
  /// The chunks that the key had under its own name when the command read it.
  private(set) var storedChunks: (generation: Int, length: Int)?

  var exists: Bool { kind != .none }
  /// The last millisecond in which the key exists. A hash ends with its last field.
  var end: Int? {
    guard let fields, fields.count == size else { return expiry }
    return min(fields.latest, expiry ?? .max)
  }
  var keyOfMembers: Bytes { formerKey ?? key }
  var hasChunks: Bool { kind == .string && size > 0 }
  /// Of a string.
  var length: Int { hasChunks ? size : value.count }
  var damage: CommandError {
    CommandError("the rows of key '\(key.quoted)' do not fit together; was its table changed by SQL?")
  }

  init(_ key: Bytes, at documentKey: Bytes, in table: KeyTable, row: Row?, now: Int) {
    (self.table, self.key, self.documentKey) = (table, key, documentKey)
    guard let row, case .int2(let type) = row[.type], let stored = Kind(rawValue: type) else { return }
    if let end = row.integer(.expiresAt), end < now {
      isExpired = true
      if row.isKey { versionAfterExpiry = Self.version(afterExpired: row) }
      if stored == .hash {
        let last = Head(key, at: documentKey, in: table, row: row, now: .min)
        hasLostFields = last.end != last.expiry
      }
      return
    }
    (kind, version, expiry) = (stored, row.integer(.version) ?? 0, row.integer(.expiresAt))
    (generation, size, position) = (row.integer(.members) ?? 0, row.integer(.size) ?? 0, row.integer(.position) ?? 0)
    value = row.bytes(.value)
    if let origin = Origin(ofHead: row) {
      formerKey = origin.key
      generation = origin.generation
      value = Bytes(value.dropFirst(origin.encoded.count))
    }
    if kind == .hash, position < 0 { unpackFields(now: now) }
    guard hasChunks else { return }
    // SQL can write any size.
    size = min(size, RedisLimits.valueBytesMax)
    if formerKey == nil { storedChunks = (generation, size) }
  }

  /// Makes it a string, whatever it was.
  mutating func set(_ string: Bytes, expiry: Int?) {
    kind = .string
    value = string
    size = 0
    formerKey = nil
    fields = nil
    self.expiry = expiry
  }

  /// Replaces a string, and keeps its expiry.
  mutating func update(_ string: Bytes) { set(string, expiry: exists ? expiry : nil) }

  var row: Row {
    var row = Self.row(of: key, kind: kind, version: version, expiry: end)
    let value = fields.map(packed) ?? value
    let isWhole = kind == .string && !hasChunks
    if isWhole || kind != .none && !value.isEmpty { row[.value] = .bytes(value) }
    if kind != .none, !isWhole {
      (row[.members], row[.size]) = (.int8(Int64(generation)), .int8(Int64(size)))
      row[.position] = .int8(Int64(fields.map { -$0.floor } ?? position))
      if let formerKey {
        row[.members] = .int8(0 &- Int64(generation))
        row[.value] = .bytes(Origin(key: formerKey, generation: generation).encoded + value)
      }
    }
    return row
  }

  /// The floor is not among them. It takes the place of the position, negated, since the sweeper reads no values.
  private func packed(_ fields: FieldExpiries) -> Bytes {
    [position, expiry ?? 0, fields.count, fields.latest, fields.now].reduce(into: []) {
      $0.append(bigEndian: UInt64(truncatingIfNeeded: $1))
    }
  }

  private mutating func unpackFields(now: Int) {
    let packed = exchange(&value, with: [])
    // SQL can write any numbers.
    func number(_ place: Int) -> Int { Int(clamping: packed.bigEndian(at: 8 * place)) }
    let latest = min(number(3), FieldExpiries.timeMax)
    fields = FieldExpiries(count: number(2), floor: -max(position, -.max), latest: latest, now: max(now, number(4)))
    position = number(0)
    expiry = number(1) == 0 ? nil : number(1)
  }

  /// What a transaction writes to lock a key that has no row. It counts as expired.
  static func placeholder(for key: Bytes) -> Row { row(of: key, kind: .none, version: 0, expiry: 0) }

  static func isPlaceholder(_ row: Row) -> Bool { row.integer(.version) == 0 }

  /// The row with another stamp. `WATCH` sees no change in it, and `ExpiryCheck` does.
  static func stamped(_ row: Row, of key: Bytes) -> Row {
    var row = row
    (row[.key], row[.generation], row[.member]) = (.bytes(key), .int8(0), .bytes([]))
    row[.score] = .float8(Double(stamp(of: row) + 1))
    return row
  }

  /// It differs after each write, and after each stamp.
  static func state(of row: Row) -> Int { (row.integer(.version) ?? 0) &+ stamp(of: row) << 32 }

  /// Whether the next writer after an earlier row of a key found that row expired, as a later row's version proves.
  static func follows(_ later: Row, expired earlier: Row) -> Bool {
    (0..<1 << 32).contains((later.integer(.version) ?? 0) &- version(afterExpired: earlier))
  }

  private static func version(afterExpired row: Row) -> Int { Keyspace.mix(UInt64(truncatingIfNeeded: state(of: row))) }

  private static func stamp(of row: Row) -> Int {
    if case .float8(let count) = row[.score] { Int(Int32(exactly: count) ?? 0) } else { 0 }
  }

  private static func row(of key: Bytes, kind: Kind, version: Int, expiry: Int?) -> Row {
    var row = KeyTable.nulls
    (row[.key], row[.generation], row[.member]) = (.bytes(key), .int8(0), .bytes([]))
    (row[.type], row[.version]) = (.int2(kind.rawValue), .int8(Int64(version)))
    if let expiry { row[.expiresAt] = .int8(Int64(expiry)) }
    return row
  }
}
