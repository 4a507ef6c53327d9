import Keys
import Values

/// A row of a collection.
///
/// Its id is of one of two forms. A *named* one is 0, the name's hash (2 bytes) and the name: the hash gives `HSCAN` a number for
/// a cursor. An *ordered* one is 1, a number (8 bytes) and a suffix: a list's position, a score with a name, a stream's id,
/// a field's expiry with its name, or the number of a string's chunk. Other ids are of rows that a type keeps beside its members.
struct Member {
  var id: Bytes
  var value: Bytes?
  var score: Double?
  /// Of a list's element; of a hash's field, its place in the order of insertion; of a chunk, its offset.
  var position: Int?
  /// The last millisecond in which a hash's field exists.
  var expiry: Int?

  static var namedHeaderBytes: Int { 3 }
  static var named: Range<ID> { ID([0])..<ID([1]) }
  static var ordered: Range<ID> { ID([1])..<ID([2]) }
  static var all: Range<ID> { ID([0])..<ID([0xff]) }

  /// An id as a bound of a range.
  struct ID: Comparable {
    let bytes: Bytes
    init(_ bytes: Bytes) { self.bytes = bytes }
    static func < (a: Self, b: Self) -> Bool { KeyRange.isLess(a.bytes, b.bytes) }
  }

  static func id(named name: Bytes) throws -> Bytes {
    guard name.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    return id(ofBucket: KeyHash.hash16(of: name)) + name
  }

  static func id(ofBucket bucket: UInt16) -> Bytes { [0, UInt8(bucket >> 8), UInt8(bucket & 0xff)] }

  static func id(at order: Int, _ suffix: Bytes = []) -> Bytes {
    var id: Bytes = [1]
    id.reserveCapacity(9 + suffix.count)
    id.append(bigEndian: UInt64(truncatingIfNeeded: order ^ .min))
    return id + suffix
  }

  /// The name in a named id, or the suffix of an ordered one.
  var name: Bytes { Bytes(id.dropFirst(id.first == 0 ? Self.namedHeaderBytes : 9)) }
  var bucket: Int { Int(id.bigEndian(at: 1) >> 48) }
  var order: Int { Int(truncatingIfNeeded: id.bigEndian(at: 1)) ^ .min }
  var byteCount: Int { id.count + (value?.count ?? 0) + 3 * RedisLimits.overheadBytes }

  func row(in head: Head) -> Row {
    var row = KeyTable.nulls
    row[.key] = .bytes(head.keyOfMembers)
    row[.generation] = .int8(Int64(head.generation))
    row[.member] = .bytes(id)
    if let value { row[.value] = .bytes(value) }
    if let score { row[.score] = .float8(score) }
    if let position { row[.position] = .int8(Int64(position)) }
    if let expiry { row[.expiresAt] = .int8(Int64(expiry)) }
    return row
  }
}

extension Member {
  init(_ row: Row) {
    self.init(id: row.bytes(.member), position: row.integer(.position), expiry: row.integer(.expiresAt))
    if case .bytes(let bytes) = row[.value] { value = bytes }
    if case .float8(let number) = row[.score] { score = number }
  }
}

extension Range<Member.ID> {
  /// Empty where the bounds cross.
  static func from(_ lower: Bytes, before upper: Bytes) -> Self {
    Member.ID(lower)..<Swift.max(Member.ID(lower), Member.ID(upper))
  }
}
