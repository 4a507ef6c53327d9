import Schema

/// What matters of a session for the route of its next statement.
package struct SessionSituation: Sendable {
  package var isolation = IsolationLevel.readCommitted
  package var isInBlock = false
  package var isInFunction = false
  /// Whether the transaction is an implicit one, and nothing follows the statement there.
  package var endsTransaction = false
  /// Whether the data plane has a transaction of the session, and whether a statement has succeeded in it.
  package var hasTransaction = false
  package var hasEarlierStatement = false
  /// `AS OF SYSTEM TIME` or `apus.read_time`.
  package var readsPast = false
  /// `apus.read_staleness`.
  package var allowsStaleRows = false
  /// `apus.home_region_only`.
  package var isHomeRegionOnly = false
  package var hasLockTimeout = false

  package init() {}

  /// Whether the statement is a whole transaction that reads the present. One call of a leader then needs no other.
  package var runsAlone: Bool { endsTransaction && !hasEarlierStatement && readsNewestAnywhere }

  var readsNewestAnywhere: Bool { !readsPast && !allowsStaleRows && !isHomeRegionOnly }
}

/// Where the rows of a statement that changes few of them are led.
package enum HomePlace: Hashable, Sendable {
  /// The statement has no home.
  case nowhere
  case here
  case elsewhere(SessionTies)
}

/// What keeps a statement in its session: another node would lack it.
package struct SessionTies: OptionSet, Hashable, Sendable {
  package let rawValue: UInt16

  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let otherAuthor = SessionTies(rawValue: 1 << 0)
  package static let largeInput = SessionTies(rawValue: 1 << 1)
  package static let temporaryTables = SessionTies(rawValue: 1 << 2)
  package static let seed = SessionTies(rawValue: 1 << 3)
  package static let openPortals = SessionTies(rawValue: 1 << 4)
  package static let readOnly = SessionTies(rawValue: 1 << 5)
  package static let constraintModes = SessionTies(rawValue: 1 << 6)
  package static let ownStatistics = SessionTies(rawValue: 1 << 7)
  package static let formerSettings = SessionTies(rawValue: 1 << 8)
}

extension SessionTies: CustomStringConvertible {
  private static let texts: [(tie: SessionTies, text: String)] = [
    (.otherAuthor, "no client has sent the statement"),
    (.largeInput, "the text or its parameters are large"),
    (.temporaryTables, "the session has temporary tables"),
    (.seed, "the session has called setseed"),
    (.openPortals, "a cursor is open"),
    (.readOnly, "the transaction is read-only"),
    (.constraintModes, "the transaction has run SET CONSTRAINTS"),
    (.ownStatistics, "the transaction has run ANALYZE"),
    (.formerSettings, "the statement was bound under other settings"),
  ]

  package var description: String { Self.texts.filter { contains($0.tie) }.map(\.text).joined(separator: ", ") }
}
