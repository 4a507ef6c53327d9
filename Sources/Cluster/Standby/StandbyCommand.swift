/// What `apus standby` asks of a node, through the SQL function `apus_standby`, as JSON. Each answers a `StandbyStatus`.
package enum StandbyCommand: Codable, Sendable {
  /// - Parameter replaces: whether the cluster may lose the data that it has.
  case follow(SourceSettings, replaces: Bool)
  /// After a failover: ends the writes of the old primary. Answers a `fork`, unless the cluster can follow as it is.
  /// - Parameter rewinds: whether to refuse where the history for `rewind` is gone.
  case giveWay(SourceSettings, rewinds: Bool)
  /// Answers a page of `lostWrites`.
  case report(Fork, from: [UInt8]?)
  /// Drops these writes, and follows.
  case rewind(SourceSettings, to: Fork)
  case status
  /// - Parameter isPlanned: whether the source first stops its writes and sends the last ones.
  case promote(isPlanned: Bool)
}

/// The catalog stores it.
package struct SourceSettings: Codable, Sendable, Equatable {
  package struct Option: Codable, Sendable, Equatable {
    var name: String
    var value: String

    package init(name: String, value: String) { (self.name, self.value) = (name, value) }
  }

  /// The parameters of libpq. They are secret.
  package var connection: [String: String]
  /// By name: the options that tablespaces have here in the place of the source's.
  package var tablespaces: [String: [Option]] = [:]

  /// Stands for each tablespace whose rule the standby cannot keep.
  package static let anyTablespace = "*"

  package init(connection: [String: String]) { self.connection = connection }
}

/// It has no secret, but for the rows in `lostWrites`.
package struct StandbyStatus: Codable, Sendable {
  package enum State: String, Codable, Sendable {
    case primary
    /// The first copy has not ended.
    case copying
    case following
    /// It takes no writes and has no source, as after a planned switch; or its source has another history.
    case stopped
    case promoting
  }

  package var state: State
  /// The source's hybrid time whose state the cluster has; for a primary, had when it was promoted.
  package var time: UInt64?
  /// Since the standby asked for that time, by its own clock.
  package var lagSeconds: Double?
  /// Why the last attempt to follow has failed.
  package var failure: String?
  package var fork: Fork?
  package var lostWrites: LostWrite.Page?
}
