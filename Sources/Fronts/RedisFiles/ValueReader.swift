/// Reads a value in any of its encodings, and checks what commands rely on.
struct ValueReader {
  let input: RDBInput
  let version: Int

  func type(_ code: UInt8) throws -> RDBType {
    // Redis and Valkey give the numbers from 22 on different meanings.
    guard let type = RDBType(rawValue: code),
      code < 22 || (type == .valkeyExpiringHash) == (version == RDBVersion.valkey)
    else { throw RDBError.unknown("a record of type \(code)") }
    return type
  }

  func value(of type: RDBType) throws -> RDBValue {
    let value = try unchecked(type)
    try require(Set(value.names).count == value.names.count, else: "a field or member occurs twice")
    if case .sortedSet(_, let scores) = value {
      try require(!scores.contains(where: \.isNaN), else: "a score is not a number")
    }
    return value
  }

  private func unchecked(_ type: RDBType) throws -> RDBValue {
    switch type {
    case .string: return .string(try input.string())
    case .list: return .list(try input.list(input.string))
    case .listZiplist: return .list(try Packing.ziplist.items(from: input))
    case .listOfZiplists: return .list(Array(try input.list { try Packing.ziplist.items(from: input) }.joined()))
    case .listOfListpacks: return .list(Array(try input.list(listNode).joined()))
    case .set: return .set(try input.list(input.string))
    case .intset: return .set(try Packing.intset.items(from: input))
    case .setListpack: return .set(try Packing.listpack.items(from: input))
    case .hashZipmap, .hashZiplist, .hashListpack:
      let columns = try columns(2, type == .hashZipmap ? .zipmap : type == .hashZiplist ? .ziplist : .listpack)
      return .hash(fields: columns[0], values: columns[1])
    case .hash, .expiringHash, .valkeyExpiringHash: return try hash(type)
    case .expiringHashListpack:
      _ = try input.signed(8)
      let columns = try columns(3, .listpack)
      var expiries: [Bytes: Int] = [:]
      for (field, text) in zip(columns[0], columns[2]) where text.text != "0" {
        expiries[field] = try expiry(Int(text.text))
      }
      return .hash(fields: columns[0], values: columns[1], expiries: expiries)
    case .sortedSet, .sortedSetWithText:
      let pairs = try input.list {
        (try input.string(), type == .sortedSet ? Double(bitPattern: try input.unsigned(8)) : try scoreInText())
      }
      return .sortedSet(members: pairs.map(\.0), scores: pairs.map(\.1))
    case .sortedSetZiplist, .sortedSetListpack:
      let columns = try columns(2, type == .sortedSetZiplist ? .ziplist : .listpack)
      return .sortedSet(members: columns[0], scores: columns[1].map { Double($0.text) ?? .nan })
    case .stream1, .stream2, .stream3, .stream4, .stream5: return try StreamReader(input: input, type: type).value()
    case .module: return .foreign("a value of the module type \(try skipModuleData())")
    }
  }

  /// Redis counts a field's expiry from a base, beginning at 1. Valkey has it behind the value.
  private func hash(_ type: RDBType) throws -> RDBValue {
    let base = type == .expiringHash ? try input.signed(8) : 0
    var expiries: [Bytes: Int] = [:]
    let pairs = try input.list {
      let distance = type == .expiringHash ? try input.count() : 0
      let pair = (field: try input.string(), value: try input.string())
      if distance > 0 { expiries[pair.field] = try expiry(base < 0 ? nil : base &+ (distance - 1)) }
      if type == .valkeyExpiringHash, case let time = try input.signed(8), time != -1 {
        expiries[pair.field] = try expiry(time)
      }
      return pair
    }
    return .hash(fields: pairs.map(\.field), values: pairs.map(\.value), expiries: expiries)
  }

  private func expiry(_ time: Int?) throws -> Int {
    guard let time, time > 0 else { throw RDBError.damaged("a field's expiry is no time") }
    return time
  }

  private func listNode() throws -> [Bytes] {
    switch try input.number() {
    case 1: [try input.string()]
    case 2: try Packing.listpack.items(from: input)
    default: throw RDBError.damaged("a part of a list has no known form")
    }
  }

  private func columns(_ count: Int, _ packing: Packing) throws -> [[Bytes]] {
    let items = try packing.items(from: input)
    try require(items.count % count == 0, else: "a field or member lacks its value")
    return (0..<count).map { stride(from: $0, to: items.count, by: count).map { items[$0] } }
  }

  private func scoreInText() throws -> Double {
    switch try input.byte() {
    case 253: .nan
    case 254: .infinity
    case 255: -.infinity
    case let size: Double(try input.bytes(Int(size)).text) ?? .nan
    }
  }

  /// - Returns: the name of the module's type.
  func skipModuleData() throws -> String {
    let id = try input.number()
    while case let tag = try input.number(), tag != 0 {
      switch tag {
      case 1, 2: try input.skipNumbers(1)
      case 3, 4: _ = try input.bytes(tag == 3 ? 4 : 8)
      case 5: _ = try input.string()
      default: throw RDBError.damaged("a module's data has no known form")
      }
    }
    let letters = Bytes("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
    return stride(from: 58, through: 10, by: -6).map { (shift: UInt64) in letters[Int(id >> shift & 63)] }.text
  }
}
