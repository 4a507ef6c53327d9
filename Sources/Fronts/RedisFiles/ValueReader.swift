/// Reads a value in any of its encodings, and checks what commands rely on.
struct ValueReader {
  let input: RDBInput
  let version: Int
  /// The fields of hashes, by the numbers that a file has given them.
  private var templates: [Int: [Bytes]] = [:]

  init(input: RDBInput, version: Int) {
    self.input = input
    self.version = version
  }

  func type(_ code: UInt8) throws -> RDBType {
    // Redis and Valkey give the numbers from 22 on different meanings.
    guard let type = RDBType(rawValue: code),
      code < 22 || (type == .valkeyExpiringHash) == (version >= RDBVersion.valkey)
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
    case .templateAndListpack, .numberedTemplateListpack, .templateAndValues, .numberedTemplateValues:
      return try hashOfTemplate(type)
    case .expiringSet, .expiringSetListpack: return try expiringSet(type)
    case .array:
      try skipArray()
      return .foreign("an array")
    case .bitmap:
      try input.skipNumbers(1)
      _ = try input.string()
      return .foreign("a compressed bitmap")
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

  mutating func readTemplate() throws {
    let number = try input.count()
    try require(templates.updateValue(input.list(input.string), forKey: number) == nil, else: "a template occurs twice")
  }

  /// A listpack of values begins with the number of their template.
  private func hashOfTemplate(_ type: RDBType) throws -> RDBValue {
    var fields: [Bytes]?
    switch type {
    case .numberedTemplateListpack: break
    case .numberedTemplateValues: fields = templates[try input.count()]
    default:
      let form = try input.number()
      try require(form <= 1, else: "a template has no known form")
      fields = try form == 0 ? Packing.listpack.items(from: input) : input.list(input.string)
    }
    let isPacked = type == .templateAndListpack || type == .numberedTemplateListpack
    let packed = isPacked ? try Packing.listpack.items(from: input) : []
    if type == .numberedTemplateListpack { fields = packed.first.flatMap { Int($0.text) }.flatMap { templates[$0] } }
    guard let fields else { throw RDBError.damaged("a hash lacks its template") }
    let values = try isPacked ? Array(packed.dropFirst()) : fields.map { _ in try input.string() }
    try require(values.count == fields.count, else: "a field or member lacks its value")
    return .hash(fields: fields, values: values)
  }

  /// A set keeps this encoding after its last expiry is gone. Zero stands for none.
  private func expiringSet(_ type: RDBType) throws -> RDBValue {
    _ = try input.signed(8)
    let members: [(expires: Bool, name: Bytes)]
    if type == .expiringSet {
      members = try input.list { (try input.number() != 0, try input.string()) }
    } else {
      let columns = try columns(2, .listpack)
      members = zip(columns[1], columns[0]).map { ($0.text != "0", $1) }
    }
    return members.contains(where: \.expires) ? .foreign("a set whose members expire") : .set(members.map(\.name))
  }

  /// Its count, perhaps the place of the next insertion, and then each element with its index and its kind.
  private func skipArray() throws {
    let count = try input.count()
    if try input.number() != 0 { try input.skipNumbers(1) }
    for _ in 0..<count {
      try input.skipNumbers(1)
      switch try input.number() {
      case 0, 3: _ = try input.string()
      case 1, 2: _ = try input.bytes(8)
      default: throw RDBError.damaged("an element of an array has no known form")
      }
    }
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
