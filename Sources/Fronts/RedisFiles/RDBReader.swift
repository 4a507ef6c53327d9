/// Reads a file record by record. The checksum comes last, so only the end shows that the records were right.
package struct RDBReader {
  private let input: RDBInput
  private var values: ValueReader
  private var database = 0
  /// The database in which a replica runs the commands that follow the file.
  package private(set) var replicatedDatabase = 0

  /// - Parameter more: yields the file's next bytes, and none at its end.
  package init(more: @escaping () throws -> [UInt8]) throws {
    input = RDBInput([], more: more)
    var header = Bytes()
    while header.count < 9, try !input.isAtEnd() { header.append(try input.byte()) }
    guard header.count == 9, let name = ["REDIS", "VALKEY"].first(where: { header.starts(with: $0.utf8) }),
      let version = Int(Bytes(header.dropFirst(name.count)).text)
    else { throw RDBError.otherFormat }
    try RDBVersion.requirePlausible(version)
    values = ValueReader(input: input, version: version)
  }

  package var offset: Int { input.offset }

  /// Nil at the end, behind which it must not be called.
  package mutating func next() throws -> RDBRecord? {
    var expiry: Int?
    while true {
      let code = try input.byte()
      switch Opcode(rawValue: code) {
      case nil:
        let type = try values.type(code)
        let key = try input.string()
        let value = try values.value(of: type)
        if !value.isEmpty { return .key(key, database: database, expiry: expiry, value) }
        expiry = nil
      case .library: return .library(try input.string())
      case .database: database = try input.count()
      case .expiry: expiry = try input.signed(8)
      case .expiryInSeconds: expiry = try input.signed(4) * 1000
      case .property:
        let name = try input.string()
        let value = try input.string()
        if name.text == "repl-stream-db" { replicatedDatabase = Int(value.text) ?? 0 }
      case .moduleData: _ = try values.skipModuleData()
      case .template: try values.readTemplate()
      case .noEviction: break
      case .frequency: _ = try input.byte()
      case .idleTime: try input.skipNumbers(1)
      case .databaseSizes: try input.skipNumbers(2)
      case .slotSizes: try input.skipNumbers(3)
      case .end:
        // With `rdbchecksum no`, Redis writes zero.
        let accepted = [input.checksum, 0]
        if values.version >= 5, !accepted.contains(try input.unsigned(8)) { throw RDBError.wrongChecksum }
        try require(try input.isAtEnd(), else: "bytes follow its end, as in an append-only file")
        return nil
      }
    }
  }
}

/// What `DUMP` or `FUNCTION DUMP` yields: a body, a version of 2 bytes, and a checksum.
package struct RDBPayload {
  private let values: ValueReader

  /// Checks the version and the checksum.
  /// - Parameter hold: gets about the memory of each item that is unpacked, and may throw.
  package init(_ bytes: [UInt8], hold: @escaping (Int) throws -> Void) throws {
    let footer = RDBInput(bytes.suffix(10))
    let version = Int(try footer.unsigned(2))
    var sum = Checksum()
    sum.add(bytes.dropLast(8))
    guard try footer.unsigned(8) == sum.value else { throw RDBError.wrongChecksum }
    try RDBVersion.requirePlausible(version)
    values = ValueReader(input: RDBInput(bytes.dropLast(10), hold: hold), version: version)
  }

  package consuming func value() throws -> RDBValue {
    let value = try values.value(of: try values.type(try values.input.byte()))
    try require(!value.isEmpty, else: "a collection is empty")
    try require(try values.input.isAtEnd(), else: "bytes follow its end")
    return value
  }

  package consuming func libraries() throws -> [[UInt8]] {
    var sources: [Bytes] = []
    while try !values.input.isAtEnd() {
      try require(try values.input.byte() == Opcode.library.rawValue, else: "it holds more than functions")
      sources.append(try values.input.string())
    }
    return sources
  }
}
