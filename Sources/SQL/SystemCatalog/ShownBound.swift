import Binder
import Keys
import Schema
import Values

/// Where a tablet's part of a relation begins or ends, as `SPLIT AT VALUES` says it: `(1000, 'x')`, or `hash 0x8000` where the rows
/// are in the order of a hash. NULL where the relation itself begins or ends there.
struct ShownBound {
  let relation: TableDescriptor

  func callAsFunction(_ key: [UInt8]) -> Datum {
    guard key.count > PrimaryKey.storageIDSize, relation.holds(key) else { return .null }
    let header = relation.primaryKey.headerSize
    if relation.isHashSharded {
      let hash = key.dropFirst(relation.primaryKey.tagOffset ?? PrimaryKey.storageIDSize).prefix(PrimaryKey.hashSize)
      if hash.isEmpty { return .null }
      return .text("hash 0x" + hash.map { $0 < 16 ? "0\(String($0, radix: 16))" : String($0, radix: 16) }.joined())
    }
    var offset = header
    var values: [String] = []
    for part in relation.keyColumns(at: key) where offset < key.count {
      let type = relation.columns[part.column].type
      let completed = Self.fillings(of: type, descending: part.descending).lazy.compactMap { [offset] filling in
        var reader = KeyReader(key + filling, offset: offset)
        return (try? reader.read(type: type, descending: part.descending)).map { ($0, reader.position) }
      }
      // A bound that has only the sign of a number lies at zero.
      let zero = type.representation == .numeric ? (Datum.numeric(.zero), key.count) : nil
      guard let (value, end) = completed.first ?? zero else { break }
      offset = end
      if part.column != relation.partitionPosition { values.append(Self.text(value, type)) }
    }
    return values.isEmpty ? .null : .text("(\(values.joined(separator: ", ")))")
  }

  /// A tablet may begin in the middle of a value. The first of these that fits completes it to a value with that beginning.
  private static func fillings(of type: SQLType, descending: Bool) -> [[UInt8]] {
    switch type.representation {
    case .text, .bytes: [descending ? [0xff, 0xff] : [0, 0]]
    case .int2, .int4, .int8, .uuid, .timestamp, .timestampTZ, .date, .time, .oid, .float4, .float8, .interval:
      [[UInt8](repeating: 0, count: 16)]
    // The end mark, behind what a last digit lacks. The bytes of negative numbers are inverted.
    case .numeric: ([[0], [0, 0], [1, 0], [1, 1, 0]] as [[UInt8]]).flatMap { [$0, $0.map { ~$0 }] }
    default: [[]]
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
