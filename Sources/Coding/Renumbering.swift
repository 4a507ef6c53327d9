/// Gives catalog objects other ids while they are decoded, for a copy that stands beside its original.
///
/// Every decoder of an object id asks it. So a copy needs no second list of the places where descriptors keep ids.
public final class Renumbering: Sendable {
  /// Returns its argument for an id that stays.
  public let id: @Sendable (UInt32) -> UInt32
  private let changesStrings: Bool

  /// - Parameter changesStrings: whether strings may be stored SQL. Those of rows never are.
  public init(changesStrings: Bool = true, _ id: @escaping @Sendable (UInt32) -> UInt32) {
    self.id = id
    self.changesStrings = changesStrings
  }

  /// What stands around an id in stored SQL.
  private static let marks: [(before: [UInt8], after: [UInt8])] = [
    ("\"#", "\""), ("'", "'::regclass"), ("nextval('", "'"), ("currval('", "'"), ("setval('", "'"),
  ].map { (Array($0.0.utf8), Array($0.1.utf8)) }

  /// Stored SQL with the new ids.
  public func applied(to sql: String) -> String {
    guard changesStrings else { return sql }
    let bytes = Array(sql.utf8)
    var (result, start): ([UInt8], Int) = ([], 0)
    while start < bytes.count {
      let digits = bytes[start...].prefix { (0x30...0x39).contains($0) }
      let end = max(digits.endIndex, start + 1)
      if let old = UInt32(String(decoding: digits, as: UTF8.self)),
        Self.marks.contains(where: {
          bytes[..<start].suffix($0.before.count).elementsEqual($0.before) && bytes[end...].starts(with: $0.after)
        })
      {
        result += String(id(old)).utf8
      } else {
        result += bytes[start..<end]
      }
      start = end
    }
    return String(decoding: result, as: UTF8.self)
  }
}
