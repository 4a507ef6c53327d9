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
    case .hash, .expiringHash, .valkeyExpiringHash:
      if type == .expiringHash { _ = try input.signed(8) }
      var expires = false
      let pairs = try input.list {
        if type == .expiringHash, try input.number() != 0 { expires = true }
        let pair = (try input.string(), try input.string())
        if type == .valkeyExpiringHash, try input.signed(8) != -1 { expires = true }
        return pair
      }
      return expires ? Self.expiringFields : .hash(fields: pairs.map(\.0), values: pairs.map(\.1))
    case .expiringHashListpack:
      _ = try input.signed(8)
      let columns = try columns(3, .listpack)
      return columns[2].contains { $0.text != "0" }
        ? Self.expiringFields : .hash(fields: columns[0], values: columns[1])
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

  private static var expiringFields: RDBValue { .foreign("a hash whose fields expire") }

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
