extension TypeKind {
  /// Cents.
  @inlinable public static var money: Self { Self(790, .int8) }
  @inlinable public static var bit: Self { Self(1560, .bytes) }
  @inlinable public static var varbit: Self { Self(1562, .bytes) }
  /// These two are unsigned numbers of 64 bits, held big-endian.
  @inlinable public static var lsn: Self { Self(3220, .bytes) }
  @inlinable public static var xid8: Self { Self(5069, .bytes) }
  /// A block's number of 32 bits and an offset of 16, held big-endian.
  @inlinable public static var tid: Self { Self(27, .bytes) }
  /// Held as `Point` says.
  @inlinable public static var point: Self { Self(600, .bytes) }

  /// Both are held as `SnapshotValue` says.
  @inlinable public static var snapshot: Self { Self(5038, .bytes) }
  @inlinable public static var txidSnapshot: Self { Self(2970, .bytes) }
  @inlinable public static var citext: Self { Self(15_500, .text) }
  @inlinable public static var hstore: Self { Self(15_600, .bytes) }
  /// These three are held as the bytes of their texts.
  @inlinable public static var ltree: Self { Self(15_700, .bytes) }
  @inlinable public static var lquery: Self { Self(15_702, .bytes) }
  @inlinable public static var ltxtquery: Self { Self(15_704, .bytes) }

  /// Those that a cluster before version 11 cannot hold.
  package static let further: [TypeKind] =
    [
      .money, .bit, .varbit, .lsn, .xid8, .tid, .citext, .hstore, .ltree, .lquery, .ltxtquery, .vector, .halfvec,
      .sparsevec,
    ] + multiranges.map(\.multirange)

  /// Whether it exists only in a database that has its extension. Stored SQL names such a type by its id.
  package var isOfExtension: Bool { Self.extensionOIDs.contains(oid) }

  /// The ids of the types, functions and operators of all extensions.
  package static var extensionOIDs: Range<UInt32> { 14_000..<16_384 }

  /// Whether PostgreSQL has neither `=` nor an order for its values, or for its elements.
  package var isIncomparable: Bool {
    [.json, .point, .snapshot, .txidSnapshot, .box, .polygon, .box2d, .box3d, .spheroid].contains(element ?? self)
  }

  package var isBitString: Bool { self == .bit || self == .varbit }
}

/// The text and binary formats of the further types that are held as bytes. Each function gives nil for any other type.
enum HeldBytes {
  static func parse(_ text: String, as kind: TypeKind) throws(SQLError) -> [UInt8]? {
    switch kind {
    case .bit, .varbit: try BitString.parse(text).held
    case .hstore: try KeyValueStore.parse(text).held
    case .ltree: try LabelPath.parse(text).held
    case .lquery: Array(try PathPattern.parse(text).text.utf8)
    case .ltxtquery: Array(try LabelQuery.parse(text).text.utf8)
    case .lsn: try parseLogPosition(text).held
    case .xid8: try parseTransaction(text).held
    case .tid: try parseTuple(text)
    case .vector, .halfvec: try FloatVector(parsing: text, as: kind).held
    case .sparsevec: try SparseVector(parsing: text).held
    case .snapshot, .txidSnapshot: try parseSnapshot(text)
    case _ where kind.isSpatial: try linkedSpatialFormats().parse(text, as: kind)
    default: nil
    }
  }

  static func text(_ held: [UInt8], as kind: TypeKind) -> [UInt8]? {
    switch kind {
    case .bit, .varbit: return BitString(held: held).text
    case .hstore: return KeyValueStore(held: held)?.text ?? []
    case .ltree, .lquery, .ltxtquery: return held
    case .lsn:
      let halves = [UInt64(held: held) >> 32, UInt64(held: held) & 0xffff_ffff]
      return Array(halves.map { String($0, radix: 16, uppercase: true) }.joined(separator: "/").utf8)
    case .snapshot, .txidSnapshot: return Array((SnapshotValue(held: held)?.text ?? "").utf8)
    case .xid8: return Array(String(UInt64(held: held)).utf8)
    case .vector, .halfvec: return FloatVector(held: held, as: kind).text
    case .sparsevec: return SparseVector(held: held).text
    case .tid: return Array("(\(UInt64(held: held) >> 16),\(UInt64(held: held) & 0xffff))".utf8)
    default: return nil
    }
  }

