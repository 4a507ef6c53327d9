import Coding
import Keys
import Synchronization
import Values

/// The fields of descriptors that name objects without being a `TableID`. A copy gets the new ids in them.
extension Coder {
  /// SQL that the planner has written for the catalog. It names objects by their ids.
  mutating func storedSQL(_ sql: inout String) throws(CodingError) {
    try field(&sql)
    if let renumbering { sql = renumbering.applied(to: sql) }
  }

  mutating func storedSQL(_ sql: inout String?) throws(CodingError) {
    try field(&sql)
    if let renumbering { sql = sql.map(renumbering.applied) }
  }

  mutating func storedSQL(_ sql: inout [String]) throws(CodingError) {
    try field(&sql)
    if let renumbering { sql = sql.map(renumbering.applied) }
  }

  mutating func objectID(_ id: inout UInt32) throws(CodingError) {
    try field(&id)
    if let renumbering { id = renumbering.id(id) }
  }

  mutating func objectID(_ id: inout UInt32?) throws(CodingError) {
    try field(&id)
    if let renumbering { id = id.map(renumbering.id) }
  }
}

extension Renumbering {
  /// The objects that stored SQL names.
  static func ids(in sql: String) -> [TableID] {
    let found = Mutex<[TableID]>([])
    let noting = Renumbering { oid in
      found.withLock { $0.append(TableID(oid)) }
      return oid
    }
    _ = noting.applied(to: sql)
    return found.withLock { $0 }
  }

  /// Stored SQL with the new ids: in marks such as `"#16384"`, and in constants such as `'16384'::regclass`. Other strings are
  /// users' text.
  func applied(to sql: String) -> String {
    let bytes = Array(sql.utf8)
    var (result, start): ([UInt8], Int) = ([], 0)
    while let open = bytes[start...].firstIndex(where: { $0 == UInt8(ascii: "'") || $0 == UInt8(ascii: "\"") }) {
      var end = open
      // A quote within the text is doubled.
      repeat {
        end = bytes[(end + 1)...].firstIndex(of: bytes[open]).map { $0 + 1 } ?? bytes.count
      } while end < bytes.count && bytes[end] == bytes[open]
      let quoted = bytes[open..<end]
      let hasIDs =
        quoted.first == UInt8(ascii: "'")
        ? Self.isOfObjects(after: bytes[..<open], before: bytes[end...])
        : quoted.starts(with: "\"#".utf8) && quoted.dropFirst(2).dropLast().allSatisfy(Self.isDigit)
      result += bytes[start..<open] + (hasIDs ? renumbered(quoted) : quoted)
      start = end
    }
    return String(decoding: result + bytes[start...], as: UTF8.self)
  }

  /// Whether a string constant is an object's id, or an array of them.
  private static func isOfObjects(after head: ArraySlice<UInt8>, before tail: ArraySlice<UInt8>) -> Bool {
    guard tail.starts(with: "::".utf8) else {
      // Views of format 9 have no cast there.
      return ["nextval(", "currval(", "setval("].contains { head.suffix($0.utf8.count).elementsEqual($0.utf8) }
    }
    let schema = "::pg_catalog.".utf8
    let name = tail.dropFirst(tail.starts(with: schema) ? schema.count : 2).prefix { (0x5f...0x7a).contains($0) }
    return (try? TypeCatalog.named(String(decoding: name, as: UTF8.self), modifiers: []))?.kind.namesObject == true
  }

  private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }

  /// With each number replaced.
  private func renumbered(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var (result, rest): (ArraySlice<UInt8>, ArraySlice<UInt8>) = ([], text)
    while let first = rest.firstIndex(where: Self.isDigit) {
      let digits = rest[first...].prefix(while: Self.isDigit)
      result += rest[..<first]
      result += UInt32(String(decoding: digits, as: UTF8.self)).map { ArraySlice(String(oid($0)).utf8) } ?? digits
      rest = rest[digits.endIndex...]
    }
    return result + rest
  }
}
