/// What an operator says of the API's port.
package struct APISettings: Sendable, Equatable {
  /// Empty: that of the SQL port.
  package var host = ""
  /// 0 for none.
  package var port = 0
  /// Of the REST requests and the subscriptions.
  package var database = "apus"
  /// Those that REST requests may name. The first is the default.
  package var schemas = ["public"]
  /// Whose pages may use the port, as `https://app.example`; `*` for all.
  package var origins: [String] = []
  /// From one address.
  package var requestsPerSecondMax = 2_000

  package init() {}
}

/// The bounds of all that a client can make grow. The manual lists them.
enum Limits {
  static let bodyBytes = 16 << 20
  static let headers = 200
  static let answerBytes = 32 << 20
  /// Of all connections together.
  static let bufferedBytes = 512 << 20
  /// A body exists so many times: in the buffer that has gathered it, as a parameter, as a value, and in a parser.
  static let inputCopies = 5
  /// An answer is in a buffer that doubles as it grows, and then in that of the socket too.
  static let outputCopies = 3
  /// For a whole request to arrive, and for its answer to be computed and read.
  static let requestSeconds: UInt64 = 60
  static let idleSeconds: UInt64 = 90
  /// On each event loop.
  static let sessions = 100
  static let waitingRequests = 2_000
  static let batchStatements = 1_000

  static let messageBytes = 256 << 10
  static let messagesPerSecond = 500
  static let channels = 100
  static let bindings = 100
  static let unsentBytes = 16 << 20
  static let recordBytes = 1 << 20
  /// For the queries of all subscribers on one batch of changes.
  static let batchSeconds: UInt64 = 5
}