  static func parse(binary bytes: [UInt8], as kind: TypeKind) throws(SQLError) -> [UInt8]? {
    let malformed = SQLError(.invalidBinaryRepresentation, "incorrect binary data format")
    switch kind {
    case .bit, .varbit:
      guard let bits = BitString(binary: bytes) else { throw malformed }
      return bits.held
    case .hstore: return try KeyValueStore.parse(binary: bytes).held
    case .ltree, .lquery, .ltxtquery:
      guard bytes.first == 1 else { throw malformed }
      return try parse(try TextFormat.utf8Text(bytes.dropFirst()), as: kind)
    case .snapshot, .txidSnapshot:
      guard let snapshot = SnapshotValue(held: bytes) else { throw malformed }
      return snapshot.held
    case .vector, .halfvec: return try FloatVector(binary: bytes, as: kind).held
    case .sparsevec: return try SparseVector(binary: bytes).held
    case .lsn, .xid8, .tid, .point:
      guard bytes.count == (kind == .tid ? 6 : kind == .point ? 16 : 8) else { throw malformed }
      return bytes
    case _ where kind.isSpatial: return try linkedSpatialFormats().parse(binary: bytes, as: kind)
    default: return nil
    }
  }

  /// Nil also for a type that is sent as it is held.
  static func binary(_ held: [UInt8], as kind: TypeKind) -> [UInt8]? {
    switch kind {
    case .bit, .varbit: BitString(held: held).binary
    // The version of the format comes first.
    case .ltree, .lquery, .ltxtquery: [1] + held
    case .vector, .halfvec: FloatVector(held: held, as: kind).binary
    case .sparsevec: SparseVector(held: held).binary
    case _ where kind.isSpatial: linkedSpatialFormats().binary(held, as: kind)
    default: nil
    }
  }

  private static func parseLogPosition(_ text: String) throws(SQLError) -> UInt64 {
    let parts = text.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    guard parts.count == 2, parts.allSatisfy({ (1...8).contains($0.count) && $0.allSatisfy { $0.hexValue != nil } })
    else { throw .invalidSyntax("pg_lsn", text) }
    return parts.reduce(0) { whole, part in whole << 32 | part.reduce(0) { $0 << 4 | UInt64($1.hexValue ?? 0) } }
  }

  private static func parseTuple(_ text: String) throws(SQLError) -> [UInt8] {
    let bytes = Array(text.utf8.trimmingSpaces())
    let parts = bytes.dropFirst().dropLast().split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
      .map { String(decoding: $0.drop(while: \.isASCIISpace), as: UTF8.self) }
    guard bytes.first == UInt8(ascii: "("), bytes.last == UInt8(ascii: ")"), parts.count == 2,
      let block = UInt32(parts[0]) ?? Int32(parts[0]).map(UInt32.init(bitPattern:)), let offset = UInt16(parts[1])
    else { throw .invalidSyntax("tid", text) }
    return Array((UInt64(block) << 16 | UInt64(offset)).held.suffix(6))
  }

  private static func parseSnapshot(_ text: String) throws(SQLError) -> [UInt8] {
    guard let snapshot = SnapshotValue(text: text) else { throw .invalidSyntax("pg_snapshot", text) }
    return snapshot.held
  }

  private static func parseTransaction(_ text: String) throws(SQLError) -> UInt64 {
    guard let value = UInt64(String(decoding: text.utf8.trimmingSpaces(), as: UTF8.self)) else {
      throw .invalidSyntax("xid8", text)
    }
    return value
  }
}

extension UInt64 {
  package init(held: [UInt8]) { self = held.reduce(0) { $0 << 8 | UInt64($1) } }

  package var held: [UInt8] { Swift.withUnsafeBytes(of: bigEndian) { Array($0) } }
}
