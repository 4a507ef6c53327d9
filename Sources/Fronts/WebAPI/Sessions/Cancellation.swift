import Sessions

/// Ends the statement of a connection whose client has gone, or whose time is over.
final class Cancellation: @unchecked Sendable {
  // `@unchecked`: only the connection's loop uses it.

  private(set) var isCancelled = false
  /// Set while it runs a request of the connection.
  var session: SQLSession?

  var isWatching: Bool { session != nil }

  func cancel() {
    isCancelled = true
    session?.abandon()
  }
}
