import Keys
import Planner
import Schema
import Values

/// Where a tablet's part of a relation begins or ends, as `SPLIT AT VALUES` says it: `(1000, 'x')`, or `hash 0x8000` where the rows
/// are in the order of a hash. NULL where the relation itself begins or ends there.
struct ShownBound {
  let relation: TableDescriptor

  func callAsFunction(_ key: [UInt8]) -> Datum {
    guard key.count > PrimaryKey.storageIDSize, relation.wholeRange.contains(key) else { return .null }
    let header = relation.primaryKey.headerSize
    if header > PrimaryKey.storageIDSize {
      let hash = key[PrimaryKey.storageIDSize..<min(header, key.count)]
      return .text("hash 0x" + hash.map { $0 < 16 ? "0\(String($0, radix: 16))" : String($0, radix: 16) }.joined())
    }
    var offset = header
    var values: [String] = []
    for part in relation.primaryKey.columns where offset < key.count {
      let type = relation.columns[part.column].type
      var reader = KeyReader(key + Self.filling(of: type, descending: part.descending), offset: offset)
      guard let value = try? reader.read(type: type, descending: part.descending) else { break }
      offset = reader.position
      if part.column != relation.partitionPosition { values.append(Self.text(value, type)) }
    }
    return values.isEmpty ? .null : .text("(\(values.joined(separator: ", ")))")
  }

  /// A tablet may begin in the middle of a value. These bytes complete it to the first value with that beginning.
  private static func filling(of type: SQLType, descending: Bool) -> [UInt8] {
    switch type.representation {
    case .text, .bytes: descending ? [0xff, 0xff] : [0, 0]
    case .int2, .int4, .int8, .uuid, .timestamp, .timestampTZ: [UInt8](repeating: 0, count: 16)
    default: []
    }
  }

  private static func text(_ value: Datum, _ type: SQLType) -> String {
    switch value {
    case .null: "NULL"
    case .int2, .int4, .int8, .bool: TextFormat.text(value, as: type)
    default: Deparser.literal(TextFormat.text(value, as: type))
    }
  }
}
