import Values

/// Carries a standby's requests to any node of its source, whose `StandbyService` answers them. Each request may be repeated.
package protocol SourceLink: Sendable {
  /// Returns at once when its task is cancelled.
  /// - Throws: the source's error, or 57P03 where no node answers.
  func ask(_ request: [UInt8]) async throws(SQLError) -> [UInt8]
}
