/// A node of the cluster: 1, 2, 3, … as the operator numbered them. 0 is nobody.
public struct NodeID: NumberHashed, Comparable, Sendable, CustomStringConvertible {
  public let rawValue: UInt32
  @inlinable public init(_ rawValue: UInt32) { self.rawValue = rawValue }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  @inlinable public var hashedNumber: UInt64 { UInt64(rawValue) }
  public var description: String { "n\(rawValue)" }
}

/// A tablet, unique for the cluster's life and never used again. 1 is the catalog.
public struct TabletID: NumberHashed, Comparable, Sendable, CustomStringConvertible {
  public let rawValue: UInt64
  @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  @inlinable public var hashedNumber: UInt64 { rawValue }
  public var description: String { "t\(rawValue)" }
  public static let catalog = TabletID(1)
}

/// A table (or index): also its PostgreSQL OID, from 16384 for users' tables. Never used again.
public struct TableID: NumberHashed, Comparable, Sendable, CustomStringConvertible {
  public let rawValue: UInt32
  @inlinable public init(_ rawValue: UInt32) { self.rawValue = rawValue }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  @inlinable public var hashedNumber: UInt64 { UInt64(rawValue) }
  public var description: String { "table \(rawValue)" }
}

/// Where a relation's rows lie: their keys begin with it.
///
/// It is drawn when the relation is made, emptied or rewritten, and never used again. The relation's `TableID` stays.
public struct StorageID: NumberHashed, Comparable, Sendable, CustomStringConvertible {
  /// Drawn for a table. Its indexes have the same one, so that their entries lie right behind its rows.
  public let table: UInt32
  /// Drawn for an index; 0 for the table's own rows.
  public let index: UInt32
  @inlinable public init(table: UInt32, index: UInt32 = 0) {
    self.table = table
    self.index = index
  }
  @inlinable public static func < (a: Self, b: Self) -> Bool { (a.table, a.index) < (b.table, b.index) }
  @inlinable public var hashedNumber: UInt64 { UInt64(table) << 32 | UInt64(index) }
  public var description: String { "storage \(table).\(index)" }
}

/// Names one request of one gateway, so that the tablet can tell a retry from a new request.
///
/// `client` is drawn at random when a gateway starts; `sequence` counts up within it.
public struct RequestID: NumberHashed, Comparable, Sendable, CustomStringConvertible {
  public let client: UInt64
  public let sequence: UInt64
  @inlinable public init(client: UInt64, sequence: UInt64) {
    self.client = client
    self.sequence = sequence
  }
  @inlinable public static func < (a: Self, b: Self) -> Bool {
    (a.client, a.sequence) < (b.client, b.sequence)
  }
  @inlinable public var hashedNumber: UInt64 { client &+ sequence }
  public var description: String { "\(String(client, radix: 16))/\(sequence)" }
}
